package storage_test

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
)

func TestRightsForAFolderSufficeToFindItsFiles(t *testing.T) {
	store := &memstore.Store{}
	fill(t, store, []string{"mart/a.parquet", "other.parquet"}, func(key string) []byte { return []byte(key) })
	store.Faults = func(r memstore.Request) (f memstore.Fault) {
		if !strings.HasPrefix(r.Key, "mart/") {
			f.Before = &storage.Error{Kind: storage.Denied, Status: 403, Code: "AccessDenied"}
		}
		return f
	}
	b := bucket(t, store, nil)
	if found, err := b.FindSome(t.Context(), "mart", nil); err != nil || len(found.Files) != 1 {
		t.Errorf("got %v and %v, want the file of the folder", found.Files, err)
	}
	if _, err := b.FindSome(t.Context(), "other.parquet", nil); !storage.IsKind(err, storage.Denied) {
		t.Errorf("got %v for a forbidden object, want the refusal", err)
	}
}
