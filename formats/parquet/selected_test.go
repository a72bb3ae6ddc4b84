package parquet

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/compress"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/testpart"
)

// drawRows returns some of n rows, with stretches in which none, few, many or all are wanted.
func drawRows(rnd *rand.Rand, n int) (rows []uint32) {
	for row := 0; row < n; {
		chance := []float64{0, 0, 0.005, 0.05, 0.5, 1}[rnd.IntN(6)]
		for end := min(row+1+rnd.IntN(n/2+1), n); row < end; row++ {
			if rnd.Float64() < chance {
				rows = append(rows, uint32(row))
			}
		}
	}
	return rows
}

// checkSelected compares some rows of an open chunk with those of all rows. The reader pauses at random.
func checkSelected(rnd *rand.Rand, r *LeafReader, all *vector.Vector, rows []uint32) error {
	var got, one vector.Vector
	for most := len(rows)>>rnd.IntN(4) + 1; len(rows) > 0; {
		n := min(1+rnd.IntN(most), len(rows))
		if err := r.Select(&got, rows[:n], n == len(rows)); err != nil {
			return err
		}
		if err := got.Check(); err != nil || got.Rows != n {
			return fmt.Errorf("%d rows, want %d: %w", got.Rows, n, err)
		}
		for i, row := range rows[:n] {
			got.Slice(&one, i, i+1)
			if err := sameRows(all, &one, int(row)); err != nil {
				return err
			}
		}
		rows = rows[n:]
		[]func(){r.ReleaseAll, r.ReleaseBuffers, func() {}}[rnd.IntN(3)]()
	}
	return nil
}

// checkSelections compares drawn rows of each leaf with the result of reading all rows.
func checkSelections(t *testing.T, seed uint64, file []byte) {
	t.Helper()
	f, err := openBytes(file)
	if err != nil {
		t.Fatal(err)
	}
	rnd := rand.New(rand.NewPCG(seed, 1))
	var whole, r LeafReader
	for leaf := range f.Schema().NumColumns() {
		if err := whole.Open(f, 0, leaf); err != nil {
			t.Fatal(err)
		}
		all, err := whole.Next(1 << 30)
		for i := 0; i < 3 && err == nil; i++ {
			if err = r.Open(f, 0, leaf); err == nil {
				err = checkSelected(rnd, &r, all, drawRows(rnd, all.Rows))
			}
		}
		if err != nil {
			t.Fatalf("seed %d, %s: %v", seed, f.Schema().Column(leaf).Path(), err)
		}
	}
}

func TestSelectedRowsEqualThoseOfAllRows(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	codecs := []compress.Compression{compress.Codecs.Uncompressed, compress.Codecs.Snappy, compress.Codecs.Zstd}
	for seed := range uint64(36) {
		checkSelections(t, seed, makeFile(t, seed, []int{900}, codecs[seed%3], seed%2 == 0, 64<<(seed%7), seed%4 < 2).bytes)
	}
}

// oneLeaf returns a file with one leaf of everyType, and its rows.
func oneLeaf(t *testing.T, name string, rows, distinct int, options ...arrowparquet.WriterProperty) (
	[]byte, *vector.Vector) {
	root := everyType(t).Root()
	sc := schema.NewSchema(schema.MustGroup(schema.NewGroupNode("schema", arrowparquet.Repetitions.Required,
		schema.FieldList{root.Field(root.FieldIndexByName(name))}, -1)))
	v := makeLeaf(rand.New(rand.NewPCG(1, 2)), sc.Column(0), rows, distinct)
	return writeFile(t, sc, arrowparquet.NewWriterProperties(options...), [][]*vector.Vector{{v}}), v
}

func TestSelectionsFromUnusualPages(t *testing.T) {
	onePage, plain := arrowparquet.WithDataPageSize(1<<30), arrowparquet.WithDictionaryDefault(false)
	long, _ := oneLeaf(t, "i32_o", 270_000, 5, onePage)
	checkSelections(t, 1, long)
	large, _ := oneLeaf(t, "lists", 230_000, 5, onePage, plain)
	checkSelections(t, 2, large)
	for seed, name := range []string{"i64_o", "s_o", "list"} { // codes, and then values
		mixed, _ := oneLeaf(t, name, 3000, 3000, arrowparquet.WithDictionaryPageSizeLimit(3000),
			arrowparquet.WithDataPageSize(100), arrowparquet.WithBatchSize(50))
		checkSelections(t, uint64(seed), mixed)
	}
}

// TestPagesWithoutAWantedRowAreNotDecoded damages the values of a page in the middle.
func TestPagesWithoutAWantedRowAreNotDecoded(t *testing.T) {
	for _, name := range []string{"s_o", "list"} {
		file, all := oneLeaf(t, name, 3000, 100, arrowparquet.WithDictionaryDefault(false),
			arrowparquet.WithDataPageSize(1000), arrowparquet.WithBatchSize(50))
		half := file[len(file)/2:]
		half[bytes.Index(half, []byte("\x03\x00\x00\x00ddd"))+3] = 0x7f
		f, err := openBytes(file)
		if err != nil {
			t.Fatal(err)
		}
		if readAll(f, func() int { return 3000 }, func(int, int, *vector.Vector) {}) == nil {
			t.Fatalf("%s: the page is not damaged", name)
		}
		r, err := f.ReadLeaf(0, 0)
		if err == nil {
			err = checkSelected(rand.New(rand.NewPCG(1, 2)), r, all, []uint32{5, 2999})
		}
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
