package tableschema

import (
	"encoding/binary"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/decimal"
	"github.com/sluice-engine/sluice/model"
)

// Plain returns a value as Parquet's encoding PLAIN has it, without a length; nil for null. Only decimals differ: a
// Value has as few bytes as possible, in big-endian order. The error is that of a number that is too long for the type.
func Plain(t table.Type, v table.Value) ([]byte, error) {
	if v == nil || t.Kind != table.Decimal {
		return v, nil
	}
	v, width := decimal.Shortest(v), decimalBytes(t)
	if len(v) == 0 || len(v) > width {
		return nil, model.Failf(model.ReasonUser, "the table has a value of %d bytes for decimal(%d,%d)", len(v),
			t.Precision, t.Scale)
	}
	return swapped(t, decimal.AppendFixed(nil, v, width)), nil
}

// Single is the inverse of Plain.
func Single(t table.Type, plain []byte) table.Value {
	if plain == nil || t.Kind != table.Decimal {
		return plain
	}
	return decimal.Shortest(swapped(t, plain))
}

// swapped changes between the byte order of a decimal in a file and big-endian order.
func swapped(t table.Type, v []byte) []byte {
	switch {
	case t.Precision <= int32Digits:
		return binary.BigEndian.AppendUint32(nil, binary.LittleEndian.Uint32(v))
	case t.Precision <= int64Digits:
		return binary.BigEndian.AppendUint64(nil, binary.LittleEndian.Uint64(v))
	}
	return v
}
