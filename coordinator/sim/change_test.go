package sim

import (
	"testing"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/internal/testpart"
)

// TestJobsThatChangeRows requires that such jobs violate no property, and that they succeed in spite of restarts, of
// lost executors and of staged files that expire.
func TestJobsThatChangeRows(t *testing.T) {
	testpart.Only(t, "guards", "platforms")
	for _, faults := range [][]Fault{nil, {CoordinatorCrash, LeaderChange, LogSnapshot, ExpiredFile, ExecutorLeaves,
		ExecutorJoins}} {
		changes, succeeded := 0, 0
		for seed := uint64(1); seed <= 60/slowdown; seed++ {
			r := Run(seed, Options{Only: faults, Changes: true})
			if r.Violation != nil {
				t.Fatalf("seed %d with the faults %v: %v", seed, faults, r.Violation)
			}
			changes += r.Changes
			succeeded += max(r.Succeeded-(r.Jobs-r.Changes), 0)
		}
		if 3*succeeded <= changes {
			t.Errorf("with the faults %v, only %d of %d jobs that change rows have certainly succeeded", faults, succeeded,
				changes)
		}
	}
}

// TestAPublishWithoutFilesHasOperations is about a job in which all rows lose. publishStep needs an operation.
func TestAPublishWithoutFilesHasOperations(t *testing.T) {
	d := newDirectory(0)
	d.record = &record{}
	for _, step := range []commit.Step{commit.Rename, commit.Finish, commit.Undo} {
		if len(d.operations(step, commit.StepArgs{})) == 0 {
			t.Errorf("the step %s has no operation", step)
		}
	}
}
