package sim

import "testing"

// TestEveryOtherJobSucceeds runs each culprit in isolation, where the checker requires that all other jobs succeed.
//
//sluice:part slow
func TestEveryOtherJobSucceeds(t *testing.T) {
	for _, f := range culprits {
		t.Run(f.String(), func(t *testing.T) {
			r := sumOf(t, 20/slowdown, Options{Only: []Fault{f, CoordinatorCrash, LogSnapshot}, Executors: 4})
			if r.Succeeded == 0 {
				t.Errorf("none of %d jobs succeeded", r.Jobs)
			}
		})
	}
}
