package sim

import "testing"

// TestCapacity runs small and large jobs next to a long one, and jobs on a cluster with an autoscaler.
func TestCapacity(t *testing.T) {
	for f, seeds := range map[Fault]uint64{Crowded: 2, Autoscaler: 10} {
		t.Run(f.String(), func(t *testing.T) {
			if r := sumOf(t, seeds, Options{Only: []Fault{f}}); r.Succeeded != r.Jobs {
				t.Errorf("%d of %d jobs succeeded, want all", r.Succeeded, r.Jobs)
			}
		})
	}
}
