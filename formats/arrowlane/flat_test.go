package arrowlane_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/recordtest"
)

// readParts reads a flat field in parts of a size, and passes each to see with the number of its first row.
func readParts(t *testing.T, r *arrowlane.FlatReader, s *arrowlane.Schema, rec arrow.RecordBatch, field, size int,
	see func(v *vector.Vector, first int)) {
	t.Helper()
	r.Begin(s, rec, field)
	rows := int(rec.NumRows())
	for first := 0; first < rows; first += size {
		v, err := r.Next(size)
		if err == nil {
			err = v.Check()
		}
		if err != nil || v.Rows != min(size, rows-first) {
			t.Fatalf("%d rows from row %d of %d: %v", size, first, rows, err)
		}
		see(v, first)
	}
	if _, err := r.Next(size); !errors.Is(err, io.EOF) {
		t.Fatalf("%v after the last row, want io.EOF", err)
	}
}

func TestFlatColumnsAreReadAsTheyAreShredded(t *testing.T) {
	var r arrowlane.FlatReader // one for all types, as in a job
	for _, sample := range recordtest.Samples() {
		t.Run(sample.Name, func(t *testing.T) {
			rec := sample.Batch(t, recordtest.Allocator(t))
			s, shredded := shred(t, rec)
			for leaf, want := range shredded {
				if !s.IsFlat(s.Field(leaf)) {
					continue
				}
				for _, size := range []int{1, 3, 1000} {
					readParts(t, &r, s, rec, s.Field(leaf), size, func(v *vector.Vector, first int) {
						for i := range v.Rows {
							got, present := v.Value(i)
							if value, ok := want.Value(first + i); ok != present || !bytes.Equal(got, value) {
								t.Errorf("leaf %d, row %d: %x, want %x", leaf, first+i, got, value)
							}
						}
					})
				}
			}
		})
	}
}

// textBatch returns a batch with one column of a type, and its values. A seventh of them are nil, if nulls is set. The
// array begins within its buffers.
func textBatch(dt arrow.DataType, rows int, nulls bool, text func(i int) string) (arrow.RecordBatch, [][]byte) {
	const skipped = 8
	b := array.NewBuilder(memory.DefaultAllocator, dt)
	values := make([][]byte, skipped+rows)
	for i := range values {
		if nulls && i%7 == 3 {
			b.AppendNull()
			continue
		}
		values[i] = []byte(text(max(i-skipped, 0)))
		b.(interface{ AppendString(string) }).AppendString(string(values[i]))
	}
	sc := arrow.NewSchema([]arrow.Field{{Name: "text", Type: dt, Nullable: nulls}}, nil)
	column := array.NewSlice(b.NewArray(), skipped, int64(len(values)))
	return array.NewRecordBatch(sc, []arrow.Array{column}, int64(rows)), values[skipped:]
}

func TestTextsThatRepeatBecomeCodes(t *testing.T) {
	const rows, part = 7200, 1203 // parts begin within bytes of the validity bitmap
	rng := rand.New(rand.NewPCG(1, 2))
	var r arrowlane.FlatReader
	for _, c := range []struct {
		name  string
		text  func(i int) string
		coded int // number of the first parts that have codes
	}{
		{"zeros of every length", func(int) string { return strings.Repeat("\x00", rng.IntN(40)) }, 6},
		{"the last byte differs", func(int) string { return fmt.Sprintf("%*d", 11+rng.IntN(8), rng.IntN(10)) }, 6},
		{"new texts in every part", func(i int) string { return fmt.Sprint("né", i/5) }, 6},
		{"ids", func(i int) string { return fmt.Sprint(i) }, 0},
		{"too many", func(i int) string { return fmt.Sprint(i * 4 / 5) }, 4},
		{"too long", func(i int) string { return fmt.Sprintf("%400d", i/4) }, 2},
	} {
		for _, dt := range []arrow.DataType{arrow.BinaryTypes.String, arrow.BinaryTypes.LargeBinary,
			arrow.BinaryTypes.StringView} {
			for _, nulls := range []bool{false, true} {
				rec, want := textBatch(dt, rows, nulls, c.text)
				s, _ := shred(t, rec)
				coded := 0
				sizes := map[uint64]int{} // of the dictionaries, by their ids
				readParts(t, &r, s, rec, 0, part, func(v *vector.Vector, first int) {
					if d := v.Values.Dict; d != nil {
						if n, seen := sizes[d.ID]; d.N != d.Values.Len() || (seen && n != d.N) {
							t.Fatalf("%s: dictionary %d has %d values, and had %d", c.name, d.ID, d.N, n)
						}
						sizes[d.ID] = d.N
						coded++
					}
					for i := range v.Rows {
						if value := want[first+i]; v.Present(i) != (value != nil) || !bytes.Equal(v.Values.At(i), value) {
							t.Fatalf("%s, %s, row %d: %q, want %q", c.name, dt, first+i, v.Values.At(i), value)
						}
					}
				})
				if !nulls && coded != c.coded {
					t.Errorf("%s, %s: %d parts have codes, want %d", c.name, dt, coded, c.coded)
				}
			}
		}
	}
}

func TestNumbersAreNotCopied(t *testing.T) {
	rec := recordtest.Batch(t, memory.DefaultAllocator, recordtest.Schema(t, "x double"), `[{"x": 1.5}, {"x": null}]`)
	s, _ := shred(t, rec)
	readParts(t, new(arrowlane.FlatReader), s, rec, 0, 1, func(v *vector.Vector, first int) {
		if &v.Values.Data[0] != &rec.Column(0).Data().Buffers()[1].Bytes()[8*first] {
			t.Errorf("row %d was copied", first)
		}
	})
}
