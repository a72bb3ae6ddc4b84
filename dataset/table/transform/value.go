package transform

import (
	"encoding/binary"
	"math/big"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/decimal"
)

// kind is the meaning of a value.
type kind uint8

const (
	kindOther kind = iota // no table has such a partition
	kindBoolean
	kindInteger
	kindFloat
	kindDecimal
	kindDate
	kindTime
	kindTimestamp
	kindText
	kindBinary
	kindFixed // also a UUID
	kindYear
	kindMonth
	kindHour
)

// valueType is the type of the values of a leaf, or of the results of a transform.
type valueType struct {
	kind      kind
	width     int   // bytes of a value; 0 for byte arrays
	perSecond int64 // ticks of a time or a timestamp

	// The other fields describe a decimal.
	bigEndian bool
	scale     int
	limit     *big.Int // the least number with more digits than the precision
}

var ticksPerSecond = map[schema.TimeUnitType]int64{
	schema.TimeUnitMicros: microsPerSec, schema.TimeUnitNanos: 1000 * microsPerSec,
}

var physicalKinds = map[parquet.Type]kind{
	parquet.Types.Boolean: kindBoolean, parquet.Types.Int32: kindInteger, parquet.Types.Int64: kindInteger,
	parquet.Types.Float: kindFloat, parquet.Types.Double: kindFloat, parquet.Types.ByteArray: kindBinary,
	parquet.Types.FixedLenByteArray: kindFixed,
}

// typeOf has a kind for the Parquet types that the files of tables have, outside of lists and maps.
func typeOf(leaf *schema.Column) valueType {
	t := valueType{kind: physicalKinds[leaf.PhysicalType()], width: vector.Width(leaf)}
	known := leaf.MaxRepetitionLevel() == 0
	switch l := leaf.LogicalType().(type) {
	case nil, schema.NoLogicalType, schema.UUIDLogicalType:
	case schema.IntLogicalType:
		known = known && l.IsSigned()
	case schema.StringLogicalType:
		t.kind = kindText
	case schema.DateLogicalType:
		t.kind = kindDate
	case schema.TimestampLogicalType:
		t.kind, t.perSecond = kindTimestamp, ticksPerSecond[l.TimeUnit()]
		known = known && t.perSecond > 0
	case schema.TemporalLogicalType:
		t.kind, t.perSecond = kindTime, ticksPerSecond[l.TimeUnit()]
		known = known && t.perSecond > 0
	case schema.DecimalLogicalType:
		t.bigEndian = t.kind == kindFixed
		t.kind, t.scale = kindDecimal, int(l.Scale())
		t.limit = decimal.PowerOfTen(int(l.Precision()))
		known = known && t.width > 0
	default:
		known = false
	}
	if !known {
		t.kind = kindOther
	}
	return t
}

// integer returns a value of INT32 or INT64.
func (t *valueType) integer(v []byte) int64 {
	if t.width == 4 {
		return int64(int32(binary.LittleEndian.Uint32(v)))
	}
	return int64(binary.LittleEndian.Uint64(v))
}

func (t *valueType) appendInteger(dst []byte, n int64) []byte {
	if t.width == 4 {
		return binary.LittleEndian.AppendUint32(dst, uint32(n))
	}
	return binary.LittleEndian.AppendUint64(dst, uint64(n))
}

// unscaled returns the digits of a decimal.
func (t *valueType) unscaled(v []byte) *big.Int {
	if !t.bigEndian {
		return big.NewInt(t.integer(v))
	}
	return decimal.FromBytes(v)
}

// appendUnscaled is the inverse of unscaled.
func (t *valueType) appendUnscaled(dst []byte, n *big.Int) []byte {
	if !t.bigEndian {
		return t.appendInteger(dst, n.Int64())
	}
	return decimal.AppendFixed(dst, decimal.Bytes(n), t.width)
}
