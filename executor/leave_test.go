package executor

import (
	"testing"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
)

func (r *rig) gone() {
	r.t.Helper()
	select {
	case err := <-r.done:
		r.done <- err
	case <-time.After(20 * time.Second):
		r.t.Fatal("the executor did not leave")
	}
	r.left = true
}

func TestLeavingGivesBackWhatWillNotEnd(t *testing.T) {
	r := start(t)
	s, _ := r.register(1)
	s.down <- assign(0, model.TaskReduce)
	s.down <- message.Ping{}
	r.next(s)
	r.ex.Leave(time.Hour)
	reported := map[string]bool{}
	for len(reported) < 2 {
		switch e := r.report(s).(type) {
		case message.Leaving:
			reported["leaving"] = e.Incarnation.Number == 1
		case message.AttemptFailed:
			reported["given back"] = e.Attempt == attemptOf(0) && e.Failure.Reason == model.ReasonExecutorLost
		default:
			t.Fatalf("the executor sent %+v", e)
		}
	}
	if !reported["leaving"] || !reported["given back"] {
		t.Errorf("got %v, want reports that the executor leaves and has given back its attempt", reported)
	}
	s.down <- assign(1, model.TaskMap) // sent before the coordinator knew that the executor leaves
	if f, ok := r.report(s).(message.AttemptFailed); !ok || f.Attempt != attemptOf(1) ||
		f.Failure.Reason != model.ReasonExecutorLost {
		t.Errorf("got %+v, want attempt 1 failed because the executor is lost", f)
	}
	s.down <- message.CopyOutput{Source: model.MapSource{Attempt: attemptOf(2)}}
	if f, ok := r.report(s).(message.CopyFailed); !ok || f.Attempt != attemptOf(2) {
		t.Errorf("got %+v, want a failed copy of attempt 2", f)
	}
	if err := s.Close(); err != nil { // the session breaks
		t.Fatal(err)
	}
	s, reg := r.register(1)
	if !reg.Leaving {
		t.Error("the next registration does not report that the executor leaves")
	}
	s.down <- message.MayLeave{}
	r.gone()
}

func TestWithoutACoordinatorItGoesSoon(t *testing.T) {
	r := start(t)
	r.ex.Leave(time.Hour) // its registration gets no answer
	r.gone()
}

func TestWithoutACoordinatorItWaitsOnlyWithWhatItHolds(t *testing.T) {
	e := open(t, t.TempDir()).ex
	now := time.Unix(1000, 0)
	e.leave = &leaving{until: now.Add(time.Hour)}
	if !e.mustEnd(now) {
		t.Error("an executor that holds nothing waits for a coordinator")
	}
	e.outputs[attemptOf(0)] = held{}
	e.leave = &leaving{until: now.Add(time.Hour)}
	if e.mustEnd(now) || e.mustEnd(now.Add(leaveWithoutSession-1)) {
		t.Error("an executor that holds map outputs does not wait for a coordinator")
	}
	if !e.mustEnd(now.Add(leaveWithoutSession)) {
		t.Error("an executor that holds map outputs waits too long for a coordinator")
	}
}

func TestPatienceEnds(t *testing.T) {
	r := start(t)
	s, _ := r.register(1)
	s.down <- message.MayLeave{} // ignored, because Leave was not called
	s.down <- message.Ping{}
	r.next(s)
	r.ex.Leave(time.Millisecond)
	r.gone()
}

func TestWhatEndsInTime(t *testing.T) {
	now := time.Unix(1000, 0)
	for name, tt := range map[string]struct {
		kind       model.TaskKind
		ran, left  time.Duration
		done, rows int64
		ends       bool
	}{
		"just started":         {model.TaskReduce, 0, time.Minute, 0, 100, false},
		"unknown size":         {model.TaskReduce, time.Second, time.Minute, 50, 0, false},
		"nearly done":          {model.TaskReduce, 9 * time.Second, 8 * time.Second, 90, 100, true},
		"half done":            {model.TaskReduce, 5 * time.Second, 8 * time.Second, 50, 100, false},
		"a map half done":      {model.TaskMap, 1 * time.Second, 8 * time.Second, 50, 100, true},
		"a map that takes 3 s": {model.TaskMap, 3 * time.Second, 8 * time.Second, 50, 100, false},
		"no time left":         {model.TaskReduce, 9 * time.Second, 0, 99, 100, false},
		"only the end is left": {model.TaskReduce, 9 * time.Second, time.Second, 100, 100, true},
	} {
		a := attempt{kind: tt.kind, began: now.Add(-tt.ran), rows: tt.rows, progress: model.Progress{Rows: tt.done}}
		if got := a.ends(now, now.Add(tt.left)); got != tt.ends {
			t.Errorf("%s: got %v, want %v", name, got, tt.ends)
		}
	}
}
