package storage_test

import (
	"errors"
	"net"
	"sync/atomic"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
)

func TestEarlierAnswersShowWhetherAStoreIsAway(t *testing.T) {
	var fault error
	store := &memstore.Store{Faults: func(memstore.Request) memstore.Fault { return memstore.Fault{Before: fault} }}
	cfg := storage.Default()
	cfg.MaxTries = 1
	var ofStore atomic.Bool
	var buckets [2]*storage.Bucket
	for i := range buckets {
		var err error
		if buckets[i], err = storage.New(storage.S3, "lake", store, cfg, nil); err != nil {
			t.Fatal(err)
		}
		buckets[i].ShareAnswers(&ofStore)
	}
	refused := errors.New("connection refused")
	unknown := &storage.Error{Kind: storage.Invalid, Err: &net.DNSError{IsNotFound: true}}
	for i, c := range []struct {
		bucket int
		fault  error
		want   model.Unreached
		never  bool
	}{
		{0, refused, model.UnreachedOutage, true},
		{0, unknown, model.UnreachedRefused, true},
		{0, nil, model.UnreachedRefused, false}, // the answer is that the object is missing
		{0, refused, model.UnreachedOutage, false},
		{0, unknown, model.UnreachedOutage, false},
		{1, refused, model.UnreachedOutage, false},
		{1, unknown, model.UnreachedRefused, false}, // its host can have the name of the bucket
	} {
		fault = c.fault
		_, _, err := buckets[c.bucket].Get(t.Context(), "missing")
		if got, never := model.UnreachedBy(err, nil), storage.NeverAnswered(err); got != c.want || never != c.never {
			t.Errorf("request %d: %v is %q, never answered: %v; want %q, %v", i, err, got, never, c.want, c.never)
		}
	}
}
