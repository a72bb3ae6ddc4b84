package core

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/model/message"
)

// reportDisk sends the heartbeat of an executor that may write some bytes to a disk with room for 100 MiB.
func (e *env) reportDisk(x model.ExecutorID, free int64, crowded bool) {
	disk := message.Disk{ID: "7", Room: 100 * mib, Text: "the disk of /scratch", Crowded: crowded}
	e.handle(Received{Session: e.sessions[x], Message: message.Heartbeat{Incarnation: e.incarnation(x),
		Scratch: message.Scratch{Free: free, Disk: disk}}})
}

func TestExecutorsOnOneDiskShareIt(t *testing.T) {
	for _, c := range []struct {
		node string
		free int64
		want string
	}{{"n1", 100, "100 MiB"}, {"n1", 30, "60 MiB"}, {"n2", 100, "200 MiB"}} {
		e := newEnv(t, Config{})
		e.command("register a node=n1")
		e.command("register b node=" + c.node)
		e.reportDisk("a", c.free*mib, false)
		e.reportDisk("b", c.free*mib, false)
		got := layout.ScratchNeed{Outputs: layout.Figure{Value: 1 << 30}}.Warning(e.core.Executors())
		if !strings.Contains(got, c.want+" are free") {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestRepeatedEvictions(t *testing.T) {
	for _, c := range []struct {
		crowded bool
		pause   string
		fails   bool
	}{{true, "2m", true}, {true, "1s", false}, {false, "2m", false}} {
		e := newEnv(t, Config{NoExecutorGrace: time.Hour})
		e.command("submit j1")
		e.command("plan j1 splits=2")
		for i := range maxSetbacks {
			x := fmt.Sprint("x", i)
			e.command("register " + x)
			e.reportDisk(model.ExecutorID(x), mib, c.crowded)
			e.command("leaving " + x)
			e.reportDisk(model.ExecutorID(x), mib, false)
			e.command("broken " + x)
			e.command("sleep " + c.pause)
			e.checkReplay()
		}
		s := e.jobStatus("j1")
		const want = "4 executors were evicted or stopped during the job, the last one was x3 (the disk of /scratch)"
		if !strings.Contains(fmt.Sprint(s.Warnings), want) || (s.Failure != nil) != c.fails {
			t.Errorf("%+v: got the warnings %q and the failure %v", c, s.Warnings, s.Failure)
		}
	}
}

func TestAJobWithoutExecutorsNamesTheirEviction(t *testing.T) {
	e := newEnv(t, Config{})
	e.command("register a")
	e.command("submit j1")
	e.command("plan j1 splits=2")
	e.reportDisk("a", mib, true)
	e.command("leaving a")
	e.command("map a j1.0.0.0") // it may leave, as no executor can take the output
	e.command("broken a")
	e.command("until-deadline")
	if f := e.jobStatus("j1").Failure; f == nil || !strings.Contains(f.Message, "a (the disk of /scratch) was evicted") {
		t.Errorf("got the failure %v, want one that names the disk", f)
	}
}

// Two executors fail in turn, so that an attempt is running at each failure.
func TestAJobThatDoesNotFitEndsWhileAttemptsRun(t *testing.T) {
	e := newEnv(t, Config{})
	e.command("register a")
	e.command("register b")
	e.command("submit j1")
	e.command("plan j1 splits=100")
	for range 80 {
		e.command("sleep 1s")
		for _, x := range []model.ExecutorID{"a", "b"} {
			e.reportDisk(x, mib, true)
			for _, id := range e.core.sched.Running(e.incarnation(x)) {
				e.command(fmt.Sprintf("fail %s %s disk_full", x, id))
			}
		}
	}
	if f := e.jobStatus("j1").Failure; f == nil || !strings.Contains(f.Message, "a (the disk of /scratch)") {
		t.Errorf("got the failure %v, want one that names the disk", f)
	}
}
