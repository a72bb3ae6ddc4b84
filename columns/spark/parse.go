package spark

import (
	"encoding/binary"
	"math"
	"math/big"
	"strconv"
	"strings"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/internal/brief"
	"github.com/sluice-engine/sluice/internal/civil"
	"github.com/sluice-engine/sluice/internal/decimal"
	"github.com/sluice-engine/sluice/internal/half"
	"github.com/sluice-engine/sluice/model"
)

// ParseString appends the value for a text, in the form of vector.Values. It is the inverse of AppendString, for values
// that are read from directory names. If AppendString prints several values in the same way (NaN, INT96 below a
// microsecond), ParseString returns one of them with the same hash. The error is a *model.Failure of ReasonInput that
// names column, type and text.
func (l *Leaf) ParseString(dst []byte, text string) ([]byte, error) {
	out, ok := l.parse(dst, text)
	if !ok {
		return dst, model.Failf(model.ReasonInput, "column %s: %q is not a value of its type %s (%s)",
			l.column.Path(), model.Value(brief.Value(text)), l.column.PhysicalType(), l.column.LogicalType())
	}
	return out, nil
}

func (l *Leaf) parse(dst []byte, text string) ([]byte, bool) {
	switch l.kind {
	case kindBool:
		switch text {
		case "true":
			return append(dst, 1), true
		case "false":
			return append(dst, 0), true
		}
		return nil, false
	case kindInt8:
		return l.parseInt(dst, text, math.MinInt8, math.MaxInt8)
	case kindInt16, kindUint8:
		return l.parseInt(dst, text, math.MinInt16, math.MaxInt16)
	case kindInt32:
		return l.parseInt(dst, text, math.MinInt32, math.MaxInt32)
	case kindUint32:
		return l.parseInt(dst, text, 0, math.MaxUint32)
	case kindInt64:
		return l.parseInt(dst, text, math.MinInt64, math.MaxInt64)
	case kindUint64:
		v, err := strconv.ParseUint(text, 10, 64)
		return binary.LittleEndian.AppendUint64(dst, v), err == nil
	case kindFloat, kindFloat16:
		return l.parseFloat(dst, text)
	case kindDouble:
		v, err := strconv.ParseFloat(text, 64)
		return binary.LittleEndian.AppendUint64(dst, math.Float64bits(v)), err == nil
	case kindDecimal:
		return l.parseDecimal(dst, text)
	case kindBytes:
		if n := l.column.TypeLength(); l.column.PhysicalType() == parquet.Types.FixedLenByteArray && n != len(text) {
			return nil, false
		}
		return append(dst, text...), true
	case kindUUID:
		v, err := uuid.Parse(text)
		return append(dst, v[:]...), err == nil
	}
	return l.parseInstant(dst, text)
}

func (l *Leaf) parseInstant(dst []byte, text string) ([]byte, bool) {
	switch l.kind {
	case kindDate:
		v, ok := parseDate(text)
		if !ok || v < math.MinInt32 || v > math.MaxInt32 {
			return nil, false
		}
		return l.appendInteger(dst, v), true
	case kindTimestamp:
		v, ok := parseTimestamp(text, l.unit)
		return l.appendInteger(dst, v), ok
	case kindTime:
		v, ok := parseClock(text, l.unit)
		if l.column.PhysicalType() == parquet.Types.Int32 && v != int64(int32(v)) {
			return nil, false
		}
		return l.appendInteger(dst, v), ok
	case kindInt96:
		v, ok := parseTimestamp(text, 1_000_000)
		day := civil.FloorDiv(v, 86_400_000_000)
		dst = binary.LittleEndian.AppendUint64(dst, uint64(v-day*86_400_000_000)*1000)
		return binary.LittleEndian.AppendUint32(dst, uint32(day+JulianEpoch)), ok
	}
	return nil, false
}

// appendInteger appends v in the leaf's width of 4 or 8 bytes.
func (l *Leaf) appendInteger(dst []byte, v int64) []byte {
	if l.column.PhysicalType() == parquet.Types.Int32 {
		return binary.LittleEndian.AppendUint32(dst, uint32(v))
	}
	return binary.LittleEndian.AppendUint64(dst, uint64(v))
}

func (l *Leaf) parseInt(dst []byte, text string, lo, hi int64) ([]byte, bool) {
	v, err := strconv.ParseInt(text, 10, 64)
	if err != nil || v < lo || v > hi {
		return nil, false
	}
	return l.appendInteger(dst, v), true
}

func (l *Leaf) parseFloat(dst []byte, text string) ([]byte, bool) {
	v, err := strconv.ParseFloat(text, 32)
	if err != nil {
		return nil, false
	}
	if l.kind == kindFloat {
		return binary.LittleEndian.AppendUint32(dst, math.Float32bits(float32(v))), true
	}
	h, ok := half.Nearest(v)
	// only texts that AppendString writes are valid
	return binary.LittleEndian.AppendUint16(dst, h), ok && (math.IsNaN(v) || half.Float(h) == float32(v))
}

// maxDecimalText limits the text of a decimal. It allows the sign, the point and more digits than any type has.
const maxDecimalText = 512

func (l *Leaf) parseDecimal(dst []byte, text string) ([]byte, bool) {
	if len(text) > maxDecimalText {
		return nil, false
	}
	body := strings.TrimPrefix(strings.TrimPrefix(text, "-"), "+")
	if len(text)-len(body) > 1 {
		return nil, false
	}
	whole, fraction, _ := strings.Cut(body, ".")
	scale := max(l.scale, 0)
	for len(fraction) > scale && fraction[len(fraction)-1] == '0' {
		fraction = fraction[:len(fraction)-1]
	}
	if whole+fraction == "" || len(fraction) > scale {
		return nil, false
	}
	digits := whole + fraction + strings.Repeat("0", scale-len(fraction))
	for _, c := range []byte(digits) {
		if c < '0' || c > '9' {
			return nil, false
		}
	}
	x, ok := new(big.Int).SetString(digits, 10)
	if !ok {
		return nil, false
	}
	if l.scale < 0 {
		var rest big.Int
		x.QuoRem(x, decimal.PowerOfTen(-l.scale), &rest)
		if rest.Sign() != 0 {
			return nil, false
		}
	}
	if text[0] == '-' {
		x.Neg(x)
	}
	return l.appendUnscaled(dst, x)
}

// appendUnscaled stores the unscaled number in the leaf's physical type.
func (l *Leaf) appendUnscaled(dst []byte, x *big.Int) ([]byte, bool) {
	switch l.column.PhysicalType() {
	case parquet.Types.Int32:
		v := x.Int64()
		return l.appendInteger(dst, v), x.IsInt64() && v == int64(int32(v))
	case parquet.Types.Int64:
		return l.appendInteger(dst, x.Int64()), x.IsInt64()
	}
	b := decimal.Bytes(x)
	if l.column.PhysicalType() != parquet.Types.FixedLenByteArray {
		return append(dst, b...), true
	}
	if len(b) > l.column.TypeLength() {
		return nil, false
	}
	return decimal.AppendFixed(dst, b, l.column.TypeLength()), true
}
