package meter

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func wantActivity(t *testing.T, m *Meter, after time.Duration, want Activity) {
	t.Helper()
	<-time.After(after)
	if got, _ := m.Sample(); got != want {
		t.Fatalf("activity %d, want %d", got, want)
	}
}

func TestActivityFollowsTheCalls(t *testing.T) {
	for _, begin := range []func(context.Context, int64) func(){Local, Remote} {
		synctest.Test(t, func(t *testing.T) {
			ctx, m := With(t.Context())
			end := begin(ctx, 5)
			wantActivity(t, m, waitsAfter/2, Computes)
			wantActivity(t, m, waitsAfter, Waits)
			wantActivity(t, m, hangsAfter, Hangs)
			end()
			wantActivity(t, m, hangsAfter, Computes)
			wantActivity(t, m, silentAfter, Hangs)
			end = Idling(ctx)
			if activity, read := m.Sample(); activity != Idle || read != 0 {
				t.Errorf("activity %d with %d bytes, want idle without any", activity, read)
			}
			end()
		})
	}
}

func TestPausedWorkStopsAtItsNextCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, m := With(t.Context())
		end := Remote(ctx, 1)
		m.SetPaused(true)
		passed := make(chan bool, 1)
		go func() {
			end()
			passed <- true
		}()
		wantActivity(t, m, time.Hour, Computes)
		if len(passed) > 0 {
			t.Fatal("the work continued while it was paused")
		}
		m.SetPaused(false)
		<-passed
	})
}

func TestPinnedWorkIsNeitherPausedNorAbandoned(t *testing.T) {
	ctx, m := With(t.Context())
	unpin, err := Pin(ctx)
	if err != nil {
		t.Fatal(err)
	}
	m.SetPaused(true)
	Local(ctx, 1)()
	m.SetPaused(false)
	if m.Abandon() {
		t.Error("pinned work was abandoned")
	}
	unpin()
	if !m.Abandon() {
		t.Error("work without a pin was not abandoned")
	}
	if _, err := Pin(ctx); err == nil {
		t.Error("abandoned work was pinned")
	}
}
