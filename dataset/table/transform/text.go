package transform

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"math"
	"math/big"
	"strconv"
	"strings"

	"github.com/sluice-engine/sluice/internal/civil"
	"github.com/sluice-engine/sluice/internal/decimal"
)

// appendText appends the text of a value. Different values have different texts, except that all NaN have one.
func (t *valueType) appendText(dst, v []byte) []byte {
	switch t.kind {
	case kindText:
		return append(dst, v...)
	case kindBinary, kindFixed:
		return hex.AppendEncode(dst, v)
	case kindBoolean:
		return strconv.AppendBool(dst, v[0] != 0)
	case kindFloat:
		if t.width == 4 {
			return strconv.AppendFloat(dst, float64(math.Float32frombits(binary.LittleEndian.Uint32(v))), 'g', -1, 32)
		}
		return strconv.AppendFloat(dst, math.Float64frombits(binary.LittleEndian.Uint64(v)), 'g', -1, 64)
	case kindDecimal:
		return append(dst, decimal.Text(t.unscaled(v), t.scale)...)
	}
	n := t.integer(v)
	switch t.kind {
	case kindYear:
		return civil.AppendYear(dst, epochYear+n)
	case kindMonth:
		years := civil.FloorDiv(n, monthsPerYear)
		dst = append(civil.AppendYear(dst, epochYear+years), '-')
		return civil.AppendPadded(dst, n-years*monthsPerYear+1, 2)
	case kindDate:
		return civil.AppendDate(dst, n)
	case kindHour:
		days := civil.FloorDiv(n, hoursPerDay)
		return civil.AppendPadded(append(civil.AppendDate(dst, days), '-'), n-days*hoursPerDay, 2)
	case kindTimestamp:
		return civil.AppendTimestamp(dst, n, t.perSecond, 'T')
	}
	return strconv.AppendInt(dst, n, 10)
}

// The NaN that Java writes.
const (
	floatNaN  = 0x7fc00000
	doubleNaN = 0x7ff8 << 48
)

var errText = errors.New("it is not the text of a value")

// parse is the inverse of appendText. The value is never nil.
func (t *valueType) parse(text string) ([]byte, error) {
	switch t.kind {
	case kindText:
		return append([]byte{}, text...), nil
	case kindBinary, kindFixed:
		return hex.AppendDecode([]byte{}, []byte(text))
	case kindBoolean:
		b, err := strconv.ParseBool(text)
		if b {
			return []byte{1}, err
		}
		return []byte{0}, err
	case kindFloat:
		return t.parseFloat(text)
	case kindDecimal:
		n, ok := new(big.Int).SetString(strings.Replace(text, ".", "", 1), 10)
		if !ok {
			return nil, errText
		}
		return t.appendUnscaled(nil, n), nil
	case kindInteger, kindTime:
		n, err := strconv.ParseInt(text, 10, 64)
		return t.appendInteger(nil, n), err
	}
	n, err := t.parseTime(text)
	return t.appendInteger(nil, n), err
}

func (t *valueType) parseFloat(text string) ([]byte, error) {
	f, err := strconv.ParseFloat(text, 8*t.width)
	bits := math.Float64bits(f)
	switch {
	case t.width == 4 && math.IsNaN(f):
		bits = floatNaN
	case t.width == 4:
		bits = uint64(math.Float32bits(float32(f)))
	case math.IsNaN(f):
		bits = doubleNaN
	}
	return t.appendInteger(nil, int64(bits)), err
}

// parseTime returns the number of a year, month, date, hour or timestamp. All their texts begin with the same parts.
func (t *valueType) parseTime(text string) (int64, error) {
	text, fraction, _ := strings.Cut(text, ".")
	parts := [...]int64{0, 1, 1, 0, 0, 0} // year, month, day, hour, minute, second
	fields := strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune("+-T:", r) })
	if len(fields) == 0 || len(fields) > len(parts) {
		return 0, errText
	}
	for i, field := range fields {
		var err error
		if parts[i], err = strconv.ParseInt(field, 10, 64); err != nil {
			return 0, err
		}
	}
	if text[0] == '-' {
		parts[0] = -parts[0]
	}
	days := civil.Days(parts[0], int(parts[1]), int(parts[2]))
	switch t.kind {
	case kindYear:
		return parts[0] - epochYear, nil
	case kindMonth:
		return (parts[0]-epochYear)*monthsPerYear + parts[1] - 1, nil
	case kindDate:
		return days, nil
	case kindHour:
		return days*hoursPerDay + parts[3], nil
	}
	// The product can overflow in the first second of the range; the sum is correct nevertheless.
	ticks := (days*secondsPerDay + parts[3]*secondsPerHour + parts[4]*60 + parts[5]) * t.perSecond
	unit := t.perSecond
	for _, digit := range []byte(fraction) {
		unit /= 10
		ticks += int64(digit-'0') * unit
	}
	return ticks, nil
}
