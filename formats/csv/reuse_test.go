package csv

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/recordtest"
	"github.com/sluice-engine/sluice/formats/text/textcolumn"
	"github.com/sluice-engine/sluice/model"
)

// poisonBlocks replaces the first block of the pool by one that is full of wrong values.
func poisonBlocks() {
	k := newBlock()
	k.List = slices.Repeat([]textcolumn.Field{textcolumn.Plain(1, 1<<20)}, 1<<16)
	k.Room = slices.Repeat([]byte{0xff}, 1<<16)
	for _, m := range []*textcolumn.Marks{&k.Marks, &k.separators.Ends, &k.separators.Quotes} {
		*m = slices.Repeat(textcolumn.Marks{1<<64 - 1}, 1<<12)
	}
	k.UTF8, k.oneLine = true, true
	k.Size = 1 << 20
	k.release()
}

func TestAUsedBlockReadsLikeANewOne(t *testing.T) {
	sc, err := arrowlane.ToParquet(recordtest.Schema(t,
		"i bigint, f double, t timestamp, s string, d date, n decimal(5,2), x string"))
	if err != nil {
		t.Fatal(err)
	}
	lane, err := arrowlane.New(sc)
	if err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(12) {
		o := Options{OnBad: model.BadRecordNull}
		src := recordtest.Source("x.csv", []byte(columnsText(rand.New(rand.NewPCG(seed, 0)), o, 1500)))
		want, wantErr := readVectors(t, src, src.Whole(), lane, o, false)
		poisonBlocks()
		if got, err := readVectors(t, src, src.Whole(), lane, o, true); got != want || (err == nil) != (wantErr == nil) {
			t.Errorf("seed %d: the values differ; errors: %v, want %v", seed, err, wantErr)
		}
	}
}

func TestABlockIsValidatedOnce(t *testing.T) {
	sc, err := arrowlane.ToParquet(recordtest.Schema(t, "a string, b string"))
	if err != nil {
		t.Fatal(err)
	}
	lane, err := arrowlane.New(sc)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, last string
		unread     []bool
		want       bool
	}{
		{"valid", "x,y\n", nil, true},
		{"damaged", "x\xc3,\xa9\n", nil, false},
		{"mostly unread", "x,y\n", []bool{false, true}, false},
	} {
		src := recordtest.Source("x.csv", []byte("a,b\n"+strings.Repeat("é,a long text\n", 100)+c.last))
		rd, err := Open(t.Context(), src, src.Whole(), lane.Arrow, Options{Unread: c.unread}, memory.DefaultAllocator)
		if err != nil {
			t.Fatal(err)
		}
		to := record.Columns{Leaves: []*vector.Vector{vector.New(sc.Column(0)), vector.New(sc.Column(1))}}
		rd.prepare(to)
		text, owned := rd.Block()
		rd.direct.cut(&rd.set.dialect, text, owned, 1000, 2, 1000, 0)
		rows := rd.convert(to)
		if rd.direct.IsUTF8() != c.want || (rows == 100) != (c.name == "damaged") {
			t.Errorf("%s: %d rows, valid as a whole: %v", c.name, rows, rd.direct.IsUTF8())
		}
		if err := rd.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
