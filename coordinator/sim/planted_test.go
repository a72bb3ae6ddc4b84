//go:build plantedbugs

package sim

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/planted"
	"github.com/sluice-engine/sluice/internal/testpart"
)

// rareRuns has the kind of run for bugs that only few of its seeds show. Among runs of all kinds, any change of the
// random numbers would decide whether a thousand seeds are enough.
var rareRuns = map[planted.Bug]Options{
	planted.WaveFailsJobs:      {Only: []Fault{SpotWave}, Executors: leastIsolated},
	planted.NeverSettled:       {Only: []Fault{LongOutage}},
	planted.SkippedUnconfirmed: {Only: []Fault{FileDenied}, Executors: leastIsolated},
	planted.NobodyGivesWay:     {Only: []Fault{TightScratch}},
	planted.ReducersUnlimited:  {Only: []Fault{TightScratch}},
	planted.LargeJobsPass:      {Only: []Fault{CompetingPasses}},
	planted.OutgrownJobsPass:   {Only: []Fault{CompetingPasses}},
	planted.FixedPatience:      {Only: []Fault{CompetingPasses}},
}

// TestPlantedBugsAreFound requires that the simulation finds each bug in package planted within a thousand seeds.
func TestPlantedBugsAreFound(t *testing.T) {
	testpart.Only(t, "faults")
	for _, bug := range planted.Bugs {
		t.Run(string(bug), func(t *testing.T) {
			planted.Planted = bug
			defer func() { planted.Planted = "" }()
			const seeds = 1000
			for seed := uint64(1); seed <= seeds; seed++ {
				if r := Run(seed, rareRuns[bug]); r.Violation != nil {
					t.Logf("found by seed %d: %.300s", seed, r.Violation)
					return
				}
			}
			t.Errorf("not found in %d seeds", seeds)
		})
	}
}
