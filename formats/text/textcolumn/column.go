package textcolumn

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
	"unsafe"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/kernel"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
)

// Column converts the values of a column.
type Column struct {
	// Nullable states that the column can be null.
	Nullable bool
	// Nulls are texts that mean null, as long as they are not quoted or the column has no text.
	Nulls [][]byte
	// Missing reports whether a text that is no value of the column's type means null; nil: none does.
	Missing func(text []byte) bool
	// Uncoded keeps texts from getting a dictionary.
	Uncoded bool

	convert    func(c *Column, to *vector.Vector, f *Fields, field int) int
	many       manyValues // nil if the type has none
	texts      *texts
	nullsFirst bool // a text of Nulls can also be a value, so it is compared before parsing
}

// manyValues converts a field of some records to 8 bytes each, in one short loop. It begins with f.List[first],
// and stops when out is full or at a text of another form. It returns the number of values. out is not empty.
type manyValues func(out []byte, f *Fields, first int) int

// hasNumber reports whether one of some texts may be a plain number.
func hasNumber(texts [][]byte) bool {
	return slices.ContainsFunc(texts, func(b []byte) bool { return len(b) > 0 && b[len(b)-1]-'0' <= 9 })
}

// New returns the converter for an Arrow type and the leaf that stores it, or nil if there is none: then the caller
// converts the values one by one. formats describe the values. For a leaf of a nested column, a record is a slot, and
// the caller replaces the levels that Append adds.
func New(dt arrow.DataType, leaf *schema.Column, formats *textvalue.Formats) *Column {
	c := &Column{}
	switch id, width := dt.ID(), vector.Width(leaf); {
	case id == arrow.INT64 && width == 8:
		c.convert = fixed(int64s(textvalue.NewInt64s(formats)))
		c.many = manyInts
	case id == arrow.FLOAT64 && width == 8:
		c.convert = fixed(float64s(textvalue.NewFloat64s(formats), formats.Decimal != ','))
		if formats.Decimal != ',' && !formats.Exact {
			c.many = manyFloats
		}
	case id == arrow.TIMESTAMP && width == 8:
		c.convert = fixed(integers[uint64](textvalue.NewTimes(dt, formats)))
	case id == arrow.DATE32 && width == 4:
		c.convert = fixed(integers[uint32](textvalue.NewTimes(dt, formats)))
	case id == arrow.INT32 && width == 4:
		c.convert = fixed(integers[uint32](textvalue.NewInt32s(formats)))
	case id == arrow.FLOAT32 && width == 4:
		c.convert = fixed(float32s(textvalue.NewFloat32s(formats)))
	case id == arrow.BOOL && width == 1:
		c.convert = fixed(booleans(textvalue.NewBools(formats)))
	case id == arrow.STRING && width == 0:
		c.texts = &texts{}
		c.convert = (*Column).strings
	}
	if c.convert == nil {
		return nil
	}
	return c
}

// Append appends a field of all records to a vector, without changing its number of rows. It returns the number of
// records. If it is less than f.Rows(), the value of the next record does not fit, and Undo removes what was appended.
func (c *Column) Append(to *vector.Vector, f *Fields, field int) int {
	c.nullsFirst = false
	for _, n := range c.Nulls {
		c.nullsFirst = c.nullsFirst || len(n) > 0
	}
	return c.convert(c, to, f, field)
}

// Undo removes the values after the first n slots of a vector.
func Undo(v *vector.Vector, n int) {
	v.Def, v.Rep = v.Def[:min(n, len(v.Def))], v.Rep[:min(n, len(v.Rep))]
	switch vals := &v.Values; {
	case vals.Dict != nil:
		vals.Codes = vals.Codes[:min(n, len(vals.Codes))]
	case vals.Width > 0:
		vals.Data = vals.Data[:min(n*vals.Width, len(vals.Data))]
	default:
		vals.Pos = vals.Pos[:min(n, len(vals.Pos))]
	}
}

// levels appends the levels of n values, none of them null, and returns them; nil if the column has no levels.
func levels(v *vector.Vector, n int) []uint8 {
	if v.Leaf.MaxDefinitionLevel() == 0 {
		return nil
	}
	at := len(v.Def)
	v.Def = slices.Grow(v.Def, n)[:at+n]
	def := v.Def[at:]
	for done := copy(def, "\x01\x01\x01\x01\x01\x01\x01\x01"); done < n; {
		done += copy(def[done:], def[:done])
	}
	return def
}

// IsOneOf reports whether a text is among some others, such as those that mean null.
func IsOneOf(text []byte, texts [][]byte) bool {
	for _, other := range texts {
		if string(other) == string(text) {
			return true
		}
	}
	return false
}

// isNull reports whether a field means null by its text.
func (c *Column) isNull(text []byte) bool { return IsOneOf(text, c.Nulls) }

// valueOf returns the bits of the value that a field has; false if it has none.
type valueOf[T uint8 | uint32 | uint64] func(f *Fields, x Field) (T, bool)

// fixed converts to values of the size of T.
func fixed[T uint8 | uint32 | uint64](value valueOf[T]) func(c *Column, to *vector.Vector, f *Fields, field int) int {
	return func(c *Column, to *vector.Vector, f *Fields, field int) int {
		rows := f.Rows()
		at, width := len(to.Values.Data), int(unsafe.Sizeof(T(0)))
		to.Values.Data = slices.Grow(to.Values.Data, width*rows)[:at+width*rows]
		out := to.Values.Data[at:]
		values := kernel.Values[T](out)
		def := levels(to, rows)
		many := c.many != nil && !hasNumber(c.Nulls)
		var pause Pause
		for i := 0; i < rows; i++ {
			if many && pause.Over() {
				n := c.many(out[width*i:], f, i*f.Width+field)
				pause.Record(n > 0)
				i += n
				if i == rows {
					break
				}
			}
			x := f.List[i*f.Width+field]
			v, ok := T(0), false
			if !c.nullsFirst || !c.isNull(f.Bytes(x)) {
				v, ok = value(f, x)
			}
			if !ok {
				if !c.null(f, x, def) {
					return i
				}
				v, def[i] = 0, 0
			}
			values[i] = v
		}
		return rows
	}
}

// null reports whether a field that is no value of the column's type is null.
func (c *Column) null(f *Fields, x Field, def []uint8) bool {
	if !c.Nullable || def == nil {
		return false
	}
	if x.Null() {
		return true
	}
	text := f.Bytes(x)
	return c.isNull(text) || (c.Missing != nil && c.Missing(text))
}

// int64s returns whole numbers. parse reads those that are more than a sign and digits.
func int64s(parse func(text []byte) (int64, error)) valueOf[uint64] {
	return func(f *Fields, x Field) (uint64, bool) {
		if v, ok := f.digits(x); ok && !f.padded(x) {
			return v, true
		}
		if rest, ok := f.unsigned(x); ok {
			if v, ok := f.digits(rest); ok && !f.padded(rest) {
				return -v, true
			}
		}
		if x.isEmpty() {
			return 0, false
		}
		v, err := parse(f.Bytes(x))
		return uint64(v), err == nil
	}
}

// padded reports whether a number in Text begins with an unnecessary zero. It examines two bytes. The text 0 is mostly
// followed by a delimiter; if it is not, the result is true, which only selects the slower parser.
func (f *Fields) padded(x Field) bool {
	at := int(x.At)
	return at+1 >= len(f.Text) || binary.LittleEndian.Uint16(f.Text[at:])&0xf0ff == 0x3030
}

// digits returns the value of a field that consists of 1 to 16 digits.
func (f *Fields) digits(x Field) (v uint64, ok bool) {
	if word, ok := f.short(x); ok {
		return digits8(word)
	}
	n := x.size &^ flagQuoted
	if n-9 >= 8 {
		return 0, false
	}
	first, ok := f.short(Field{x.At, n - 8})
	if !ok {
		return 0, false
	}
	high, ok := digits8(first)
	low, fine := digits8(binary.LittleEndian.Uint64(f.Text[x.At+n-8:]))
	return high*1e8 + low, ok && fine
}

// powers of ten by which short numbers are divided: exact, so that the quotient is the nearest float.
var powers = [8]float64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7}

// float64s returns the bits of numbers. parse reads those that are not short, and all if the decimal sign is no point.
func float64s(parse func(text []byte) (float64, error), point bool) valueOf[uint64] {
	return func(f *Fields, x Field) (uint64, bool) {
		if v, ok := f.decimal(x); ok && point && !f.padded(x) {
			return math.Float64bits(v), true
		}
		if rest, ok := f.unsigned(x); ok && point {
			if v, ok := f.decimal(rest); ok && !f.padded(rest) {
				return math.Float64bits(-v), true
			}
		}
		if x.isEmpty() {
			return 0, false
		}
		v, err := parse(f.Bytes(x))
		return math.Float64bits(v), err == nil
	}
}

// decimal returns the value of a field of at most eight digits, or of seven and a point. The digits before the point
// move by one byte, and the number of digits after it selects the divisor. There must be such digits.
func (f *Fields) decimal(x Field) (float64, bool) {
	const points = 0x2e2e2e2e2e2e2e2e
	word, ok := f.short(x)
	if !ok {
		return 0, false
	}
	d := word ^ points
	found := (d - ones) &^ d & highs
	if found == 0 {
		v, ok := digits8(word)
		return float64(v), ok
	}
	at := bits.TrailingZeros64(found) / 8 // the first point
	before := uint64(1)<<(8*at) - 1
	v, ok := digits8(word&^(before<<8|0xff) | word&before<<8 | '0')
	return float64(v) / powers[7-at], ok && at < 7
}

const ones = 0x0101010101010101

// integers returns what parse reads, such as ticks or days.
func integers[T uint32 | uint64](parse func(text []byte) (int64, error)) valueOf[T] {
	return func(f *Fields, x Field) (T, bool) {
		if x.isEmpty() {
			return 0, false
		}
		v, err := parse(f.Bytes(x))
		return T(v), err == nil
	}
}

func float32s(parse func(text []byte) (float64, error)) valueOf[uint32] {
	return func(f *Fields, x Field) (uint32, bool) {
		if x.isEmpty() {
			return 0, false
		}
		v, err := parse(f.Bytes(x))
		return math.Float32bits(float32(v)), err == nil
	}
}

func booleans(parse func(text []byte) (bool, error)) valueOf[uint8] {
	return func(f *Fields, x Field) (v uint8, ok bool) {
		if x.isEmpty() {
			return 0, false
		}
		isTrue, err := parse(f.Bytes(x))
		if isTrue {
			v = 1
		}
		return v, err == nil
	}
}
