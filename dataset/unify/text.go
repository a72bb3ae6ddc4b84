package unify

import (
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/internal/civil"
)

// Print makes the mapping print the values of leaves that are text in the wanted schema and have another type in the
// file. It does so only in the given top-level columns, because a value becomes text only if the user asks for it.
func (m *Mapping) Print(columns []string) {
	for i := range m.leaves {
		l := &m.leaves[i]
		top := l.column.ColumnPath()[0]
		asked := slices.ContainsFunc(columns, func(name string) bool { return strings.EqualFold(name, top) })
		if !asked || !l.nulls || l.missing || !declared.IsText(l.column.SchemaNode()) {
			continue
		}
		if convert := printer(l.from); convert != nil {
			l.convert = convert
			l.nulls, l.printed = false, true
		}
	}
}

// printer returns the conversion of values to the texts that they have in CSV files of Sluice; nil if they have none.
func printer(from *schema.Column) converter {
	t := typeOfColumn(from)
	l, err := spark.NewLeaf(from)
	if err != nil || !l.HasText() || !hasText(t) {
		return nil
	}
	if bits := floatOf(t); bits > 0 {
		return func(dst, v []byte) []byte { return textvalue.AppendFloat(dst, floatAt(v, bits), max(bits, 32)) }
	}
	if m := momentOf(t.logical, t.physical); m.unit > 0 && !m.date && !m.ofDay {
		return stampPrinter(t, m)
	}
	return func(dst, v []byte) []byte {
		if len(v) == 0 { // a slot without a value
			return dst
		}
		dst, _ = l.AppendString(dst, v) // it fails only for types without a text
		return dst
	}
}

// hasText reports whether the values of a type are truth values, numbers, times or UUIDs.
func hasText(t leafType) bool {
	_, _, exact := decimalOf(t)
	_, id := t.logical.(schema.UUIDLogicalType)
	isTime := momentOf(t.logical, t.physical).unit > 0
	return exact || id || isTime || floatOf(t) > 0 || t.physical == parquet.Types.Boolean
}

func stampPrinter(t leafType, m moment) converter {
	value := momentValue(t.physical)
	if m.int96 {
		m.unit = time.Microsecond
		micros, _ := int96Conversion(m.unit)
		value = func(v []byte) int64 { return momentValue(t.physical)(micros(nil, v)) }
	}
	return func(dst, v []byte) []byte {
		if m.int96 && spark.HasNanoseconds(v) { // 64 bits cannot count the nanoseconds of all its years
			days := int64(binary.LittleEndian.Uint32(v[8:])) - spark.JulianEpoch
			dst = append(civil.AppendDate(dst, days), 'T')
			return civil.AppendClock(dst, int64(binary.LittleEndian.Uint64(v)), int64(time.Second))
		}
		dst = civil.AppendTimestamp(dst, value(v), int64(time.Second/m.unit), 'T')
		if m.utc {
			dst = append(dst, 'Z')
		}
		return dst
	}
}

// Converts reports whether a column can get another type that stores all its values, if need be as their texts.
func Converts(from, to schema.Node) bool {
	leaf, isLeaf := from.(*schema.PrimitiveNode)
	wanted, isLeafToo := to.(*schema.PrimitiveNode)
	if !isLeaf || !isLeafToo {
		return false
	}
	if declared.IsText(to) && hasText(typeOf(leaf)) {
		return true
	}
	t, ok := widest(typeOf(wanted), typeOf(leaf))
	return ok && t.describes(wanted)
}
