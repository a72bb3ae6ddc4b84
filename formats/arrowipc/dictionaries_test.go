package arrowipc

import (
	"bytes"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/sluice-engine/sluice/formats/recordtest"
)

// TestSeveralDictionaries writes a file whose columns have dictionaries of their own, one of them ordered, in two
// batches.
func TestSeveralDictionaries(t *testing.T) {
	mem := recordtest.Allocator(t)
	words := &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int8, ValueType: arrow.BinaryTypes.String,
		Ordered: true}
	numbers := &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int16, ValueType: arrow.PrimitiveTypes.Int64}
	sc := arrow.NewSchema([]arrow.Field{{Name: "w", Type: words, Nullable: true},
		{Name: "n", Type: numbers, Nullable: true}}, nil)
	rec := recordtest.Batch(t, mem, sc, `[{"w": "small", "n": 10}, {"w": "large", "n": 20}, {"w": null, "n": 10}]`)
	var b bytes.Buffer
	w, err := NewWriter(&b, sc, WriterOptions{KeepDictionaries: true, BatchRows: 2}, mem)
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Write(rec); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Close(); err != nil {
		t.Fatal(err)
	}
	src := recordtest.Source("x.arrow", b.Bytes())
	seen := map[string]int{}
	err = Dictionaries(t.Context(), src, Options{},
		func(name string, nth int, values arrow.Array) { seen[name] += values.Len() + 10*nth })
	if err != nil || seen["w"] != 2 || seen["n"] != 2 {
		t.Errorf("dictionaries %v, %v", seen, err)
	}
	r, err := Open(t.Context(), src, src.Whole(), nil, Options{}, mem)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if !r.Schema().Equal(sc) {
		t.Errorf("got %s, want %s", r.Schema(), sc)
	}
	rows := 0
	for r.Next() {
		if _, ok := r.RecordBatch().Column(0).(*array.Dictionary); !ok {
			t.Errorf("got %s, want a dictionary in the first column", r.RecordBatch())
		}
		rows += int(r.RecordBatch().NumRows())
	}
	if rows != 3 || r.Err() != nil {
		t.Errorf("%d rows, %v", rows, r.Err())
	}
}
