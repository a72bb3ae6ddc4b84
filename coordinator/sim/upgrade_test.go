package sim

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestNoJobFailsDuringAnUpgrade(t *testing.T) {
	testpart.Only(t, "slow")
	for _, faults := range [][]Fault{{}, {CoordinatorCrash}} {
		if r := sumOf(t, 20/slowdown, Options{Only: faults, Upgrade: true}); r.Succeeded != r.Jobs {
			t.Errorf("%v: %d of %d jobs succeeded, want all", faults, r.Succeeded, r.Jobs)
		}
	}
}
