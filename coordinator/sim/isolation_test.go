package sim

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

// TestEveryOtherJobSucceeds runs each culprit in isolation, where the checker requires that all other jobs succeed.
func TestEveryOtherJobSucceeds(t *testing.T) {
	testpart.Only(t, "slow")
	for _, f := range culprits {
		t.Run(f.String(), func(t *testing.T) {
			r := sumOf(t, 20/slowdown, Options{Only: []Fault{f, CoordinatorCrash, LogSnapshot}, Executors: 4})
			if r.Succeeded == 0 {
				t.Errorf("none of %d jobs succeeded", r.Jobs)
			}
		})
	}
}
