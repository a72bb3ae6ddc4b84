package sim

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

// TestJobsEndWithoutTheStore requires that jobs end, some with a failure, if the store never answers again.
func TestJobsEndWithoutTheStore(t *testing.T) {
	testpart.Only(t, "slow")
	for _, faults := range [][]Fault{{StoreGone}, {StoreGone, EarlierVersion, CoordinatorCrash}} {
		if r := sumOf(t, 15/slowdown, Options{Only: faults, Executors: 4}); r.Succeeded == r.Jobs && slowdown == 1 {
			t.Errorf("%v: all %d jobs succeeded, want some that fail", faults, r.Jobs)
		}
	}
}

// TestEarlierVersionsWithoutAccessStopNoJob requires that executors which do not classify their failures are compared,
// too.
func TestEarlierVersionsWithoutAccessStopNoJob(t *testing.T) {
	testpart.Only(t, "slow")
	for _, f := range []Fault{NoAccess, NoRoute, FileDenied, StoreAway} {
		if r := sumOf(t, 15/slowdown, Options{Only: []Fault{f, EarlierVersion}, Executors: 4}); r.Succeeded != r.Jobs {
			t.Errorf("%s: %d of %d jobs succeeded, want all", f, r.Succeeded, r.Jobs)
		}
	}
}
