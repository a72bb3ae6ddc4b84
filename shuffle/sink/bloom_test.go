package sink

import (
	"encoding/binary"
	"testing"

	"github.com/apache/arrow-go/v18/parquet/file"
	"github.com/apache/arrow-go/v18/parquet/metadata"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
)

// TestAFilterOfNothing makes the filter of a column with only nulls.
func TestAFilterOfNothing(t *testing.T) {
	leaf := testSchema(t).Column(0)
	f := newFilterBuilder(model.LeafBloom{Rate: bloomMistakes, MaxBytes: maxBloomBytes}, leaf, 0).finish()
	if f.Size() == 0 {
		t.Error("it has no bytes")
	}
}

// TestAFilterOfMoreValuesThanAreCounted adds values before and after the size of the filter is decided.
func TestAFilterOfMoreValuesThanAreCounted(t *testing.T) {
	testpart.Only(t, "e2e")
	const values = maxCounted + 1000
	b := newFilterBuilder(model.LeafBloom{Rate: bloomMistakes, MaxBytes: 8 << 20}, testSchema(t).Column(0), values)
	value := func(i int) []byte { return binary.LittleEndian.AppendUint64(nil, uint64(i)) }
	for i := range values {
		b.addValue(value(i))
	}
	kept := len(b.hashes)
	f := b.finish().(metadata.BloomFilter)
	if f.Size() != 2<<20 || kept != 1000 {
		t.Errorf("got a filter of %d bytes and %d kept hashes, want 2 MiB and 1000", f.Size(), kept)
	}
	for i := range values {
		if !f.CheckHash(f.Hasher().Sum64(value(i))) {
			t.Fatalf("the filter lacks the value %d", i)
		}
	}
}

// TestBloomFiltersKnowTheirValues looks up values of a file and other values in its filters.
func TestBloomFiltersKnowTheirValues(t *testing.T) {
	c := testConfig(t)
	c.Conf.Spec.BloomFilter = []string{"n", "s"}
	c.Conf.RowGroupBytes = 64 << 10
	w, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	const pieces, rows = 6, 1000
	for i := range pieces {
		p := piece(t, c.Schema, block.Options{Codec: page.Snappy}, i*rows, rows, 30)
		if err := w.Append(model.PartitionKey{Path: "k=a"}, Piece{Piece: p}); err != nil {
			t.Fatal(err)
		}
	}
	out, err := w.Close()
	if err != nil {
		t.Fatal(err)
	}
	f, err := file.OpenParquetFile(staged(t, out)[0].Staged, false)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if f.NumRowGroups() < 2 {
		t.Fatalf("%d row groups", f.NumRowGroups())
	}
	first, wrong := 0, 0
	for g := range f.NumRowGroups() {
		filters, err := f.GetBloomFilterReader().RowGroup(g)
		if err != nil {
			t.Fatal(err)
		}
		if text, err := filters.GetColumnBloomFilter(1); err != nil || text == nil {
			t.Errorf("row group %d has no filter of its texts: %v", g, err)
		}
		numbers, err := filters.GetColumnBloomFilter(0)
		if err != nil || numbers == nil {
			t.Fatalf("row group %d has no filter of its numbers: %v", g, err)
		}
		last := first + int(f.MetaData().RowGroup(g).NumRows())
		for n := range pieces * rows {
			found := numbers.CheckHash(numbers.Hasher().Sum64(binary.LittleEndian.AppendUint64(nil, uint64(n))))
			switch inside := n >= first && n < last; {
			case inside && !found:
				t.Fatalf("row group %d has the value %d, but its filter reports that it does not", g, n)
			case !inside && found:
				wrong++
			}
		}
		first = last
	}
	if most := pieces * rows * f.NumRowGroups() / 20; wrong > most {
		t.Errorf("%d missing values are reported as present, more than %d", wrong, most)
	}
}
