// Package parquettest reads small Parquet files into column vectors for tests.
package parquettest

import (
	"encoding/binary"
	"math"
	"sync/atomic"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/file"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
)

// Read returns the schema of a file and, for each leaf, an indexed vector with all rows.
func Read(t testing.TB, path string) (*schema.Schema, []*vector.Vector) {
	t.Helper()
	r, err := file.OpenParquetFile(path, false)
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	}()
	sc := r.MetaData().Schema
	vecs := make([]*vector.Vector, sc.NumColumns())
	for i := range vecs {
		v := vector.New(sc.Column(i))
		for g := range r.NumRowGroups() {
			cr, err := r.RowGroup(g).Column(i)
			if err != nil {
				t.Fatal(err)
			}
			readChunk(t, cr, v)
		}
		if err := v.Check(); err != nil {
			t.Fatal(err)
		}
		v.Index()
		vecs[i] = v
	}
	return sc, vecs
}

// Vector returns an indexed vector of a flat leaf with one value per row; nil stands for null. Values have the form of
// vector.Values.
func Vector(t testing.TB, leaf *schema.Column, rows ...[]byte) *vector.Vector {
	t.Helper()
	v := vector.New(leaf)
	for _, b := range rows {
		def := 0
		if b != nil {
			def = int(leaf.MaxDefinitionLevel())
		}
		v.Append(0, def, b)
	}
	if err := v.Check(); err != nil {
		t.Fatal(err)
	}
	v.Index()
	return v
}

const batch = 1 << 12

func readChunk(t testing.TB, cr file.ColumnChunkReader, v *vector.Vector) {
	t.Helper()
	switch cr := cr.(type) {
	case *file.BooleanColumnChunkReader:
		readValues(t, cr, v, cr.ReadBatch, func(b bool) []byte {
			if b {
				return []byte{1}
			}
			return []byte{0}
		})
	case *file.Int32ColumnChunkReader:
		readValues(t, cr, v, cr.ReadBatch, func(x int32) []byte { return binary.LittleEndian.AppendUint32(nil, uint32(x)) })
	case *file.Int64ColumnChunkReader:
		readValues(t, cr, v, cr.ReadBatch, func(x int64) []byte { return binary.LittleEndian.AppendUint64(nil, uint64(x)) })
	case *file.Int96ColumnChunkReader:
		readValues(t, cr, v, cr.ReadBatch, func(x parquet.Int96) []byte { return x[:] })
	case *file.Float32ColumnChunkReader:
		readValues(t, cr, v, cr.ReadBatch,
			func(x float32) []byte { return binary.LittleEndian.AppendUint32(nil, math.Float32bits(x)) })
	case *file.Float64ColumnChunkReader:
		readValues(t, cr, v, cr.ReadBatch,
			func(x float64) []byte { return binary.LittleEndian.AppendUint64(nil, math.Float64bits(x)) })
	case *file.ByteArrayColumnChunkReader:
		readValues(t, cr, v, cr.ReadBatch, func(x parquet.ByteArray) []byte { return x })
	case *file.FixedLenByteArrayColumnChunkReader:
		readValues(t, cr, v, cr.ReadBatch, func(x parquet.FixedLenByteArray) []byte { return x })
	default:
		t.Fatalf("column %s: reader %T", v.Leaf.Path(), cr)
	}
}

func readValues[T any](t testing.TB, cr file.ColumnChunkReader, v *vector.Vector,
	read func(int64, []T, []int16, []int16) (int64, int, error), plain func(T) []byte,
) {
	t.Helper()
	var values [batch]T
	var def, rep [batch]int16
	for cr.HasNext() {
		levels, n, err := read(batch, values[:], def[:], rep[:])
		if err != nil {
			t.Fatal(err)
		}
		k := 0
		for i := range levels {
			r, d := 0, 0
			if v.Leaf.MaxRepetitionLevel() > 0 {
				r = int(rep[i])
			}
			if v.Leaf.MaxDefinitionLevel() > 0 {
				d = int(def[i])
			}
			if d < int(v.Leaf.MaxDefinitionLevel()) {
				v.Append(r, d, nil)
				continue
			}
			v.Append(r, d, plain(values[k]))
			k++
		}
		if k != n {
			t.Fatalf("column %s: %d values, but the levels have %d", v.Leaf.Path(), n, k)
		}
	}
	if err := cr.Err(); err != nil {
		t.Fatal(err)
	}
}

// Coded returns a dictionary-coded copy of a vector. The dictionary also has an unused entry.
func Coded(v *vector.Vector) *vector.Vector {
	dict := &vector.Dictionary{Values: vector.Values{Width: v.Values.Width}, ID: codedID.Add(1)}
	dict.Values.AppendNone()
	codes := map[string]uint32{}
	out := &vector.Vector{Leaf: v.Leaf, Rows: v.Rows, Def: v.Def, Rep: v.Rep}
	out.Values.Width, out.Values.Dict = v.Values.Width, dict
	for i := range v.NumLevels() {
		code := uint32(0)
		if v.Present(i) {
			b := string(v.Values.At(i))
			var known bool
			code, known = codes[b]
			if !known {
				code = uint32(dict.Values.Len())
				codes[b] = code
				dict.Values.Append([]byte(b))
			}
		}
		out.Values.Codes = append(out.Values.Codes, code)
	}
	dict.N = dict.Values.Len()
	out.Index()
	return out
}

// codedID numbers the dictionaries of Coded, outside the range that readers use.
var codedID atomic.Uint64

func init() { codedID.Store(1 << 40) }
