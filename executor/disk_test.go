package executor

import (
	"errors"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
)

// fakeDisk is a Config.Stalled that a test controls.
type fakeDisk struct {
	mu      sync.Mutex // guards the rest
	stall   error
	changed chan struct{}
}

func (d *fakeDisk) stalled() (<-chan struct{}, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.changed, d.stall
}

func (d *fakeDisk) set(stall error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	close(d.changed)
	d.stall = stall
	d.changed = make(chan struct{})
}

func TestAStalledExecutorReportsWhyAndIsSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := &fakeDisk{changed: make(chan struct{})}
		r := open(t, t.TempDir())
		r.ex.c.Stalled = disk.stalled
		r.run()
		s, _ := r.register(1)
		synctest.Wait()
		disk.set(errors.New("no answer"))
		s.down <- message.Ping{}
		<-time.After(time.Minute)
		if h, ok := (<-s.up).(message.Heartbeat); !ok || h.Stalled != "no answer" || len(s.up) > 0 {
			t.Fatalf("got %+v and %d more messages, want one heartbeat with the reason", h, len(s.up))
		}
		s.down <- message.Refused{Why: "lost"}
		<-time.After(time.Minute)
		if len(r.sessions) > 0 {
			t.Fatal("the executor opened a session while its disk does not answer")
		}
		disk.set(nil)
		s, _ = r.register(2)
		if h, ok := (<-s.up).(message.Heartbeat); !ok || h.Stalled != "" {
			t.Errorf("got %+v, want an ordinary heartbeat", h)
		}
	})
}

func TestReduceAttemptsWaitForOpenFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := open(t, t.TempDir())
		c := r.ex.c
		c.MaxReducing = 1
		var err error
		if r.ex, err = New(c); err != nil {
			t.Fatal(err)
		}
		r.run()
		s, _ := r.register(1)
		id := func(i int) model.AttemptID { return model.AttemptID{Task: model.TaskID{Job: "j", Index: i}} }
		begun := func() int {
			synctest.Wait()
			dirs, err := os.ReadDir(jobDir(r.dir, "j"))
			if err != nil {
				t.Fatal(err)
			}
			return len(dirs)
		}
		for i, kind := range []model.TaskKind{model.TaskReduce, model.TaskReduce, model.TaskReduce, model.TaskMap} {
			s.down <- message.Assign{Assignment: model.Assignment{Attempt: id(i), Spec: model.TaskSpec{Kind: kind}}}
			synctest.Wait()
		}
		s.down <- message.Revoke{Attempt: id(1)}
		if n := begun(); n != 2 {
			t.Errorf("%d attempts have begun, want one reduce attempt and the map attempt", n)
		}
		close(r.release)
		synctest.Wait()
		if n := len(s.up); n != 3 {
			t.Errorf("%d reports, want those of the 3 attempts that were not revoked", n)
		}
	})
}
