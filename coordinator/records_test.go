package coordinator

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-engine/sluice/model"
)

// fakeHistory stores records in memory.
type fakeHistory struct {
	mu      sync.Mutex
	records []model.JobStatus
	err     error // of each call
	hangs   bool
}

func (h *fakeHistory) answer(ctx context.Context, f func()) error {
	h.mu.Lock()
	err, hangs := h.err, h.hangs
	if err == nil && !hangs {
		f()
	}
	h.mu.Unlock()
	if hangs {
		<-ctx.Done()
		return ctx.Err()
	}
	return err
}

func (h *fakeHistory) Add(ctx context.Context, jobs []model.JobStatus) error {
	return h.answer(ctx, func() { h.records = append(h.records, jobs...) })
}

func (h *fakeHistory) Lacks(ctx context.Context, jobs []model.JobStatus) (lacks []model.JobStatus, err error) {
	err = h.answer(ctx, func() {
		for _, j := range jobs {
			if !slices.ContainsFunc(h.records, func(r model.JobStatus) bool { return r.Job == j.Job }) {
				lacks = append(lacks, j)
			}
		}
	})
	return lacks, err
}

func (*fakeHistory) Tidy(context.Context) error { return nil }

func (h *fakeHistory) set(err error, hangs bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.err, h.hangs = err, hangs
}

func (h *fakeHistory) all() []model.JobStatus {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.records)
}

var quiet = slog.New(slog.DiscardHandler)

func TestAJobHasItsRecordWhenClientsSeeItsEnd(t *testing.T) {
	h := &fakeHistory{}
	ended := make(chan model.JobStatus, 2)
	r := startWith(t, filepath.Join(t.TempDir(), "j"), &fakeWork{},
		Config{Logger: quiet, History: h, Ended: func(st model.JobStatus) { ended <- st }})
	r.executor("a", 0, nil, 100)
	st := r.await(r.submit())
	if got := h.all(); len(got) != 1 || got[0].State != model.JobSucceeded || len(got[0].Slowest) == 0 {
		t.Errorf("records: %+v", got)
	}
	if len(st.Receipt.Notes) > 0 || len(ended) != 1 {
		t.Errorf("notes %q, %d ends", st.Receipt.Notes, len(ended))
	}
}

func TestTheNextLeaderWritesMissingRecordsOnce(t *testing.T) {
	path := filepath.Join(t.TempDir(), "j")
	h := &fakeHistory{err: errors.New("the disk is full")}
	c := Config{Logger: quiet, History: h}
	r := startWith(t, path, &fakeWork{}, c)
	r.executor("a", 0, nil, 100)
	st := r.await(r.submit())
	if n := st.Receipt.Notes; st.State != model.JobSucceeded || len(n) != 1 || !strings.Contains(n[0], "disk is full") {
		t.Errorf("%s with the notes %q", st.State, n)
	}
	for range 2 {
		if err := r.stop(); !errors.Is(err, context.Canceled) {
			t.Fatalf("got %v, want context.Canceled", err)
		}
		h.set(nil, false)
		r = startWith(t, path, &fakeWork{}, c)
		again := r.await(st.Job)
		if got := h.all(); len(got) != 1 || len(got[0].Slowest) == 0 || len(again.Receipt.Notes) > 0 {
			t.Errorf("records %+v, notes %q", got, again.Receipt.Notes)
		}
	}
}

func TestAHistoryThatHangsIsANoteUntilItAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := &fakeHistory{hangs: true}
		r := newRecorder(h, quiet, func(model.JobID) {})
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() { r.run(ctx) })
		job := model.JobStatus{Job: "j", State: model.JobSucceeded, Receipt: &model.Receipt{}}
		after := func(d time.Duration, wantHeld bool, wantNotes int) {
			t.Helper()
			<-time.After(d)
			synctest.Wait()
			st := job
			if held := r.holds(&st); held != wantHeld || len(st.Receipt.Notes) != wantNotes {
				t.Errorf("held: %v, notes %q", held, st.Receipt.Notes)
			}
		}
		r.ended(job)
		after(recordWait-time.Second, true, 0)
		after(time.Second, false, 1)
		h.set(nil, false)
		after(recordTimeout, false, 0)
		if len(h.all()) != 1 {
			t.Errorf("records: %+v", h.all())
		}

		h.set(nil, true)
		r.ended(job)
		stop()
		began := time.Now()
		running.Wait()
		if time.Since(began) != lastTimeout {
			t.Errorf("it stopped after %v", time.Since(began))
		}
	})
}
