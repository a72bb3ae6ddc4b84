package core

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/model/message"
)

// passDriver finishes the attempts of a job with two splits, whose rows are in ten buckets. Its map outputs take
// 100 MiB, and the only executor has 50.
type passDriver struct {
	*env
	assigned []model.Assignment
	removed  []model.AttemptID
}

const passRowBytes = mib / 2

func newPassDriver(t *testing.T) *passDriver {
	d := &passDriver{env: newEnv(t, Config{})}
	d.registerDisk("a", 50)
	d.command("submit j")
	p := testPlan("j", model.PartitionValue, 2)
	p.Rereads = true
	p.Figures = &model.PlanFigures{ShuffleBytes: &layout.Figure{Value: 100 * mib, Kind: layout.Estimate}}
	d.note(d.handle(Planned{Job: "j", Plan: p}))
	return d
}

func (d *passDriver) note(actions []Action) {
	for _, m := range messagesOf[message.Assign](actions) {
		d.assigned = append(d.assigned, m.Assignment)
	}
	for _, m := range messagesOf[message.Revoke](actions) {
		if m.Remove {
			d.removed = append(d.removed, m.Attempt)
		}
	}
}

// finishUpTo finishes attempts until one of a stage is next, or none is left. A split has some rows.
func (d *passDriver) finishUpTo(stage int, rows int64) {
	for len(d.assigned) > 0 && d.assigned[0].Attempt.Task.Stage < stage {
		a, on := d.assigned[0], d.incarnation("a")
		d.assigned = d.assigned[1:]
		if r := a.Spec.Range; r != nil {
			d.note(d.receive(message.WriteFinished{Incarnation: on,
				Output: model.WriteOutput{Attempt: a.Attempt, Files: 1, Rows: r.Rows}}))
		} else {
			d.note(d.receive(message.MapFinished{Incarnation: on, Output: outputOfPass(&a, rows)}))
		}
		d.checkReplay()
	}
}

func outputOfPass(a *model.Assignment, rows int64) model.MapOutput {
	o, p := model.MapOutput{Attempt: a.Attempt, InRows: rows, Elsewhere: rows}, a.Conf.Pass
	for bucket := range uint32(10) {
		at := model.Position{Bucket: bucket}
		if p.Samples > 0 {
			o.Sample = append(o.Sample, at)
		}
		if n := rows / 10; at.Compare(&p.From) >= 0 && at.Compare(&p.To) < 0 {
			o.Buckets = append(o.Buckets, model.BucketSize{Bucket: bucket, Rows: n, Bytes: n * passRowBytes})
			o.Rows, o.Elsewhere = o.Rows+n, o.Elsewhere-n
		}
	}
	o.Bytes = o.Rows * passRowBytes
	return o
}

func TestAJobPublishesAfterItsLastPass(t *testing.T) {
	d := newPassDriver(t)
	d.finishUpTo(6, splitRows)
	if s := d.statusOf("j"); s.State != model.JobRunning || len(d.removed) != 6 {
		t.Fatalf("before its last pass the job is %s, and has removed the outputs %v", s.State, d.removed)
	}
	d.finishUpTo(8, splitRows)
	s := d.statusOf("j")
	var names []string
	for _, st := range s.Stages {
		names = append(names, st.Name)
	}
	want := []string{"count", "map, pass 1", "reduce, pass 1", "map, pass 2", "reduce, pass 2", "map, pass 3",
		"reduce, pass 3"}
	if s.State != model.JobPublishing || !slices.Equal(names, want) {
		t.Errorf("the job is %s, with the stages %q", s.State, names)
	}
}

func TestAPassThatReadsOtherRowsFailsTheJob(t *testing.T) {
	d := newPassDriver(t)
	d.finishUpTo(4, splitRows)
	d.finishUpTo(8, splitRows+10)
	if f := d.statusOf("j").Failure; f == nil || !strings.Contains(f.Message, "has changed between two passes") {
		t.Errorf("the job has the failure %v", f)
	}
}

func TestAnOutputOfAnEndedPassIsRemovedWhenItReturns(t *testing.T) {
	d := newPassDriver(t)
	d.finishUpTo(4, splitRows)
	d.restart()
	old := model.AttemptID{Task: model.TaskID{Job: "j", Stage: 2}}
	d.removed = nil
	if d.note(d.registerDisk("a", 50, old)); !slices.Equal(d.removed, []model.AttemptID{old}) {
		t.Errorf("the executor removes %v", d.removed)
	}
}

// The journal was written by release 0.10.0, up to the second pass of newPassDriver.
func TestAStoredJournalWithPassesOpens(t *testing.T) {
	text, err := os.ReadFile("testdata/passes.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	e := newEnv(t, Config{})
	e.journal = bytes.Split(bytes.TrimSpace(text), []byte("\n"))
	p := e.replay().jobs["j"].Passes
	if now := p.current(); len(p.Sample) != 20 || now.Number != 1 || now.From.Bucket != 4 || now.To.Bucket != 8 {
		t.Errorf("the job has %d samples, and the pass %+v", len(p.Sample), now)
	}
}
