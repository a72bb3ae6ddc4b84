package textrows_test

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/columns/vector"
)

var le = binary.LittleEndian

// kind is a type of leaves, with a source of its values in PLAIN form.
type kind struct {
	logical  schema.LogicalType
	physical parquet.Type
	length   int
	value    func(g *generator) []byte
}

// generator draws schemas and rows. Only a wild one draws values that a format may refuse.
type generator struct {
	*rand.Rand
	wild  bool
	kinds map[schema.Node]kind
}

func oneOf[T any](g *generator, choices ...T) T { return choices[g.IntN(len(choices))] }

func (g *generator) misfit() bool { return g.wild && g.IntN(100) == 0 }

// integer has any number of digits, and is often next to a power of ten or an end of the range.
func (g *generator) integer() int64 {
	power := int64(math.Pow10(g.IntN(19)))
	return oneOf(g, int64(g.Uint64())>>g.IntN(64), power+g.Int64N(3)-1, 1-power-g.Int64N(3), g.Int64N(1000)*power,
		oneOf[int64](g, 0, math.MinInt64, math.MaxInt64, math.MinInt32, math.MaxInt32))
}

func (g *generator) double() float64 {
	short := float64(g.integer()) / math.Pow10(g.IntN(12))
	return oneOf(g, short, short, math.Nextafter(short, 0), g.NormFloat64(), math.Float64frombits(g.Uint64()),
		oneOf(g, math.Copysign(0, -1), math.NaN(), math.Inf(1), math.Inf(-1), 1e-6, 1e-7, 1e9, 999999999.999999, 1e16))
}

func (g *generator) days() int64 {
	if g.wild && g.IntN(20) == 0 {
		return int64(int32(g.integer()))
	}
	return oneOf(g, g.Int64N(50_000)-25_000, g.Int64N(3_652_059)-719_162, -719_162+g.Int64N(2), 2_932_896)
}

// ofDay returns ticks since midnight, with any number of zeros at the end.
func (g *generator) ofDay(perSecond int64) int64 {
	ticks := g.Int64N(86_400 * perSecond)
	return ticks - ticks%int64(math.Pow10(g.IntN(12)))
}

func (g *generator) text() []byte {
	if g.misfit() {
		return []byte(oneOf(g, "\xff", "eight by\xc3", "\ufeffmark", "a long text, with \"\x80\" in its middle"))
	}
	var b []byte
	for range oneOf(g, 0, 1, 1, 1, 2, 3, 20) {
		b = append(b, oneOf(g, "a", "plain words", "NA", `\N`, "#", " ", ",", ";", "|", "--", `"`, "'", `\`, "\n", "\r", "\t",
			"\x00", "\x1f", "\x7f", "!", "]", "ü€😀", "0", strings.Repeat("long", 9))...)
	}
	return b
}

func (g *generator) bytes(n int) []byte {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(g.Uint32())
	}
	return b
}

func (g *generator) bigEndian(n int) []byte {
	b := g.bytes(n)
	if g.IntN(2) == 0 && n >= 8 {
		binary.BigEndian.PutUint64(b[n-8:], uint64(g.integer()))
	}
	sign := oneOf[byte](g, 0, 0xff)
	for i := range max(g.IntN(n+1), n-15) {
		b[i] = sign
	}
	return b
}

func bytes32(v int64) []byte { return le.AppendUint32(nil, uint32(v)) }
func bytes64(v int64) []byte { return le.AppendUint64(nil, uint64(v)) }

func (g *generator) kind() kind {
	types, none := parquet.Types, schema.NoLogicalType{}
	int32s := func(g *generator) []byte { return bytes32(g.integer()) }
	int64s := func(g *generator) []byte { return bytes64(g.integer()) }
	random := func(n int) func(*generator) []byte { return func(g *generator) []byte { return g.bytes(n) } }
	units := []schema.TimeUnitType{schema.TimeUnitMillis, schema.TimeUnitMicros, schema.TimeUnitNanos}
	unit := g.IntN(3)
	perSecond := int64(math.Pow10(3 + 3*unit))
	length := oneOf(g, 16, 16, 20, 1+g.IntN(16))
	digits := int32(float64(8*length-1) * math.Log10(2))
	decimal := func(digits int32) schema.LogicalType {
		return schema.NewDecimalLogicalType(digits, g.Int32N(oneOf(g, digits, min(digits, 9))+1))
	}
	return oneOf(g, []kind{
		{none, types.Boolean, -1, func(g *generator) []byte { return []byte{byte(g.IntN(2))} }},
		{schema.NewIntLogicalType(oneOf[int8](g, 8, 16, 32), g.IntN(2) == 0), types.Int32, -1, int32s},
		{schema.NewIntLogicalType(64, g.IntN(2) == 0), types.Int64, -1, int64s},
		{none, types.Double, -1, func(g *generator) []byte { return bytes64(int64(math.Float64bits(g.double()))) }},
		{none, types.Float, -1, func(g *generator) []byte { return bytes32(int64(math.Float32bits(float32(g.double())))) }},
		{schema.Float16LogicalType{}, types.FixedLenByteArray, 2, random(2)},
		{decimal(9), types.Int32, -1, int32s},
		{decimal(18), types.Int64, -1, int64s},
		{decimal(digits), types.FixedLenByteArray, length, func(g *generator) []byte { return g.bigEndian(length) }},
		{decimal(38), types.FixedLenByteArray, 16, random(16)},
		{decimal(38), types.ByteArray, -1, func(g *generator) []byte { return g.bigEndian(1 + g.IntN(16)) }},
		{schema.DateLogicalType{}, types.Int32, -1, func(g *generator) []byte { return bytes32(g.days()) }},
		{schema.NewTimestampLogicalType(g.IntN(2) == 0, units[unit]), types.Int64, -1,
			func(g *generator) []byte { return bytes64(g.days()*86_400*perSecond + g.ofDay(perSecond)) }},
		{none, types.Int96, -1, func(g *generator) []byte {
			nanos := g.ofDay(1e6) * 1000
			if g.misfit() {
				nanos = g.integer()
			}
			return append(bytes64(nanos), bytes32(g.days()+spark.JulianEpoch)...)
		}},
		{schema.NewTimeLogicalType(true, schema.TimeUnitMicros), types.Int64, -1,
			func(g *generator) []byte { return bytes64(g.ofDay(1e6)) }},
		{schema.StringLogicalType{}, types.ByteArray, -1, (*generator).text},
		{schema.StringLogicalType{}, types.ByteArray, -1, (*generator).text},
		{schema.JSONLogicalType{}, types.ByteArray, -1, func(g *generator) []byte {
			if g.misfit() {
				return []byte(oneOf(g, "null", "null\n", "{", "\"\xff\""))
			}
			return []byte(oneOf(g, `{"a": [1, "b"]}`, "[1,\n 2]", `"x"`, " null", "1"))
		}},
		{none, types.ByteArray, -1, func(g *generator) []byte { return g.bytes(g.IntN(40)) }},
		{none, types.FixedLenByteArray, 3, random(3)},
		{schema.UUIDLogicalType{}, types.FixedLenByteArray, 16, random(16)},
		{schema.NullLogicalType{}, types.Int32, -1, int32s},
	}...)
}

func (g *generator) leaf(name string, r parquet.Repetition) schema.Node {
	k := g.kind()
	for name == "key" && k.logical == (schema.NullLogicalType{}) { // Arrow has no such maps
		k = g.kind()
	}
	n := schema.Must(schema.NewPrimitiveNodeLogical(name, r, k.logical, k.physical, k.length, -1))
	g.kinds[n] = k
	return n
}

func (g *generator) fields(depth int) (fields schema.FieldList) {
	for i := range 1 + g.IntN(4) {
		name := fmt.Sprint(oneOf(g, "c", `a "name", `, strings.Repeat("long", 8)), i)
		fields = append(fields, g.field(name, depth, parquet.Repetitions.Repeated))
	}
	return fields
}

// field draws a field that is required, optional, or has one of the other repetitions.
func (g *generator) field(name string, depth int, others ...parquet.Repetition) schema.Node {
	required, optional := parquet.Repetitions.Required, parquet.Repetitions.Optional
	r := oneOf(g, required, optional, optional)
	around := func(t schema.LogicalType, fields ...schema.Node) schema.Node {
		entry := schema.Must(schema.NewGroupNode("list", parquet.Repetitions.Repeated, fields, -1))
		return schema.Must(schema.NewGroupNodeLogical(name, r, schema.FieldList{entry}, t, -1))
	}
	shape := g.IntN(7)
	switch {
	case depth > 0 && shape == 0:
		return around(schema.NewListLogicalType(), g.field("element", depth-1))
	case depth > 0 && shape == 1:
		return around(schema.MapLogicalType{}, g.leaf("key", required), g.field("value", depth-1))
	}
	r = oneOf(g, append(others, r, r, r, r)...)
	if depth > 0 && shape == 2 {
		return schema.Must(schema.NewGroupNode(name, r, g.fields(depth-1), -1))
	}
	return g.leaf(name, r)
}

// rows returns the leaves of some rows. About half of them have codes.
func (g *generator) rows(sc *schema.Schema, n int) []*vector.Vector {
	leaves := make([]*vector.Vector, sc.NumColumns())
	of := map[schema.Node]*vector.Vector{}
	for i := range leaves {
		leaves[i] = vector.New(sc.Column(i))
		of[sc.Column(i).SchemaNode()] = leaves[i]
	}
	hasNulls := g.IntN(4) > 0
	// Until a field is missing, def and depth are the levels that the path to a node has reached.
	var add func(n schema.Node, missing bool, rep, def, depth int)
	add = func(n schema.Node, missing bool, rep, def, depth int) {
		count := 1
		switch r := n.RepetitionType(); {
		case missing || r == parquet.Repetitions.Required:
		case hasNulls && g.IntN(4) == 0:
			missing = true
		case r == parquet.Repetitions.Optional:
			def++
		default:
			def, depth = def+1, depth+1
			count += g.IntN(3)
		}
		for range count {
			if group, ok := n.(*schema.GroupNode); ok {
				for i := range group.NumFields() {
					add(group.Field(i), missing, rep, def, depth)
				}
			} else {
				of[n].Append(rep, def, g.kinds[n].value(g))
			}
			rep = depth
		}
	}
	for range n {
		add(sc.Root(), false, 0, 0, 0)
	}
	for _, v := range leaves {
		if g.IntN(2) == 0 {
			g.encode(v)
		}
		v.Index()
	}
	return leaves
}

// encode replaces the values by codes of a dictionary.
func (g *generator) encode(v *vector.Vector) {
	d := &vector.Dictionary{N: oneOf(g, 1, 5, 50), ID: vector.NewID(), Values: vector.Values{Width: v.Values.Width}}
	for range d.N {
		d.Values.Append(g.kinds[v.Leaf.SchemaNode()].value(g))
	}
	codes := slices.Repeat([]uint32{0}, v.NumLevels())
	for i := range codes {
		codes[i] = g.Uint32N(uint32(d.N))
	}
	v.Values = vector.Values{Width: d.Values.Width, Codes: codes, Dict: d}
}
