package scheduler

import (
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/model"
)

var (
	oldExecutor = model.Incarnation{Executor: "a-old", Number: 1}
	newExecutor = model.Incarnation{Executor: "b-new", Number: 1}
	newUp       = ExecutorUp{On: newExecutor, Threads: 1, Slots: 1, Host: "h"}
)

// startMixed starts a stage after some events, next to an outdated executor. It returns the proposals.
func startMixed(h *harness, shape Shape, tasks int, events ...Event) string {
	h.step(ExecutorUp{On: oldExecutor, Threads: 1, Slots: 1, Host: "h", Outdated: true, Programs: Programs{SQL: true}})
	for _, e := range events {
		h.step(e)
	}
	h.step(JobStarted{Job: "j", Shapes: []Shape{shape}})
	return h.step(StageStarted{Stage: model.StageID{Job: "j"}, Weights: make([]int64, tasks)})
}

func TestWhenOutdatedExecutorsGetTasks(t *testing.T) {
	direct := Shape{Kind: model.TaskDirect}
	for name, c := range map[string]struct {
		shape  Shape
		events []Event
		gets   bool
	}{
		"the other is busy":        {direct, []Event{newUp}, false},
		"it has no session":        {direct, []Event{newUp, ExecutorOpen{On: newExecutor}}, false},
		"its version is not known": {direct, []Event{ExecutorKnown{On: newExecutor}}, false},
		"there is no other":        {direct, nil, true},
		"it is lost":               {direct, []Event{newUp, ExecutorLost{On: newExecutor}}, true},
		"it leaves":                {direct, []Event{newUp, ExecutorLeaving{On: newExecutor}}, true},
		"its disk is full":         {direct, []Event{newUp, ExecutorScratch{On: newExecutor, Low: true}}, true},
		"it is set aside":          {direct, []Event{newUp, ExecutorTrouble{On: newExecutor, Trouble: CannotServe}}, true},
		"it runs no queries":       {Shape{Kind: model.TaskDirect, Program: Programs{SQL: true}}, []Event{newUp}, true},
		"map tasks":                {Shape{Kind: model.TaskMap}, []Event{newUp}, true},
		"CSV files":                {Shape{Kind: model.TaskDirect, Records: true}, []Event{newUp}, true},
	} {
		if got := startMixed(newHarness(t), c.shape, 3, c.events...); strings.Contains(got, "on a-old") != c.gets {
			t.Errorf("%s: got %q, want a task for the outdated executor: %v", name, got, c.gets)
		}
	}
}

func TestWaitingTasksLeaveOutdatedExecutorsToOtherJobs(t *testing.T) {
	h := newHarness(t)
	startMixed(h, Shape{Kind: model.TaskDirect}, 3, ExecutorKnown{On: newExecutor})
	h.step(JobStarted{Job: "k", Shapes: []Shape{{Kind: model.TaskMap}}})
	got := h.step(StageStarted{Stage: model.StageID{Job: "k"}, Weights: []int64{1 << 30}})
	if !strings.Contains(got, "launch k.0.0.0 on a-old") {
		t.Errorf("got %q, want the map task on the outdated executor", got)
	}
}

func TestOutdatedExecutorsGetNoSecondAttempts(t *testing.T) {
	h := newHarness(t)
	got := startMixed(h, Shape{Kind: model.TaskDirect}, 20, newUp)
	for range 19 {
		h.now = h.now.Add(time.Second)
		got += h.step(Committed{Attempt: h.s.Running(newExecutor)[0], On: newExecutor})
	}
	h.now = h.now.Add(time.Hour)
	got += h.step(Tick{})
	got += h.step(ExecutorUp{On: model.Incarnation{Executor: "c-new", Number: 1}, Threads: 1, Slots: 1})
	if strings.Contains(got, "on a-old") || !strings.Contains(got, "on c-new") {
		t.Errorf("got %s, want a second attempt only on the current executor", got)
	}
}

func TestABrokenCurrentExecutorDoesNotFailTheJob(t *testing.T) {
	h := newHarness(t)
	startMixed(h, Shape{Kind: model.TaskDirect}, 1, newUp)
	for _, want := range []string{"on b-new", "on a-old"} {
		got := h.step(AttemptFailed{Attempt: h.s.Running(newExecutor)[0], Failure: *model.Failf(model.ReasonIO, "broken")})
		h.now = h.now.Add(time.Minute)
		got += h.step(Tick{})
		if !strings.Contains(got, want) {
			t.Fatalf("got %q, want the next attempt %s", got, want)
		}
	}
}

// An executor that is set aside gets the tasks of a plan only if all others are too old for it.
func TestANewPlanPrefersUsableExecutorsThatAreNewEnough(t *testing.T) {
	for version, want := range map[int]string{17: "on b-new", 18: "on a-old"} {
		h := newHarness(t)
		h.step(ExecutorUp{On: oldExecutor, Threads: 1, Slots: 1, Host: "h", Programs: Programs{Version: version}})
		h.step(ExecutorUp{On: newExecutor, Threads: 1, Slots: 1, Host: "h", Programs: Programs{Version: 18, SQL: true}})
		h.step(ExecutorTrouble{On: newExecutor, Trouble: CannotServe})
		h.step(JobStarted{Job: "j", Shapes: []Shape{{Kind: model.TaskDirect, Program: Programs{Version: 18}}}})
		got := h.step(StageStarted{Stage: model.StageID{Job: "j"}, Weights: make([]int64, 3)})
		if strings.Count(got, " on ") != 1 || !strings.Contains(got, want) {
			t.Errorf("next to version %d: got %q, want one task, %s", version, got, want)
		}
	}
}
