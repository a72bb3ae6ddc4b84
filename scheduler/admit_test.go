package scheduler

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model"
)

const gibibyte = 1 << 30

var newExecutor = model.Incarnation{Executor: "b-new", Number: 1}

// newBackfill starts the jobs "first" and "second", each of which needs 80 of the 100 GiB of scratch space. It then
// finishes the first stage of the first job, which shuffles a number of bytes.
func newBackfill(t *testing.T, bytes int64, shapes ...Shape) *harness {
	h := newHarness(t)
	h.step(ExecutorUp{On: newExecutor, Threads: 8, Slots: 1, Memory: 8 * gibibyte, Host: "h"})
	h.step(ExecutorScratch{On: newExecutor, Free: 100 * gibibyte})
	for _, job := range []model.JobID{"first", "second"} {
		h.step(JobStarted{Job: job, Shapes: shapes, Scratch: 80 * gibibyte})
		h.step(StageStarted{Stage: model.StageID{Job: job}, Weights: []int64{bytes}})
	}
	done := Committed{Attempt: h.s.Running(newExecutor)[0], On: newExecutor, Bytes: bytes}
	if err := h.s.Apply(h.now, done); err != nil {
		t.Fatal(err)
	}
	return h
}

func TestAJoinKeepsTheSpaceForItsLaterTables(t *testing.T) {
	table := Shape{Kind: model.TaskMap}
	h := newBackfill(t, gibibyte, table, table, table, Shape{Kind: model.TaskReduce, Needs: []int{0, 1, 2}})
	h.step(StageStarted{Stage: model.StageID{Job: "first", Stage: 1}, Weights: []int64{gibibyte}})
	if need := h.s.byID["first"].need(); need != 80*gibibyte || !h.s.Deferred("second") {
		t.Errorf("the first job needs %s, want its whole estimate, and that the second job waits", model.Size(need))
	}
}

func TestJobsThatWaitForScratchLeaveTheirThreadsToReduceTasks(t *testing.T) {
	h := newBackfill(t, 80*gibibyte, Shape{Kind: model.TaskMap}, Shape{Kind: model.TaskReduce, Needs: []int{0}})
	got := h.step(StageStarted{Stage: model.StageID{Job: "first", Stage: 1}, Weights: []int64{80 * gibibyte}})
	if !strings.Contains(got, "threads=8") || !h.s.Deferred("second") {
		t.Errorf("got %q, want all threads for the reduce task while the second job waits", got)
	}
}

var shuffleShapes = []Shape{{Kind: model.TaskMap}, {Kind: model.TaskReduce, Needs: []int{0}}}

// startShuffle starts a job with two map tasks.
func (h *harness) startShuffle(id model.JobID, estimate int64) {
	h.step(JobStarted{Job: id, Shapes: shuffleShapes, Scratch: estimate})
	h.step(StageStarted{Stage: model.StageID{Job: id}, Weights: []int64{estimate / 2, estimate / 2}})
}

// afterOnePass returns a scheduler in which the job "first" has started its second pass, while "second" waited.
func afterOnePass(t *testing.T) *harness {
	h := newBackfill(t, 80*gibibyte, shuffleShapes...)
	for _, e := range []Event{
		StageStarted{Stage: model.StageID{Job: "first", Stage: 1}},
		PassStarted{Job: "first", Scratch: 80 * gibibyte,
			Shapes: append(shuffleShapes[:2:2], Shape{Kind: model.TaskMap}, Shape{Kind: model.TaskReduce, Needs: []int{2}})},
		StageStarted{Stage: model.StageID{Job: "first", Stage: 2}, Weights: []int64{80 * gibibyte}},
	} {
		if err := h.s.Apply(h.now, e); err != nil {
			t.Fatal(err)
		}
	}
	return h
}

func TestAPassWaitsForOlderJobsAndNotForYoungerOnes(t *testing.T) {
	h := afterOnePass(t)
	restored, err := Restore(Config{}, h.s.Snapshot())
	if err != nil {
		t.Fatal(err)
	}
	h.s = restored
	h.step(ExecutorScratch{On: newExecutor, Free: 100 * gibibyte})
	if got := h.step(ExecutorUp{On: newExecutor, Threads: 8, Slots: 1}); !strings.Contains(got, "launch second.") {
		t.Errorf("got %q, want the job that has waited for the first pass", got)
	}
	h.step(ExecutorScratch{On: newExecutor, Free: 100 * gibibyte, Size: 100 * gibibyte})
	h.startShuffle("third", 30*gibibyte)
	if got := h.step(JobEnded{Job: "second"}); !strings.Contains(got, "launch first.2.") || !h.s.Deferred("third") {
		t.Errorf("got %q, want the second pass before the job that has arrived after it", got)
	}
}

func TestNoSmallJobPassesWhileOneHasOutgrownItsEstimate(t *testing.T) {
	for written, waits := range map[int64]bool{gibibyte: false, 20 * gibibyte: true} {
		h := newHarness(t)
		h.step(ExecutorUp{On: newExecutor, Threads: 8, Slots: 8})
		h.step(ExecutorScratch{On: newExecutor, Free: 100 * gibibyte})
		h.startShuffle("running", 80*gibibyte)
		h.startShuffle("waiting", 80*gibibyte)
		h.startShuffle("small", 2*gibibyte)
		first := model.AttemptID{Task: model.TaskID{Job: "small"}}
		h.step(Committed{Attempt: first, On: newExecutor, Bytes: written})
		h.step(JobEnded{Job: "running"})
		h.startShuffle("next", 2*gibibyte)
		if h.s.Deferred("next") != waits || h.s.Deferred("waiting") != waits {
			t.Errorf("after %s, the next job shows %q, and the large one %q", model.Size(written), h.s.WhyDeferred("next"),
				h.s.WhyDeferred("waiting"))
		}
	}
}
