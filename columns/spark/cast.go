package spark

import (
	"cmp"
	"encoding/binary"
	"math"
	"strconv"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/internal/civil"
	"github.com/sluice-engine/sluice/internal/decimal"
)

// HasText reports whether the type has a text form, which AppendString and ParseString need.
func (l *Leaf) HasText() bool { return l.kind != kindInterval }

// AppendString appends Spark's CAST(v AS STRING) of one value in the form of vector.Values. Strings and binary values
// are appended unchanged, even if they are not valid text.
//
// Floating-point numbers follow Double.toString and Float.toString of JDK 19 and later: the shortest decimal that is
// parsed as the same number. Older JDKs print one more digit for some numbers.
func (l *Leaf) AppendString(dst, v []byte) ([]byte, error) {
	switch l.kind {
	case kindBool:
		return strconv.AppendBool(dst, v[0] != 0), nil
	case kindInt8, kindInt16, kindUint8:
		return strconv.AppendInt(dst, int64(l.int32At(v)), 10), nil
	case kindInt32, kindUint32, kindInt64:
		return strconv.AppendInt(dst, l.integer(v), 10), nil
	case kindUint64:
		return strconv.AppendUint(dst, binary.LittleEndian.Uint64(v), 10), nil
	case kindFloat, kindFloat16:
		return appendJavaFloat(dst, float64(l.float32At(v)), 32), nil
	case kindDouble:
		return appendJavaFloat(dst, math.Float64frombits(binary.LittleEndian.Uint64(v)), 64), nil
	case kindDecimal:
		return l.appendDecimal(dst, v), nil
	case kindDate:
		return civil.AppendDate(dst, l.integer(v)), nil
	case kindTimestamp:
		return civil.AppendTimestamp(dst, l.integer(v), l.unit, ' '), nil
	case kindInt96:
		return civil.AppendTimestamp(dst, int96Micros(v), 1_000_000, ' '), nil
	case kindTime:
		return civil.AppendClock(dst, l.integer(v), l.unit), nil
	case kindBytes:
		return append(dst, v...), nil
	case kindUUID:
		return append(dst, uuid.UUID(v).String()...), nil
	}
	return dst, unsupported(l.column, "has no text form")
}

// appendDecimal prints a decimal without an exponent, as Spark does in ANSI mode, with all digits of the scale.
func (l *Leaf) appendDecimal(dst, v []byte) []byte {
	var digits []byte
	var scratch [48]byte
	physical := l.column.PhysicalType()
	if physical == parquet.Types.Int32 || physical == parquet.Types.Int64 || len(v) <= 8 {
		digits = strconv.AppendInt(scratch[:0], l.integer(v), 10)
	} else {
		digits = decimal.FromBytes(v).Append(scratch[:0], 10)
	}
	return decimal.AppendText(dst, digits, l.scale)
}

func appendZeros(dst []byte, n int) []byte {
	for range n {
		dst = append(dst, '0')
	}
	return dst
}

// appendJavaFloat prints a number as Java does: without an exponent from 1e-3 to below 1e7, otherwise with one, and
// always with at least one digit after the point.
func appendJavaFloat(dst []byte, f float64, bitSize int) []byte {
	switch {
	case f != f:
		return append(dst, "NaN"...)
	case math.IsInf(f, 1):
		return append(dst, "Infinity"...)
	case math.IsInf(f, -1):
		return append(dst, "-Infinity"...)
	}
	if math.Signbit(f) {
		dst = append(dst, '-')
		f = -f
	}
	if f == 0 {
		return append(dst, "0.0"...)
	}
	digits, exp := javaDigits(f, bitSize)
	switch {
	case exp >= 7 || exp < -3:
		dst = append(dst, digits[0], '.')
		dst = append(dst, cmp.Or(digits[1:], "0")...)
		dst = append(dst, 'E')
		return strconv.AppendInt(dst, int64(exp), 10)
	case exp < 0:
		dst = append(dst, '0', '.')
		dst = appendZeros(dst, -exp-1)
		return append(dst, digits...)
	case len(digits) <= exp+1:
		dst = append(dst, digits...)
		dst = appendZeros(dst, exp+1-len(digits))
		return append(dst, '.', '0')
	}
	dst = append(dst, digits[:exp+1]...)
	dst = append(dst, '.')
	return append(dst, digits[exp+1:]...)
}

// javaDigits returns the significant digits of f and the decimal exponent of the first digit. Java prints at least two
// digits; if one is sufficient, it prints the two that are nearest to f (4.9E-324).
func javaDigits(f float64, bitSize int) (string, int) {
	text := strconv.FormatFloat(f, 'e', -1, bitSize)
	if text[1] == 'e' {
		two := strconv.FormatFloat(f, 'e', 1, bitSize)
		if back, err := strconv.ParseFloat(two, bitSize); err == nil && back == f && two[2] != '0' {
			text = two
		}
	}
	digits := text[:1]
	e := 1
	if text[1] == '.' {
		for e = 2; text[e] != 'e'; e++ {
		}
		digits += text[2:e]
	}
	exp, err := strconv.Atoi(text[e+1:])
	if err != nil {
		panic("spark: strconv printed the exponent of a float as " + text) // cannot happen
	}
	return digits, exp
}
