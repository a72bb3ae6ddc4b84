package coordinator

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/internal/meter"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// startPlanning starts a coordinator with memory for one plan. Each plan calls before first.
func startPlanning(t *testing.T, path string, before func(context.Context, core.PlanJob) error) *rig {
	t.Helper()
	return startWith(t, path, &fakeWork{beforePlan: before},
		Config{Logger: slog.New(slog.DiscardHandler), Core: core.Config{PlanMemory: core.PlanBytes}})
}

func (r *rig) submitNamed(name string) model.JobID {
	r.t.Helper()
	id, err := r.co.Submit(r.t.Context(),
		model.JobSpec{Name: name, Input: []string{"/" + name + "/in"}, Out: "/out", PartitionBy: []string{"type"}}, "")
	if err != nil {
		r.t.Fatal(err)
	}
	return id
}

func TestAPanicInAPlanFailsOnlyItsJob(t *testing.T) {
	r := startPlanning(t, filepath.Join(t.TempDir(), "j.db"), func(_ context.Context, a core.PlanJob) error {
		var g parallel.Group
		switch a.Spec.Name {
		case "direct":
			panic("a bug")
		case "goroutine":
			g.Go(func() error { panic("a bug") })
		}
		return g.Wait()
	})
	r.executor("x", 0, nil, -1)
	for _, name := range []string{"direct", "goroutine"} {
		f := r.await(r.submitNamed(name)).Failure
		if f == nil || f.Reason != model.ReasonInternal || !strings.Contains(f.Message, "panic: a bug") {
			t.Errorf("%s: failure %+v, want the panic", name, f)
		}
	}
	if st := r.await(r.submitNamed("good")); st.State != model.JobSucceeded {
		t.Errorf("the next job is %s", st.State)
	}
}

// hang is a plan whose store does not answer, unless its job has the name "good".
func hang(ctx context.Context, a core.PlanJob) error {
	if a.Spec.Name == "good" {
		return nil
	}
	defer meter.Remote(ctx, 0)()
	<-ctx.Done()
	return ctx.Err()
}

func TestAPlanThatHangsHoldsUpNoOtherAndSurvivesOrderlyStops(t *testing.T) {
	testpart.Only(t, "gate")
	path := filepath.Join(t.TempDir(), "j.db")
	r := startPlanning(t, path, hang)
	hanging := r.submitNamed("hanging")
	for range 5 {
		if err := r.stop(); !errors.Is(err, context.Canceled) {
			t.Fatal(err)
		}
		r = startPlanning(t, path, hang)
	}
	r.executor("x", 0, nil, -1)
	if st := r.await(r.submitNamed("good")); st.State != model.JobSucceeded {
		t.Errorf("the other job is %s", st.State)
	}
	if st, err := r.co.Job(t.Context(), hanging); err != nil || st.Failure != nil {
		t.Errorf("after orderly stops: %+v, %v", st.Failure, err)
	}
}

func TestAPlanThatIgnoresItsContextIsLeftBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		ctx, m := meter.With(ctx)
		cancel()
		answers, claimed := make(chan struct{}), make(chan error)
		_, err := unlessAbandoned(ctx, m, func() (layout.Job, error) {
			<-answers
			_, err := meter.Pin(ctx)
			claimed <- err
			return layout.Job{}, err
		})
		close(answers)
		if late := <-claimed; !errors.Is(err, context.Canceled) || late == nil {
			t.Errorf("got %v, and %v for the late claim: want two errors", err, late)
		}
	})
}
