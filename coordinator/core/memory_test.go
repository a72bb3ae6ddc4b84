package core

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/model/message"
)

// oneMiB has that much for the state of jobs.
var oneMiB = Config{Memory: 4 * mib}

func (e *env) submitPlan(p layout.Job) []Action {
	e.command("submit " + string(p.Conf.Job))
	return e.handle(Planned{Job: p.Conf.Job, Plan: p}.Prepared(e.cfg.Memory > 0))
}

func (e *env) wantLive(ids ...model.JobID) {
	e.t.Helper()
	for _, id := range ids {
		if j := e.core.jobs[id]; !j.live() {
			e.t.Fatalf("job %s is %s: %+v", id, j.State, j.Stopping)
		}
	}
}

func (e *env) wantOutOfMemory(id model.JobID, text string) {
	e.t.Helper()
	s := e.core.jobs[id].Stopping
	if s == nil || s.Failure.Code != model.CodeCoordinatorMemory || !strings.Contains(s.Failure.Message, text) ||
		!strings.Contains(s.Failure.Message, "--memory-limit 1GiB") {
		e.t.Fatalf("job %s: got %+v, want a failure with %q", id, s, text)
	}
}

func TestPlansAreAdmittedWhileTheyFit(t *testing.T) {
	e := newEnv(t, oneMiB)
	e.submitPlan(planOfFiles("huge", 10, 25_000))
	e.wantOutOfMemory("huge", "less input")
	if len(e.journal) != 2 {
		t.Errorf("%d entries, want none for the refused plan", len(e.journal))
	}
	e.submitPlan(planOfFiles("first", 10, 9000))
	e.submitPlan(planOfFiles("second", 10, 9000))
	e.wantOutOfMemory("second", "when they have ended")
	e.wantLive("first")
	e.handle(Cancel{Job: "first"})
	e.submitPlan(planOfFiles("again", 10, 9000))
	e.wantLive("again")
	if w := e.core.jobs["again"].Warnings; len(w) > 0 {
		t.Errorf("a job that fits has the warnings %q", w)
	}
}

func TestJobsOfALargerCoordinatorContinue(t *testing.T) {
	testpart.Only(t, "gate", "platforms")
	e := newEnv(t, Config{})
	e.submitPlan(planOfFiles("large", 10, 25_000))
	e.cfg = oneMiB
	e.restart()
	for _, id := range []model.JobID{"a", "b", "c", "d"} {
		e.submitPlan(testPlan(id, model.PartitionValue, 4))
		e.wantLive("large", id)
	}
	e.submitPlan(planOfFiles("medium", 10, 1000))
	e.wantOutOfMemory("medium", "other jobs")
}

func TestAJobThatOutgrowsTheMemoryFailsAlone(t *testing.T) {
	e := newEnv(t, oneMiB)
	e.command("register a threads=4 slots=4")
	actions := e.submitPlan(testPlan("tasks", model.PartitionValue, 600))
	if w := e.core.jobs["tasks"].Warnings; len(w) != 1 || !strings.Contains(w[0], "--memory-limit") {
		t.Errorf("got the warnings %q", w)
	}
	actions = append(actions, e.submitPlan(planOfFiles("files", 1, 6000))...)
	e.wantLive("tasks", "files")
	for ; len(actions) > 0; actions = actions[1:] {
		send, _ := actions[0].(Send)
		if a, ok := send.Message.(message.Assign); ok && a.Assignment.Attempt.Task.Job == "tasks" {
			report := message.MapFinished{Incarnation: e.incarnation("a"), Output: mapOutput(a.Assignment.Attempt)}
			actions = append(actions, e.receive(report)...)
		}
	}
	e.wantOutOfMemory("tasks", "outgrown")
	e.wantLive("files")
	e.checkReplay()
}
