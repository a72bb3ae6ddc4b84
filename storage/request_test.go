package storage_test

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
)

// TestHowOftenAndHowLong holds the table of the package's documentation.
func TestHowOftenAndHowLong(t *testing.T) {
	for _, c := range []struct {
		name    string
		answer  error
		tries   int64
		reason  model.Reason
		longest time.Duration
	}{
		// Pauses of at most 0.1 + 0.2 + 0.4 + 0.8 + 1.6 + 3.2 + 6.4 s, and the governor's beside them.
		{"503", slowDown(), 8, model.ReasonIO, 2 * 12700 * time.Millisecond},
		{"500", &storage.Error{Kind: storage.Unavailable, Status: 500}, 8, model.ReasonIO, 12700 * time.Millisecond},
		{"broken connection", io.ErrUnexpectedEOF, 8, model.ReasonIO, 12700 * time.Millisecond},
		{"409", &storage.Error{Kind: storage.Conflict, Status: 409}, 8, model.ReasonIO, 12700 * time.Millisecond},
		{"404", &storage.Error{Kind: storage.NotFound, Status: 404}, 1, model.ReasonInput, 0},
		{"403", &storage.Error{Kind: storage.Denied, Status: 403}, 1, model.ReasonUser, 0},
		{"no bucket", &storage.Error{Kind: storage.NoBucket, Status: 404}, 1, model.ReasonUser, 0},
		{"400", &storage.Error{Kind: storage.Invalid, Status: 400}, 1, model.ReasonUser, 0},
		{"507", &storage.Error{Kind: storage.Full, Status: 507}, 1, model.ReasonDiskFull, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			store := &memstore.Store{Faults: func(memstore.Request) memstore.Fault { return memstore.Fault{Before: c.answer} }}
			b := bucket(t, store, nil)
			start := time.Now()
			_, err := b.Stat(t.Context(), "in/file")
			took := time.Since(start)
			counts := b.Counts()
			if f := model.AsFailure(err, ""); err == nil || f.Reason != c.reason ||
				!strings.Contains(f.Message, "s3://lake/in/file: head") {
				t.Errorf("%s: got %v, want reason %q", c.name, err, c.reason)
			}
			if counts.Head != c.tries || counts.Retries != c.tries-1 {
				t.Errorf("%s: %+v, want %d tries", c.name, counts, c.tries)
			}
			tooFast := c.tries > 1 && took < c.longest/4
			if took > c.longest || tooFast {
				t.Errorf("%s: took %v, want up to %v", c.name, took, c.longest)
			}
		})
	}
}

func TestNoAnswerInTimeIsTriedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := &slow{Store: &memstore.Store{}, hangs: 2}
		fill(t, store.Store, []string{"in/file"}, func(string) []byte { return []byte("x") })
		b, err := storage.New(storage.S3, "lake", store, storage.Default(), nil)
		if err != nil {
			t.Fatal(err)
		}
		start := time.Now()
		if _, err := b.Stat(t.Context(), "in/file"); err != nil {
			t.Fatal(err)
		}
		counts := b.Counts()
		if took := time.Since(start); took < 2*b.Config().RequestTime || counts.Overloads != 2 || counts.Retries != 2 {
			t.Errorf("took %v, %+v", took, counts)
		}
		ctx, cancel := context.WithTimeoutCause(t.Context(), time.Second, errors.New("the job ended"))
		defer cancel()
		store.hangs = 1 << 30
		if _, err := b.Stat(ctx, "in/file"); err == nil || err.Error() != "the job ended" {
			t.Errorf("got %v, want the cause of the context", err)
		}
	})
}

// slow does not answer so many heads.
type slow struct {
	*memstore.Store
	hangs int
}

func (s *slow) Head(ctx context.Context, key string) (storage.Info, error) {
	if s.hangs > 0 {
		s.hangs--
		<-ctx.Done()
		return storage.Info{}, ctx.Err()
	}
	return s.Store.Head(ctx, key)
}

func TestPrefixesAreGovernedApart(t *testing.T) {
	store := &memstore.Store{Faults: func(r memstore.Request) memstore.Fault {
		if strings.HasPrefix(r.Key, "busy/") {
			return memstore.Fault{Before: slowDown()}
		}
		return memstore.Fault{}
	}}
	b := bucket(t, store, func(c *storage.Config) {
		c.FirstPause = 1
		c.MaxPause = 1
		c.MaxPrefixes = 4
		c.PrefixDepth = 1
	})
	fill(t, store, numbered("in%03d/file", 20), func(string) []byte { return nil })
	if _, err := b.Stat(t.Context(), "busy/file"); !storage.IsKind(err, storage.Throttled) {
		t.Fatal(err)
	}
	for _, key := range numbered("in%03d/file", 20) {
		if _, err := b.Stat(t.Context(), key); err != nil {
			t.Fatal(err)
		}
	}
	limits := b.Limits()
	if limits["busy/"].Cuts == 0 || limits["in000/"].Cuts != 0 || len(limits) > 5 {
		t.Errorf("%d limits: %+v", len(limits), limits)
	}
}

func TestCountsAddUp(t *testing.T) {
	a := storage.Counts{Get: 1, List: 2, Retries: 3, BytesRead: 4}
	b := a.Add(storage.Counts{Get: 10, AbortUpload: 5, Overloads: 1, BytesWritten: 7})
	want := storage.Counts{Get: 11, List: 2, AbortUpload: 5, Retries: 3, Overloads: 1, BytesRead: 4, BytesWritten: 7}
	if b != want || b.Requests() != 18 ||
		b.Since(a) != (storage.Counts{Get: 10, AbortUpload: 5, Overloads: 1, BytesWritten: 7}) {
		t.Errorf("%+v, %d requests, %+v", b, b.Requests(), b.Since(a))
	}
}

func TestConfigIsChecked(t *testing.T) {
	if err := storage.Default().Validate(); err != nil {
		t.Fatal(err)
	}
	for name, change := range map[string]func(*storage.Config){
		"MaxTries": func(c *storage.Config) { c.MaxTries = 0 }, "RangeBytes": func(c *storage.Config) { c.RangeBytes = 0 },
		"Max": func(c *storage.Config) { c.MaxInFlight = 0 }, "FirstPause": func(c *storage.Config) { c.FirstPause = 0 },
	} {
		cfg := storage.Default()
		change(&cfg)
		if err := cfg.Validate(); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: got %v, want an error that names the field", name, err)
		}
	}
}
