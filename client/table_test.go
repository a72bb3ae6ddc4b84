package client

import (
	"path/filepath"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
)

func TestTablesAreWrittenCompactedAndRead(t *testing.T) {
	catalog, dir := icebergtest.NewCatalog(t).URI, filepath.Join(t.TempDir(), "delta")
	o := options(t)
	for name, c := range map[string]struct {
		output  JobSpec
		input   string
		compact func() (*Receipt, error)
	}{
		"iceberg": {JobSpec{Catalog: catalog, OutTable: "db.events"}, "table:db.events",
			func() (*Receipt, error) { return CompactTable(t.Context(), catalog, "db.events", o) }},
		"delta": {JobSpec{Out: dir, Format: FormatDelta}, dir,
			func() (*Receipt, error) { return Compact(t.Context(), dir, 0, o) }},
	} {
		t.Run(name, func(t *testing.T) {
			catalog := c.output.Catalog
			c.output.Mode, c.output.PartitionBy = ModeAppend, []string{"kind"}
			first := writeBatch(t, c.output, 0, o).Table.After
			writeBatch(t, c.output, 30, o)
			r, err := c.compact()
			if err != nil || r.FilesIn != 6 || r.FilesOut != 3 {
				t.Fatalf("compaction: %+v, %v; want 3 files of 6", r, err)
			}
			for asOf, want := range map[string]bool{r.Table.Before: true, first: false} {
				v, err := VerifyTables(t.Context(), c.input, c.input, TableOptions{Catalog: catalog, AsOf: asOf}, o)
				if err != nil || v.Equal != want {
					t.Errorf("comparison with %s: %+v, %v; want Equal %v", asOf, v, err, want)
				}
			}
			out := filepath.Join(t.TempDir(), "out")
			r, err = Run(t.Context(), JobSpec{Input: []string{c.input}, Catalog: catalog, AsOf: first, Out: out, N: 1}, o)
			if err != nil || r.RowsOut != 30 {
				t.Errorf("job on %s: %+v, %v; want 30 rows", first, r, err)
			}
		})
	}
	leftNothing(t, o)
}

func TestKeepRunsOneRound(t *testing.T) {
	catalog, dir := icebergtest.NewCatalog(t).URI, filepath.Join(t.TempDir(), "plain")
	o := options(t)
	for _, output := range []JobSpec{{Catalog: catalog, OutTable: "db.events"}, {Out: dir}} {
		output.Mode, output.PartitionBy = ModeAppend, []string{"kind"}
		writeBatch(t, output, 0, o)
		writeBatch(t, output, 30, o)
	}
	k := KeepOptions{Targets: []string{"table:db.*", dir}, Job: JobSpec{Catalog: catalog, CompactAfter: "1ns"}}
	for _, saved := range []int64{6, 0} {
		r, err := Keep(t.Context(), k, o)
		if err != nil || len(r.Tables) != 2 || r.Work.FilesSaved != saved {
			t.Fatalf("round: %+v, %v; want two tables, and %d files saved", r, err, saved)
		}
	}
	leftNothing(t, o)
}

// writeBatch publishes 30 rows with a Writer.
func writeBatch(t *testing.T, spec JobSpec, from int, o Options) *Receipt {
	t.Helper()
	w, err := NewWriter(schema, spec, o)
	if err != nil {
		t.Fatal(err)
	}
	b := batch(memory.DefaultAllocator, from, 30)
	defer b.Release()
	if err := w.Write(t.Context(), b); err != nil {
		t.Error(err)
	}
	r, err := w.Commit(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return r
}
