package sim

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

// TestABackfillIsPlannedInTurn requires that all jobs of a backfill succeed, also if plans wait and leaders change.
func TestABackfillIsPlannedInTurn(t *testing.T) {
	testpart.Only(t, "slow")
	for _, faults := range [][]Fault{{Backfill}, {Backfill, PlanWaits, CoordinatorCrash, HandOver, LogSnapshot}} {
		if r := sumOf(t, 10/slowdown+1, Options{Only: faults, Executors: 4}); r.Succeeded != r.Jobs {
			t.Errorf("%v: %d of %d jobs succeeded, want all", faults, r.Succeeded, r.Jobs)
		}
	}
}

// TestAPlanThatKillsLeadersFailsOnlyItsJob requires that exactly the jobs with such a plan fail.
func TestAPlanThatKillsLeadersFailsOnlyItsJob(t *testing.T) {
	testpart.Only(t, "slow")
	killers := 0
	for seed := uint64(1); seed <= 10; seed++ {
		r := Run(seed, Options{Only: []Fault{KillerPlan, Backfill, PlanWaits, HandOver, LogSnapshot}, Executors: 4})
		if r.Violation != nil || r.Succeeded != r.Jobs-r.Faults[KillerPlan] {
			t.Fatalf("seed %d: %d of %d jobs succeeded, %d have a plan that kills: %v", seed, r.Succeeded, r.Jobs,
				r.Faults[KillerPlan], r.Violation)
		}
		killers += r.Faults[KillerPlan]
	}
	if killers == 0 {
		t.Error("no job had a plan that kills")
	}
}
