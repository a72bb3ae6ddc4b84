package executor

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
	"github.com/sluice-engine/sluice/storage/pending"
)

// hanging returns an executor whose attempts wait for release, whatever their context says. Task 0 waits in a call.
func hanging(t *testing.T) *rig {
	r := open(t, t.TempDir())
	r.ex.c.ReportHangs = true
	r.ex.c.Run = func(ctx context.Context, dir string, _ int64, a model.Assignment,
		_ func(model.Progress)) (model.AttemptResult, error) {
		if a.Attempt.Task.Index == 0 {
			defer pending.Of(ctx).Begin("reading", "/in/a", 0).End()
		}
		<-r.release
		return model.AttemptResult{Map: &model.MapOutput{Attempt: a.Attempt}},
			os.MkdirAll(filepath.Join(dir, a.Attempt.String()), 0o777)
	}
	r.run()
	return r
}

// hangsAfter returns the hangs in the newest heartbeat after some time.
func hangsAfter(s *fakeSession, d time.Duration) (hangs []message.Hang) {
	<-time.After(d)
	synctest.Wait()
	for len(s.up) > 0 {
		if h, ok := (<-s.up).(message.Heartbeat); ok {
			hangs = h.Hangs
		}
	}
	return hangs
}

func TestOnlyAWaitForACallIsAHang(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := hanging(t)
		s, _ := r.register(1)
		s.down <- assign(0, model.TaskMap)
		s.down <- assign(1, model.TaskMap) // as slow as a query
		if got := hangsAfter(s, 29*time.Second); len(got) != 0 {
			t.Errorf("got %v after 29 s, want no hang", got)
		}
		want := message.Hang{Attempt: attemptOf(0), Call: "reading /in/a"}
		if got := hangsAfter(s, 2*time.Second); len(got) != 1 || got[0] != want {
			t.Errorf("got %v, want %v", got, want)
		}
		close(r.release)
		if got := hangsAfter(s, 2*time.Second); len(got) != 0 {
			t.Errorf("got %v after the call has returned, want no hang", got)
		}
	})
}

func TestAnAttemptThatCannotBeCancelledBlocksNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := hanging(t)
		s, _ := r.register(1)
		s.down <- assign(0, model.TaskReduce)
		synctest.Wait() // the call has begun
		s.down <- message.ForgetJob{Job: "j"}
		if got := hangsAfter(s, 10*time.Second); len(got) != 1 || r.ex.needed() || len(r.ex.reducing) != 0 {
			t.Errorf("got %v, want a hang that is reported and holds nothing", got)
		}
		r.cancel()
		r.done <- <-r.done // Run returns while the call waits
		close(r.release)
		synctest.Wait()
		if _, err := os.Stat(attemptDir(r.dir, attemptOf(0))); !os.IsNotExist(err) {
			t.Errorf("got %v, want that the late attempt removes its files", err)
		}
	})
}
