package iceberg

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"math/big"
	"strconv"

	"github.com/apache/arrow-go/v18/arrow/decimal128"
	ice "github.com/apache/iceberg-go"
	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/table"
)

const secondsPerDay = 86_400

// scalar is a value in a form that no promotion of its type changes: nil, bool, int64, float64, *big.Int for the
// unscaled value of a decimal, or []byte.
type scalar = any

// encode returns the binary single-value serialization.
func encode(v scalar, t table.Type) table.Value {
	switch v := v.(type) {
	case bool:
		if v {
			return []byte{1}
		}
		return []byte{0}
	case int64:
		if t.Kind == table.Int || t.Kind == table.Date {
			return binary.LittleEndian.AppendUint32(nil, uint32(v))
		}
		return binary.LittleEndian.AppendUint64(nil, uint64(v))
	case float64:
		if t.Kind == table.Float {
			return binary.LittleEndian.AppendUint32(nil, math.Float32bits(float32(v)))
		}
		return binary.LittleEndian.AppendUint64(nil, math.Float64bits(v))
	case *big.Int:
		return table.DecimalValue(v)
	case []byte:
		return append([]byte{}, v...)
	}
	return nil
}

// decode is the inverse of encode. It also accepts the bytes of a type that was promoted to t. ok is false if the
// length fits neither.
func decode(b table.Value, t table.Type) (v scalar, ok bool) {
	if b == nil {
		return nil, true
	}
	switch t.Kind {
	case table.Boolean:
		return len(b) == 1 && b[0] != 0, len(b) == 1
	case table.String, table.UUID, table.Fixed, table.Binary:
		return b, true
	case table.Decimal:
		return table.Unscaled(b), len(b) > 0
	}
	float := t.Kind == table.Float || t.Kind == table.Double
	switch {
	case len(b) == 4 && float:
		return float64(math.Float32frombits(binary.LittleEndian.Uint32(b))), true
	case len(b) == 8 && float:
		return math.Float64frombits(binary.LittleEndian.Uint64(b)), true
	case len(b) == 8:
		return int64(binary.LittleEndian.Uint64(b)), true
	case len(b) == 4:
		n, scale := int64(int32(binary.LittleEndian.Uint32(b))), unitsPerDay(t) // a timestamp was a date
		return n * scale, n*scale/scale == n
	}
	return nil, false
}

// unitsPerDay returns the length of a day for a timestamp, and 1 for all other types.
func unitsPerDay(t table.Type) int64 {
	switch t.Kind {
	case table.Timestamp, table.TimestampTZ:
		return secondsPerDay * 1e6
	case table.TimestampNS, table.TimestampTZNS:
		return secondsPerDay * 1e9
	}
	return 1
}

// decodeBound returns a bound, or nil if readers cannot rely on it. Old writers stored NaN, and writers disagree about
// the order of UUIDs.
func decodeBound(b table.Value, t table.Type) scalar {
	v, ok := decode(b, t)
	f, float := v.(float64)
	if !ok || t.Kind == table.UUID || (float && math.IsNaN(f)) {
		return nil
	}
	return v
}

// compare compares two scalars of one type. ok is false if they have no order.
func compare(a, b scalar) (order int, ok bool) {
	switch a := a.(type) {
	case int64:
		b, ok := b.(int64)
		return cmp.Compare(a, b), ok
	case float64:
		b, ok := b.(float64)
		return cmp.Compare(a, b), ok && !math.IsNaN(a) && !math.IsNaN(b)
	case []byte:
		b, ok := b.([]byte)
		return bytes.Compare(a, b), ok
	case *big.Int:
		if b, ok := b.(*big.Int); ok {
			return a.Cmp(b), true
		}
	}
	return 0, false
}

// toLibrary converts a partition value for the library's writer of manifests.
func toLibrary(v scalar, t table.Type) any {
	switch v := v.(type) {
	case int64:
		if t.Kind == table.Int || t.Kind == table.Date {
			return int32(v)
		}
	case float64:
		if t.Kind == table.Float {
			return float32(v)
		}
	case *big.Int:
		return ice.Decimal{Val: decimal128.FromBigInt(v), Scale: t.Scale}
	case []byte:
		if t.Kind == table.String {
			return string(v)
		}
		if t.Kind == table.UUID && len(v) == len(uuid.Nil) {
			return uuid.UUID(v)
		}
		return append([]byte{}, v...) // nil would be null
	}
	return v
}

// partitionKey returns a table.Partition.Key.
func partitionKey(spec int, values []scalar) string {
	key := strconv.AppendInt(nil, int64(spec), 10)
	for _, v := range values {
		key = appendScalar(append(key, '/'), v)
	}
	return string(key)
}

// appendScalar appends a text that is equal for values that Iceberg takes as equal: all NaN are, -0 and 0 are not.
func appendScalar(text []byte, v scalar) []byte {
	if b, ok := v.([]byte); ok {
		return strconv.AppendQuoteToASCII(text, string(b))
	}
	return fmt.Append(text, v)
}
