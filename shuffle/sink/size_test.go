package sink

import (
	"testing"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
)

func TestAFileEndsBeforeALargePieceThatFollowsSmallOnes(t *testing.T) {
	const small, letters = 1000, 100
	c, o := testConfig(t), block.Options{Codec: page.Snappy}
	c.Conf.TargetFileBytes = 10 * piece(t, c.Schema, o, 0, small, letters).Size()
	w, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	first := 0
	for _, rows := range []int{3 * small, 3 * small, small, small, small, 5 * small} {
		p := Piece{Piece: piece(t, c.Schema, o, first, rows, letters), Left: int64(14*small - first)}
		if err := w.Append(model.PartitionKey{Path: "k=a"}, p); err != nil {
			t.Fatal(err)
		}
		first += rows
	}
	out, err := w.Close()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range staged(t, out) {
		if f.Bytes > c.Conf.TargetFileBytes*5/4 {
			t.Errorf("a file has %d bytes, for a target of %d", f.Bytes, c.Conf.TargetFileBytes)
		}
	}
}

// One such piece is too little for a file, and two are too much.
func TestPiecesOfTwoThirdsOfAFileAreDivided(t *testing.T) {
	const rows, letters, pieces = 4000, 100, 6
	c, o := testConfig(t), block.Options{Codec: page.Snappy}
	target := piece(t, c.Schema, o, 0, rows, letters).Size() * 3 / 2
	c.Conf.TargetFileBytes = target
	w, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	for i := range pieces {
		p := Piece{Piece: piece(t, c.Schema, o, i*rows, rows, letters), Left: int64((pieces - i) * rows)}
		if err := w.Append(model.PartitionKey{Path: "k=a"}, p); err != nil {
			t.Fatal(err)
		}
	}
	out, err := w.Close()
	if err != nil || out.Rows != pieces*rows {
		t.Fatalf("%d rows were written: %v", out.Rows, err)
	}
	for _, f := range staged(t, out) {
		if f.Bytes < target*3/4 || f.Bytes > target*5/4 {
			t.Errorf("a file has %d bytes, for a target of %d", f.Bytes, target)
		}
	}
}
