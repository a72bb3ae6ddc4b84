package client

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"
)

func TestRowsAreUpsertedAndDeleted(t *testing.T) {
	dir, o := t.TempDir(), options(t)
	out, keys := filepath.Join(dir, "mart"), filepath.Join(dir, "keys.csv")
	spec := JobSpec{Out: out, PartitionBy: []string{"kind"}}
	writeBatch(t, spec, 0, o)
	spec.Mode, spec.UniqueBy = ModeUpsert, []string{"id"}
	if c := writeBatch(t, spec, 20, o).Changes; c == nil || c.Inserted != 20 || c.Replaced != 10 {
		t.Fatalf("the upsert has the changes %+v, want 20 inserted and 10 replaced rows", c)
	}
	r, err := Delete(t.Context(), out, "id < 5", o)
	if err != nil || r.Changes.Removed != 5 || r.Changes.Evidence == nil {
		t.Fatalf("Delete: got %+v, %v, want 5 removed rows and the evidence", r, err)
	}
	if err := os.WriteFile(keys, []byte("id\n3\n7\n49\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	r, err = DeleteMatching(t.Context(), out, keys, o)
	if err != nil || r.Changes.Removed != 2 {
		t.Fatalf("DeleteMatching: got %+v, %v, want 2 removed rows", r, err)
	}
	if v, err := Verify(t.Context(), out, out, o); err != nil || v.A.Hash.Rows != 43 {
		t.Errorf("got %+v, %v, want 43 rows", v, err)
	}
	leftNothing(t, o)
}

func TestADeleteWithoutAConditionIsRefused(t *testing.T) {
	_, err := Delete(t.Context(), t.TempDir(), "", options(t))
	if refusal := new(SpecError); !errors.As(err, &refusal) || refusal.Field != "where" {
		t.Errorf("got %v, want a refusal of where", err)
	}
}

// The later row of a key wins, so the batches must be in one file, in their order.
func TestAWriterWithAKeyKeepsTheOrderOfBatches(t *testing.T) {
	spec := JobSpec{Out: filepath.Join(t.TempDir(), "mart"), PartitionBy: []string{"kind"}, UniqueBy: []string{"id"}}
	w, err := NewWriter(schema, spec, options(t))
	if err != nil {
		t.Fatal(err)
	}
	b := batch(memory.DefaultAllocator, 0, 3)
	defer b.Release()
	err = errors.Join(w.Write(t.Context(), b), w.Write(t.Context(), b))
	files, listErr := os.ReadDir(w.spool.Path)
	if err := errors.Join(err, listErr, w.Abort()); err != nil || len(files) != 1 {
		t.Errorf("got the files %v, %v, want one", files, err)
	}
}
