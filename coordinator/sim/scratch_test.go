package sim

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestJobsThatEachFitAllSucceed(t *testing.T) {
	testpart.Only(t, "slow")
	r := sumOf(t, 200/slowdown, Options{Only: []Fault{TightScratch}})
	if r.Succeeded != r.Jobs || (r.GaveWay == 0 && slowdown == 1) {
		t.Errorf("%d of %d jobs succeeded, and %d gave way: want all, and some", r.Succeeded, r.Jobs, r.GaveWay)
	}
	if r.Collected == 0 {
		t.Error("no reduce attempt has needed scratch space")
	}
}

func TestJobsEndOnSpotMachines(t *testing.T) {
	testpart.Only(t, "slow")
	r := sumOf(t, 100/slowdown, Options{Only: []Fault{SpotMachines}})
	const tasks = 40 // of the map stage, on average
	if r.Succeeded != r.Jobs || r.MapsLost > 2*tasks*r.Jobs {
		t.Errorf("%d of %d jobs succeeded, and %d outputs were lost", r.Succeeded, r.Jobs, r.MapsLost)
	}
}
