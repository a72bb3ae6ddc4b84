package core

import (
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
)

// TestReceiptWarnsOfOutdatedExecutors lets one executor finish a task, and a current one the other after a restart.
func TestReceiptWarnsOfOutdatedExecutors(t *testing.T) {
	for _, c := range []struct {
		first  string
		format model.Format
		warns  bool
	}{
		{"version=14", model.FormatParquet, true}, {"", model.FormatParquet, false}, {"version=14", model.FormatCSV, false},
	} {
		e := newEnv(t, Config{})
		e.command("register a " + c.first)
		e.command("submit j")
		p := testPlan("j", model.PartitionNone, 2)
		p.Conf.Format = c.format
		e.handle(Planned{Job: "j", Plan: p})
		finish := func(x model.ExecutorID) []Action {
			on := e.incarnation(x)
			return e.receive(message.WriteFinished{Incarnation: on,
				Output: writeOutput(e.core.sched.Running(on)[0], splitRows, splitRows)})
		}
		e.command("leaving a")
		finish("a")
		e.checkReplay()
		e.restart()
		e.command("register b")
		e.publishAll(finish("b"))
		r := e.statusOf("j").Receipt
		warns := slices.ContainsFunc(r.Notes, func(n string) bool { return strings.Contains(n, "`sluice status /out`") })
		if r.State != model.JobSucceeded || warns != c.warns {
			t.Errorf("%+v: the job has %s with the notes %q", c, r.State, r.Notes)
		}
	}
}

// TestOutdatedExecutorWaitsForTheOthersAfterARestart requires that the order of registrations does not matter.
func TestOutdatedExecutorWaitsForTheOthersAfterARestart(t *testing.T) {
	e := newEnv(t, Config{})
	for _, line := range []string{"register a version=14", "register b", "submit j", "plan j kind=none splits=3 released",
		"restart", "register a version=14 prev=1", "register b prev=1"} {
		e.command(line)
		if running := e.core.sched.Running(e.incarnation("a")); len(running) > 0 {
			t.Fatalf("after %q the outdated executor runs %v", line, running)
		}
	}
	e.command("leaving b")
	if len(e.core.sched.Running(e.incarnation("a"))) == 0 {
		t.Error("the job waits although the only current executor leaves")
	}
}
