package unify

import (
	"encoding/binary"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"
)

// promotion returns the conversion of a leaf of a table's file to the current type of its column. The table defines the
// meaning of values, so it also accepts files whose annotations differ only in that meaning, as its other readers do.
func promotion(from, to *schema.Column) (c conversion, ok bool) {
	a, b := typeOfColumn(from), typeOfColumn(to)
	stored, wanted := momentOf(a.logical, a.physical), momentOf(b.logical, b.physical)
	switch {
	case a.same(b), isPlainBytes(a) && isPlainBytes(b) && a.length == b.length:
		return conversion{}, true
	case stored.int96:
		c, ok = momentConversion(a, b)
		return truncating(c, uint64(wanted.unit)), ok
	case stored.unit > 0 && !stored.date && !wanted.date:
		if stored.unit == wanted.unit && stored.ofDay == wanted.ofDay && a.physical == b.physical {
			return conversion{}, true
		}
		a.logical = inZone(a.logical, wanted.utc)
	}
	c, ok = widening(a, b)
	if ok {
		return c, true
	}
	return narrowing(a, b)
}

// isPlainBytes reports whether the values are bytes of a fixed length that are not numbers.
func isPlainBytes(t leafType) bool {
	_, id := t.logical.(schema.UUIDLogicalType)
	return t.physical == parquet.Types.FixedLenByteArray && (id || unannotated(t))
}

// inZone returns a type of timestamps or times of day that states whether its values are in UTC.
func inZone(t schema.LogicalType, utc bool) schema.LogicalType {
	switch t := t.(type) {
	case schema.TimestampLogicalType:
		return schema.NewTimestampLogicalType(utc, t.TimeUnit())
	case schema.TemporalLogicalType:
		return schema.NewTimeLogicalType(utc, t.TimeUnit())
	}
	return t
}

// truncating makes a conversion of INT96 accept nanoseconds that are finer than its unit. They are not part of the
// value in the table.
func truncating(c conversion, unitNanos uint64) conversion {
	exact := c.fits
	c.fits = func(v []byte) bool {
		nanos := binary.LittleEndian.Uint64(v)
		if nanos%unitNanos == 0 {
			return exact(v)
		}
		return exact(append(binary.LittleEndian.AppendUint64(nil, nanos-nanos%unitNanos), v[8:]...))
	}
	return c
}
