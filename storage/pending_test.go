package storage_test

import (
	"context"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
	"github.com/sluice-engine/sluice/storage/pending"
)

// spyStore calls a function during each request for the metadata of an object.
type spyStore struct {
	*memstore.Store
	look func()
}

func (s spyStore) Head(ctx context.Context, key string) (storage.Info, error) {
	s.look()
	return s.Store.Head(ctx, key)
}

func TestRequestsArePendingCalls(t *testing.T) {
	var calls pending.Calls
	var got string
	b, err := storage.New(storage.S3, "lake", spyStore{&memstore.Store{}, func() { got = calls.Tick().Call }},
		storage.Default(), nil)
	if err != nil {
		t.Fatal(err)
	}
	_, err = b.Stat(pending.With(t.Context(), &calls), "key")
	if err == nil || !strings.HasSuffix(got, b.URL("key")) || calls.Tick().Call != "" {
		t.Errorf("got the call %q: %v, want one for the missing object that has ended", got, err)
	}
}
