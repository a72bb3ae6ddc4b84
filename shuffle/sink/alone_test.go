package sink

import (
	"testing"

	"github.com/apache/arrow-go/v18/parquet/file"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
)

func TestAPieceWithItsPlannedRowsIsNotEncodedAgain(t *testing.T) {
	const rows = 20_000
	for _, want := range []struct {
		name    string
		letters int // of each text
		times   int64
		stated  bool
		groups  int
	}{
		{"half of the target", 1, 2, false, 2},
		{"a stated size", 1, 2, true, 1},
		{"a quarter of the target", 1, 4, false, 1},
		{"no dictionary", 20, 2, false, 1},
	} {
		c := testConfig(t)
		o := block.Options{Codec: page.Snappy}
		first := piece(t, c.Schema, o, 0, rows, want.letters)
		c.Conf.PieceRows, c.Conf.TargetFileBytes = rows, 1<<30
		c.Conf.RowGroupBytes = want.times * first.Size()
		if want.stated {
			c.Conf.Spec.RowGroupSize = model.Size(c.Conf.RowGroupBytes)
		}
		w, err := New(c)
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range []*block.Piece{first, piece(t, c.Schema, o, rows, rows, want.letters)} {
			if err := w.Append(model.PartitionKey{Path: "k=a"}, Piece{Piece: p}); err != nil {
				t.Fatal(err)
			}
		}
		out, err := w.Close()
		if err != nil {
			t.Fatal(err)
		}
		r, err := file.OpenParquetFile(staged(t, out)[0].Staged, false)
		if err != nil {
			t.Fatal(err)
		}
		if r.NumRowGroups() != want.groups || r.NumRows() != 2*rows {
			t.Errorf("%s: %d rows in %d row groups", want.name, r.NumRows(), r.NumRowGroups())
		}
		r.Close()
	}
}
