package core

import (
	"math"
	"testing"

	"github.com/sluice-engine/sluice/model"
)

func TestProgressCountsAllPasses(t *testing.T) {
	d := newPassDriver(t)
	// The job counts its rows, and then has passes with 40 %, 40 % and 20 % of them.
	for _, c := range []struct {
		stage, pass int
		shuffled    float64
	}{{2, 1, 0}, {3, 1, 0.2}, {4, 2, 0.4}, {5, 2, 0.6}, {6, 3, 0.8}, {7, 3, 0.9}, {8, 0, 1}} {
		d.finishUpTo(c.stage, splitRows)
		got, want := d.statusOf("j").Progress, tasksShare*(countShare+(1-countShare)*c.shuffled)
		if math.Abs(got.Fraction-want) > 1e-6 || got.Pass != c.pass || got.Syncing || (c.pass > 0 && got.Passes != 3) {
			t.Errorf("before stage %d: got %+v, want %v in pass %d of 3", c.stage, got, want, c.pass)
		}
	}
}

func TestProgressWaitsForWorkThatIsRepeated(t *testing.T) {
	d := newPassDriver(t)
	d.finishUpTo(5, splitRows)
	before := d.statusOf("j").Progress
	d.command("broken a")
	d.command("until-deadline")
	if st := d.statusOf("j"); st.Stages[3].Lost == 0 || st.Progress != before {
		t.Errorf("after the loss of its outputs the job has %+v and %+v, and had %+v", st.Stages[3], st.Progress, before)
	}
}

func TestTheTimeOfAPassBeginsWithItsFirstTask(t *testing.T) {
	d := newPassDriver(t)
	d.finishUpTo(3, splitRows)
	d.command("suspect a") // it gets no new tasks
	d.finishUpTo(4, splitRows)
	before := d.statusOf("j")
	d.command("sleep 1s")
	if st := d.statusOf("j"); len(d.assigned) > 0 || st.Progress != before.Progress || st.Progress.Pass != 2 {
		t.Fatalf("the job has %+v and %d tasks, want it to wait with %+v", st.Progress, len(d.assigned), before.Progress)
	}
	d.reportDisk("a", 50*mib, false) // its heartbeat ends the suspicion
	if s := d.statusOf("j").Stages[3]; s.Running == 0 || !s.Started.Equal(d.now) {
		t.Errorf("at %v the second pass has %+v", d.now, s)
	}
}

func TestProgressOfTheLastTasks(t *testing.T) {
	for name, c := range map[string]struct {
		format model.Format
		stage  model.StageStatus
		want   model.JobProgress
	}{
		"rows":          {"", model.StageStatus{Rows: 50, RowsGoal: 100}, model.JobProgress{Fraction: 0.5}},
		"all rows":      {"", model.StageStatus{Rows: 100, RowsGoal: 100}, model.JobProgress{Fraction: 1, Syncing: true}},
		"more text":     {model.FormatCSV, model.StageStatus{Rows: 120, Bytes: 800}, model.JobProgress{Fraction: 0.8}},
		"all of a text": {model.FormatCSV, model.StageStatus{Bytes: 1000}, model.JobProgress{Fraction: 1, Syncing: true}},
	} {
		j := &job{State: model.JobRunning, InBytes: 1000}
		j.Conf.InputFormat, j.Conf.Execution = c.format, model.ExecutionFused
		j.shapes = j.plannedShapes()
		c.stage.Kind, c.stage.Tasks = model.TaskDirect, 1
		if got := j.progressOfTasks([]model.StageStatus{c.stage}); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
