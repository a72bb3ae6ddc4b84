package arrowlane

import (
	"encoding/binary"
	"fmt"
	"math"
	"strconv"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/sluice-engine/sluice/columns/vector"
)

// A column has another kind of type than its array only if the user has given that type, for example to read files
// together whose types differ.

// maxExact is the number up to which a double stores every whole number.
const maxExact = 1 << 53

// Converts reports whether a flat column of Arrow files can be read with another type. blank states that it has no
// value.
func Converts(from, to arrow.DataType, blank bool) bool {
	_, nested := to.(arrow.NestedType)
	switch {
	case blank && from.ID() != to.ID():
		return !nested
	case arrow.IsSignedInteger(from.ID()):
		return to.ID() == arrow.FLOAT64 || to.ID() == arrow.STRING || holdsAllValues(from.ID(), to.ID())
	}
	return from.ID() == arrow.FLOAT32 && to.ID() == arrow.FLOAT64
}

// asked converts signed integers to doubles or text, and an array of nulls to any other kind of type.
func (n *node) asked(a arrow.Array) cells {
	if a.NullN() == a.Len() && a.DataType().ID() != n.form.plain.ID() {
		return cells{add: func(*vector.Values, int) error { return n.errType(a.DataType()) }}
	}
	var value func(i int) int64
	switch t := a.(type) {
	case *array.Int8:
		value = func(i int) int64 { return int64(t.Value(i)) }
	case *array.Int16:
		value = func(i int) int64 { return int64(t.Value(i)) }
	case *array.Int32:
		value = func(i int) int64 { return int64(t.Value(i)) }
	case *array.Int64:
		value = t.Value
	default:
		return cells{}
	}
	switch n.form.plain.ID() {
	case arrow.STRING:
		return cells{add: func(to *vector.Values, i int) error {
			to.Append(strconv.AppendInt(nil, value(i), 10))
			return nil
		}}
	case arrow.FLOAT64:
		return cells{add: func(to *vector.Values, i int) error {
			v := value(i)
			if v > maxExact || v < -maxExact {
				return fmt.Errorf("a double does not store all digits of %d", v)
			}
			to.Data = binary.LittleEndian.AppendUint64(to.Data, math.Float64bits(float64(v)))
			return nil
		}}
	}
	return cells{}
}
