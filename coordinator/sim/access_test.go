package sim

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

// TestJobsEndWithoutTheStore requires that jobs end, some with a failure, if the store never answers again.
func TestJobsEndWithoutTheStore(t *testing.T) {
	testpart.Only(t, "slow")
	for _, faults := range [][]Fault{{StoreGone}, {StoreGone, CoordinatorCrash}} {
		if r := sumOf(t, 15/slowdown, Options{Only: faults, Executors: 4}); r.Succeeded == r.Jobs && slowdown == 1 {
			t.Errorf("%v: all %d jobs succeeded, want some that fail", faults, r.Jobs)
		}
	}
}

func TestShortOutagesInEveryPhaseEndNoJob(t *testing.T) {
	r := sumOf(t, 20/slowdown, Options{Only: []Fault{StoreAway}, Executors: leastIsolated})
	if r.Succeeded != r.Jobs || r.Faults[StoreAway] == 0 {
		t.Errorf("%d of %d jobs succeeded in %d outages, want all", r.Succeeded, r.Jobs, r.Faults[StoreAway])
	}
}

func TestOutputsAreSettledAfterLongOutages(t *testing.T) {
	testpart.Only(t, "slow")
	for _, others := range [][]Fault{nil, {CoordinatorCrash, LeaderChange, LogSnapshot}, {RepeatedSubmit, Cancelled}} {
		r := sumOf(t, 60/slowdown, Options{Only: append(others, LongOutage)})
		if r.Succeeded == r.Jobs && slowdown == 1 {
			t.Errorf("%v: all %d jobs succeeded, want some that fail", others, r.Jobs)
		}
	}
}
