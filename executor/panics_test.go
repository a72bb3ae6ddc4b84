package executor

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
)

// faultySession panics when it sends a map output, and when it receives a ping.
type faultySession struct{ Session }

func (s faultySession) Send(m message.ToCoordinator) error {
	if _, ok := m.(message.MapFinished); ok {
		panic("in Send")
	}
	return s.Session.Send(m)
}

func (s faultySession) Recv() (message.ToExecutor, error) {
	m, err := s.Session.Recv()
	if _, ok := m.(message.Ping); ok {
		panic("in Recv")
	}
	return m, err
}

func TestPanicsAreFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := open(t, t.TempDir())
		connect, run := r.ex.c.Open, r.ex.c.Run
		r.ex.c.Open = func(ctx context.Context) (Session, error) {
			s, err := connect(ctx)
			return faultySession{s}, err
		}
		r.ex.c.Run = func(ctx context.Context, dir string, memory int64, a model.Assignment,
			progress func(model.Progress)) (model.AttemptResult, error) {
			if a.Attempt.Task.Index == 0 {
				panic("in Run")
			}
			return run(ctx, dir, memory, a, progress)
		}
		close(r.release)
		r.run()
		s, _ := r.register(1)
		for task, want := range []string{"in Run", "in Send"} {
			s.down <- assign(task, model.TaskMap)
			got, _ := r.report(s).(message.AttemptFailed)
			if got.Failure.Reason != model.ReasonInternal || !strings.Contains(got.Failure.Message, want) {
				t.Errorf("got %+v, want an internal failure %q", got, want)
			}
		}
		s.down <- message.Ping{}
		if _, got := r.register(2); got.Previous != 0 || !strings.Contains(got.Panic, "in Recv") {
			t.Errorf("got %+v, want a new incarnation that reports the panic", got)
		}
	})
}

func TestADuplicateEndsWithAnError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := open(t, t.TempDir())
		go func() { (<-r.sessions).down <- message.Refused{Why: "another executor", Duplicate: true} }()
		var f *model.Failure
		if err := r.ex.Run(t.Context()); !errors.As(err, &f) || f.Reason != model.ReasonUser {
			t.Errorf("got %v, want a failure of the user", err)
		}
		if err := r.space.Close(); err != nil {
			t.Error(err)
		}
	})
}
