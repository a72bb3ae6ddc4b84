package order

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math"
	"math/big"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"
	"pgregory.net/rapid"

	"github.com/sluice-engine/sluice/columns/vector"
	_ "github.com/sluice-engine/sluice/internal/propertyseed"
)

// kind is a type with values whose order is known without sort keys.
type kind struct {
	name string
	node func(name string, r parquet.Repetition) schema.Node
	draw func(t *rapid.T) []byte
	less func(a, b []byte) int
}

func primitive(p parquet.Type, logical schema.LogicalType, length int) func(string, parquet.Repetition) schema.Node {
	return func(name string, r parquet.Repetition) schema.Node {
		if logical == nil {
			return schema.MustPrimitive(schema.NewPrimitiveNode(name, r, p, -1, int32(length)))
		}
		return schema.MustPrimitive(schema.NewPrimitiveNodeLogical(name, r, logical, p, length, -1))
	}
}

func le32(v uint32) []byte { return binary.LittleEndian.AppendUint32(nil, v) }
func le64(v uint64) []byte { return binary.LittleEndian.AppendUint64(nil, v) }

// compareFloat is Spark's order: zeros are equal, NaN is the greatest.
func compareFloat(a, b float64) int {
	switch {
	case a != a && b != b:
		return 0
	case a != a:
		return 1
	case b != b:
		return -1
	}
	return cmp.Compare(a, b)
}

func signed(b []byte) *big.Int {
	v := new(big.Int).SetBytes(b)
	if len(b) > 0 && b[0]&0x80 != 0 {
		v.Sub(v, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
	}
	return v
}

var kinds = []kind{
	{"bool", primitive(parquet.Types.Boolean, nil, 0),
		func(t *rapid.T) []byte { return []byte{byte(rapid.IntRange(0, 1).Draw(t, "bool"))} }, bytes.Compare},
	{"int32", primitive(parquet.Types.Int32, nil, 0),
		func(t *rapid.T) []byte { return le32(uint32(rapid.Int32().Draw(t, "int32"))) },
		func(a, b []byte) int {
			return cmp.Compare(int32(binary.LittleEndian.Uint32(a)), int32(binary.LittleEndian.Uint32(b)))
		}},
	{"uint32", primitive(parquet.Types.Int32, schema.NewIntLogicalType(32, false), 0),
		func(t *rapid.T) []byte { return le32(rapid.Uint32().Draw(t, "uint32")) },
		func(a, b []byte) int {
			return cmp.Compare(binary.LittleEndian.Uint32(a), binary.LittleEndian.Uint32(b))
		}},
	{"int8", primitive(parquet.Types.Int32, schema.NewIntLogicalType(8, true), 0),
		func(t *rapid.T) []byte { return le32(uint32(int32(rapid.Int8().Draw(t, "int8")))) },
		func(a, b []byte) int {
			return cmp.Compare(int32(binary.LittleEndian.Uint32(a)), int32(binary.LittleEndian.Uint32(b)))
		}},
	{"int64", primitive(parquet.Types.Int64, nil, 0),
		func(t *rapid.T) []byte { return le64(uint64(rapid.Int64().Draw(t, "int64"))) },
		func(a, b []byte) int {
			return cmp.Compare(int64(binary.LittleEndian.Uint64(a)), int64(binary.LittleEndian.Uint64(b)))
		}},
	{"uint64", primitive(parquet.Types.Int64, schema.NewIntLogicalType(64, false), 0),
		func(t *rapid.T) []byte { return le64(rapid.Uint64().Draw(t, "uint64")) },
		func(a, b []byte) int {
			return cmp.Compare(binary.LittleEndian.Uint64(a), binary.LittleEndian.Uint64(b))
		}},
	{"double", primitive(parquet.Types.Double, nil, 0),
		func(t *rapid.T) []byte { return le64(math.Float64bits(drawFloat(t))) },
		func(a, b []byte) int {
			return compareFloat(math.Float64frombits(binary.LittleEndian.Uint64(a)),
				math.Float64frombits(binary.LittleEndian.Uint64(b)))
		}},
	{"float", primitive(parquet.Types.Float, nil, 0),
		func(t *rapid.T) []byte { return le32(math.Float32bits(float32(drawFloat(t)))) },
		func(a, b []byte) int {
			return compareFloat(float64(math.Float32frombits(binary.LittleEndian.Uint32(a))),
				float64(math.Float32frombits(binary.LittleEndian.Uint32(b))))
		}},
	{"int96", primitive(parquet.Types.Int96, nil, 0),
		func(t *rapid.T) []byte {
			nanos := rapid.Uint64Range(0, 86_399_999_999_999).Draw(t, "nanos")
			return append(le64(nanos), le32(uint32(rapid.Int32Range(-5, 5_000_000).Draw(t, "day")))...)
		},
		func(a, b []byte) int {
			return cmp.Or(cmp.Compare(int32(binary.LittleEndian.Uint32(a[8:])), int32(binary.LittleEndian.Uint32(b[8:]))),
				cmp.Compare(binary.LittleEndian.Uint64(a), binary.LittleEndian.Uint64(b)))
		}},
	{"decimal(9)", primitive(parquet.Types.FixedLenByteArray, schema.NewDecimalLogicalType(9, 2), 5), drawSigned(5, 5),
		func(a, b []byte) int { return signed(a).Cmp(signed(b)) }},
	{"decimal(38)", primitive(parquet.Types.FixedLenByteArray, schema.NewDecimalLogicalType(38, 2), 16),
		drawSigned(16, 16),
		func(a, b []byte) int { return signed(a).Cmp(signed(b)) }},
	{"decimal(30) of any length", primitive(parquet.Types.ByteArray, schema.NewDecimalLogicalType(30, 2), 0),
		drawSigned(1, 13),
		func(a, b []byte) int { return signed(a).Cmp(signed(b)) }},
	{"text", primitive(parquet.Types.ByteArray, schema.StringLogicalType{}, 0), drawText, bytes.Compare},
	{"fixed", primitive(parquet.Types.FixedLenByteArray, nil, 3),
		func(t *rapid.T) []byte { return rapid.SliceOfN(rapid.Byte(), 3, 3).Draw(t, "fixed") }, bytes.Compare},
}

func drawFloat(t *rapid.T) float64 {
	return rapid.OneOf(rapid.Float64(), rapid.SampledFrom([]float64{
		0, math.Copysign(0, -1), math.NaN(), math.Float64frombits(0xfff8000000000001), math.Inf(1), math.Inf(-1), 1, -1,
	})).Draw(t, "float")
}

func drawSigned(shortest, longest int) func(t *rapid.T) []byte {
	return func(t *rapid.T) []byte {
		b := rapid.SliceOfN(rapid.Byte(), shortest, longest).Draw(t, "decimal")
		if rapid.Bool().Draw(t, "small") { // many leading sign bytes
			for i := range b[:len(b)-1] {
				b[i] = byte(int8(b[len(b)-1]) >> 7)
			}
		}
		return b
	}
}

// drawText prefers zeros, which could be mistaken for the end of a text, and common prefixes.
func drawText(t *rapid.T) []byte {
	return rapid.SliceOfN(rapid.SampledFrom([]byte{0, 0, 1, 'a', 0xff}), 0, 12).Draw(t, "text")
}

// table is columns with the vectors of some rows.
type table struct {
	kinds []kind
	vecs  []*vector.Vector
	keyer *Keyer
	rows  int
}

func drawTable(t *rapid.T, rows int) *table {
	tb := &table{rows: rows}
	var fields schema.FieldList
	var names []string
	for i := range rapid.IntRange(1, 3).Draw(t, "columns") {
		k := rapid.SampledFrom(kinds).Draw(t, "kind")
		r := parquet.Repetitions.Required
		if rapid.Bool().Draw(t, "optional") {
			r = parquet.Repetitions.Optional
		}
		names = append(names, string(rune('a'+i)))
		fields = append(fields, k.node(names[i], r))
		tb.kinds = append(tb.kinds, k)
	}
	sc := schema.NewSchema(schema.MustGroup(schema.NewGroupNode("schema", parquet.Repetitions.Required, fields, -1)))
	var err error
	if tb.keyer, err = NewKeyer(sc, names); err != nil {
		t.Fatal(err)
	}
	for i := range names {
		v := vector.New(sc.Column(i))
		for range rows {
			if d := int(sc.Column(i).MaxDefinitionLevel()); d > 0 && rapid.IntRange(0, 4).Draw(t, "null") == 0 {
				v.Append(0, 0, nil)
			} else {
				v.Append(0, d, tb.kinds[i].draw(t))
			}
		}
		tb.vecs = append(tb.vecs, v)
	}
	return tb
}

// compare compares rows by their values.
func (tb *table) compare(a, b int) int {
	for i, v := range tb.vecs {
		x, okX := v.Value(a)
		y, okY := v.Value(b)
		switch {
		case !okX && !okY:
			continue
		case !okX:
			return -1
		case !okY:
			return 1
		}
		if c := tb.kinds[i].less(x, y); c != 0 {
			return c
		}
	}
	return 0
}

func TestKeysFitIntoTheMemoryThatIsReserved(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		tb := drawTable(t, rapid.IntRange(0, 50).Draw(t, "rows"))
		zeros := 0
		for i, v := range tb.vecs {
			if tb.kinds[i].name != "text" {
				continue
			}
			for row := range tb.rows {
				text, _ := v.Value(row)
				zeros += bytes.Count(text, []byte{0})
			}
		}
		var keys Keys
		tb.keyer.Append(&keys, tb.vecs)
		if reserved := keyBytes(tb.vecs, 0, tb.rows); len(keys.data) > reserved+zeros {
			t.Fatalf("keys with %d zeros have %d bytes, but %d are reserved", zeros, len(keys.data), reserved)
		}
	})
}

// The order of keys is the order of values, for every kind of comparison, and Sort is a stable sort.
func TestKeysHaveTheOrderOfValues(t *testing.T) {
	var sorter Sorter
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.OneOf(rapid.IntRange(0, 20), rapid.IntRange(100, 120)).Draw(t, "rows")
		tb := drawTable(t, n)
		var all Keys
		cut := rapid.IntRange(0, n).Draw(t, "cut")
		for _, part := range [][2]int{{0, cut}, {cut, n}} {
			vecs := make([]*vector.Vector, len(tb.vecs))
			for i, v := range tb.vecs {
				vecs[i] = new(vector.Vector)
				v.View(vecs[i], part[0], part[1])
				vecs[i].Rows = part[1] - part[0]
			}
			tb.keyer.Append(&all, vecs)
		}
		rows := make([]uint32, n)
		for i := range rows {
			rows[i] = uint32(i)
		}
		var taken Keys
		taken.Take(&all, rows[:cut])
		taken.Take(&all, rows[cut:])
		for i := range n {
			for range 3 {
				j := rapid.IntRange(0, n-1).Draw(t, "other")
				want := tb.compare(i, j)
				x, y := all.AppendKey(nil, uint32(i)), all.AppendKey(nil, uint32(j))
				for name, got := range map[string]int{
					"Compare": all.Compare(uint32(i), &taken, uint32(j)), "CompareKey": taken.CompareKey(uint32(i), y),
					"bytes": bytes.Compare(x, y),
				} {
					if got != want {
						t.Fatalf("%s: rows %d and %d: %d, want %d (keys %x, %x)", name, i, j, got, want, x, y)
					}
				}
			}
		}
		want := slices.Clone(rows)
		slices.SortStableFunc(want, func(a, b uint32) int { return tb.compare(int(a), int(b)) })
		sorter.Sort(&all, rows)
		if !slices.Equal(rows, want) {
			t.Fatalf("sorted %d, want %d", rows, want)
		}
		if n == 0 {
			return
		}
		pivot := all.AppendKey(nil, rows[rapid.IntRange(0, n-1).Draw(t, "pivot")])
		upTo := all.UpTo(rows, pivot)
		for i, r := range rows {
			if (all.CompareKey(r, pivot) <= 0) != (i < upTo) {
				t.Fatalf("UpTo is %d, row %d at %d does not agree", upTo, r, i)
			}
		}
	})
}

// The bound of min is not above the key of any row whose first value begins with min, or is above it.
func TestBoundIsBelowEveryRow(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		tb := drawTable(t, 8)
		var keys Keys
		tb.keyer.Append(&keys, tb.vecs)
		for i := range tb.rows {
			least, ok := tb.vecs[0].Value(i)
			if !ok {
				continue
			}
			if tb.kinds[0].name == "text" {
				least = least[:rapid.IntRange(0, len(least)).Draw(t, "cut")]
			}
			bound := tb.keyer.Bound(least)
			for j := range tb.rows {
				if v, ok := tb.vecs[0].Value(j); ok && tb.kinds[0].less(least, v) <= 0 && keys.CompareKey(uint32(j), bound) < 0 {
					t.Fatalf("row %d is below the bound %x of %x", j, bound, least)
				}
			}
		}
	})
}

func TestSpan(t *testing.T) {
	long := bytes.Repeat([]byte{0xff}, MaxBoundBytes+1)
	if s := NewSpan(long, long); s.Max != nil || len(s.Min) != MaxBoundBytes {
		t.Errorf("a span of long keys: %x", s)
	}
	rapid.Check(t, func(t *rapid.T) {
		key := func() []byte {
			b := rapid.SliceOfN(rapid.SampledFrom([]byte{0, 1, 0xff}), 0, 3).Draw(t, "key")
			if rapid.Bool().Draw(t, "long") {
				b = append(bytes.Repeat(rapid.SliceOfN(rapid.SampledFrom([]byte{0, 0xff}), 2, 2).Draw(t, "block"), MaxBoundBytes/2),
					b...)
			}
			return b
		}
		a, b := key(), key()
		if bytes.Compare(a, b) > 0 {
			a, b = b, a
		}
		s := NewSpan(a, b)
		if bytes.Compare(s.Min, a) > 0 || (s.Max != nil && bytes.Compare(s.Max, b) < 0) {
			t.Fatalf("%x to %x: span %x", a, b, s)
		}
		c := key()
		o := NewSpan(c, c)
		if s.Before(o) && bytes.Compare(b, c) > 0 {
			t.Fatalf("a span that ends with %x counts as before %x", b, c)
		}
		j := s.Join(o)
		for _, k := range [][]byte{a, b, c} {
			if bytes.Compare(j.Min, k) > 0 || (j.Max != nil && bytes.Compare(j.Max, k) < 0) {
				t.Fatalf("%x is outside of %x", k, j)
			}
		}
	})
}
