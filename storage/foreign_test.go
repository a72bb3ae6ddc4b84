package storage_test

import (
	"testing"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
)

func TestAnObjectIsRemovedAlthoughAProxyHasAnsweredItsHead(t *testing.T) {
	for _, content := range []string{"", "rows"} {
		store := &memstore.Store{}
		b := bucket(t, store, nil)
		old, err := b.PutAbsent(t.Context(), "old", []byte(content), nil)
		if err != nil {
			t.Fatal(err)
		}
		head := store.Requests()
		store.Faults = func(r memstore.Request) (f memstore.Fault) {
			if r.N == head {
				f = memstore.NoRoute()
			}
			return f
		}
		outcome, err := b.DeleteIf(t.Context(), old)
		if _, left := b.Stat(t.Context(), "old"); outcome != storage.Deleted || !storage.IsKind(left, storage.NotFound) {
			t.Errorf("the object with %q is %v (%v), and a later request gets %v", content, outcome, err, left)
		}
	}
}
