package sim

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

// TestAKillerTaskFailsItsJob requires an end after few deaths, also where each death is that of half of the cluster.
func TestAKillerTaskFailsItsJob(t *testing.T) {
	testpart.Only(t, "slow")
	for executors := 1; executors <= 3; executors++ {
		failed := 0
		for seed := uint64(1); seed <= 20/slowdown; seed++ {
			r := Run(seed, Options{Only: []Fault{KillerTask}, Executors: executors})
			bad := r.Faults[KillerTask]
			if r.Violation != nil || r.Jobs-r.Succeeded > bad || r.Kills > 20*bad {
				t.Fatalf("seed %d, %d executors: %d of %d jobs succeeded, %d are bad and killed %d executors: %v", seed,
					executors, r.Succeeded, r.Jobs, bad, r.Kills, r.Violation)
			}
			failed += r.Jobs - r.Succeeded
		}
		if failed == 0 && slowdown == 1 {
			t.Errorf("no job failed on %d executors: want a fault that has an effect", executors)
		}
	}
}

// TestSpotMachinesFinishTheirJobs kills both executors again and again.
func TestSpotMachinesFinishTheirJobs(t *testing.T) {
	testpart.Only(t, "slow")
	if r := sumOf(t, 30/slowdown, Options{Only: []Fault{SpotWave}, Executors: 2}); r.Succeeded != r.Jobs {
		t.Errorf("%d of %d jobs succeeded, want all", r.Succeeded, r.Jobs)
	}
}

// TestOneExecutorWaitsForItsReads requires that a slow read fails no job if there is no other executor.
func TestOneExecutorWaitsForItsReads(t *testing.T) {
	testpart.Only(t, "slow")
	if r := sumOf(t, 20/slowdown, Options{Only: []Fault{MountHangs}, Executors: 1}); r.Succeeded != r.Jobs {
		t.Errorf("%d of %d jobs succeeded, want all", r.Succeeded, r.Jobs)
	}
}
