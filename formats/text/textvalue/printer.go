package textvalue

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"math"
	"math/big"
	"strconv"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/extensions"

	"github.com/sluice-engine/sluice/formats/sqltype"
	"github.com/sluice-engine/sluice/internal/civil"
	"github.com/sluice-engine/sluice/internal/decimal"
	"github.com/sluice-engine/sluice/internal/half"
)

// Printer appends the text of element i of the array it was made for. The element is not null. The
// error states that the value has no text that would be read back unchanged.
type Printer func(dst []byte, i int) ([]byte, error)

// NewPrinter returns the printer of an array, which must stay valid as long as the printer. f may be nil. A type that
// Supports refuses is an error.
func NewPrinter(a arrow.Array, f *Formats) (Printer, error) {
	if f == nil {
		f = &Formats{}
	}
	if p := printNumbers(a); p != nil {
		return p, nil
	}
	if p := printTimes(a, f); p != nil {
		return p, nil
	}
	switch a := a.(type) {
	case *array.Null:
		return func(dst []byte, _ int) ([]byte, error) { return dst, nil }, nil
	case *array.Boolean:
		return func(dst []byte, i int) ([]byte, error) { return strconv.AppendBool(dst, a.Value(i)), nil }, nil
	case *array.FixedSizeBinary:
		return printBase64(a.Value), nil
	case *array.Dictionary:
		values, err := NewPrinter(a.Dictionary(), f)
		if err != nil {
			return nil, err
		}
		return func(dst []byte, i int) ([]byte, error) { return values(dst, a.GetValueIndex(i)) }, nil
	case *array.RunEndEncoded:
		values, err := NewPrinter(a.Values(), f)
		if err != nil {
			return nil, err
		}
		return func(dst []byte, i int) ([]byte, error) { return values(dst, a.GetPhysicalIndex(i)) }, nil
	case *extensions.UUIDArray:
		return func(dst []byte, i int) ([]byte, error) { return append(dst, a.Value(i).String()...), nil }, nil
	case *PeriodArray:
		return a.printer(), nil
	case array.ExtensionArray:
		return NewPrinter(a.Storage(), f)
	}
	return printBytes(a)
}

// IsNull reports whether element i has no value: for dictionaries and runs, the value that they refer
// to is checked too.
func IsNull(a arrow.Array, i int) bool {
	switch a := a.(type) {
	case *array.Dictionary:
		return a.IsNull(i) || IsNull(a.Dictionary(), a.GetValueIndex(i))
	case *array.RunEndEncoded:
		return IsNull(a.Values(), a.GetPhysicalIndex(i))
	case *array.Null:
		return true
	case array.ExtensionArray:
		return IsNull(a.Storage(), i)
	}
	return a.IsNull(i)
}

func printBytes(a arrow.Array) (Printer, error) {
	switch a := a.(type) {
	case *array.String:
		return printText(a.Value), nil
	case *array.LargeString:
		return printText(a.Value), nil
	case *array.StringView:
		return printText(a.Value), nil
	case *array.Binary:
		return printBase64(a.Value), nil
	case *array.LargeBinary:
		return printBase64(a.Value), nil
	case *array.BinaryView:
		return printBase64(a.Value), nil
	}
	return nil, fmt.Errorf("%s has no text", sqltype.Name(a.DataType()))
}

func printText(value func(int) string) Printer {
	return func(dst []byte, i int) ([]byte, error) { return append(dst, value(i)...), nil }
}

func printBase64(value func(int) []byte) Printer {
	return func(dst []byte, i int) ([]byte, error) { return base64.StdEncoding.AppendEncode(dst, value(i)), nil }
}

func printInts[T int8 | int16 | int32 | int64](values []T) Printer {
	return func(dst []byte, i int) ([]byte, error) { return strconv.AppendInt(dst, int64(values[i]), 10), nil }
}

func printUints[T uint8 | uint16 | uint32 | uint64](values []T) Printer {
	return func(dst []byte, i int) ([]byte, error) { return strconv.AppendUint(dst, uint64(values[i]), 10), nil }
}

func printNumbers(a arrow.Array) Printer {
	switch a := a.(type) {
	case *array.Int8:
		return printInts(a.Int8Values())
	case *array.Int16:
		return printInts(a.Int16Values())
	case *array.Int32:
		return printInts(a.Int32Values())
	case *array.Int64:
		return printInts(a.Int64Values())
	case *array.Uint8:
		return printUints(a.Uint8Values())
	case *array.Uint16:
		return printUints(a.Uint16Values())
	case *array.Uint32:
		return printUints(a.Uint32Values())
	case *array.Uint64:
		return printUints(a.Uint64Values())
	case *array.Float64:
		return func(dst []byte, i int) ([]byte, error) { return AppendFloat(dst, a.Value(i), 64), nil }
	case *array.Float32:
		return func(dst []byte, i int) ([]byte, error) { return AppendFloat(dst, float64(a.Value(i)), 32), nil }
	case *array.Float16:
		return func(dst []byte, i int) ([]byte, error) {
			return AppendFloat(dst, float64(half.Float(a.Value(i).Uint16())), 32), nil
		}
	case *array.Decimal32:
		return printSmallDecimal(a.DataType(), func(i int) int64 { return int64(a.Value(i)) })
	case *array.Decimal64:
		return printSmallDecimal(a.DataType(), func(i int) int64 { return int64(a.Value(i)) })
	case *array.Decimal128:
		scale := scaleOf(a.DataType())
		return func(dst []byte, i int) ([]byte, error) {
			v := a.Value(i)
			if hi, lo := v.HighBits(), int64(v.LowBits()); hi == lo>>63 { // it fits into 64 bits
				return appendSmall(dst, lo, scale), nil
			}
			return appendBig(dst, v.BigInt(), scale), nil
		}
	case *array.Decimal256:
		scale := scaleOf(a.DataType())
		return func(dst []byte, i int) ([]byte, error) { return appendBig(dst, a.Value(i).BigInt(), scale), nil }
	}
	return nil
}

func scaleOf(dt arrow.DataType) int { return int(dt.(arrow.DecimalType).GetScale()) } //nolint:errcheck // of a decimal array

func printSmallDecimal(dt arrow.DataType, value func(int) int64) Printer {
	scale := scaleOf(dt)
	return func(dst []byte, i int) ([]byte, error) {
		return appendSmall(dst, value(i), scale), nil
	}
}

func appendSmall(dst []byte, v int64, scale int) []byte {
	var buf [20]byte
	return decimal.AppendText(dst, strconv.AppendInt(buf[:0], v, 10), scale)
}

func appendBig(dst []byte, x *big.Int, scale int) []byte {
	return decimal.AppendText(dst, x.Append(nil, 10), scale)
}

// AppendFloat prints the shortest number that is read back as v, with a point or an exponent to
// distinguish it from a whole number.
func AppendFloat(dst []byte, v float64, size int) []byte {
	switch {
	case math.IsNaN(v):
		return append(dst, "NaN"...)
	case math.IsInf(v, 1):
		return append(dst, "Infinity"...)
	case math.IsInf(v, -1):
		return append(dst, "-Infinity"...)
	}
	if abs := math.Abs(v); abs != 0 && (abs < 1e-6 || abs >= 1e16) {
		return strconv.AppendFloat(dst, v, 'e', -1, size)
	}
	start := len(dst)
	dst = strconv.AppendFloat(dst, v, 'f', -1, size)
	if bytes.IndexByte(dst[start:], '.') >= 0 {
		return dst
	}
	return append(dst, ".0"...)
}

func printTimes(a arrow.Array, f *Formats) Printer {
	switch a := a.(type) {
	case *array.Date32:
		return printDays(func(i int) (int64, bool) { return int64(a.Value(i)), true }, f.Date)
	case *array.Date64:
		return printDays(func(i int) (int64, bool) {
			const perDay = secondsPerDay * 1000
			v := int64(a.Value(i))
			return civil.FloorDiv(v, perDay), v%perDay == 0
		}, f.Date)
	case *array.Time32:
		per := perSecond(a.DataType().(*arrow.Time32Type).Unit) //nolint:errcheck // of this array
		return printClock(func(i int) int64 { return int64(a.Value(i)) }, per)
	case *array.Time64:
		per := perSecond(a.DataType().(*arrow.Time64Type).Unit) //nolint:errcheck // of this array
		return printClock(func(i int) int64 { return int64(a.Value(i)) }, per)
	case *array.Timestamp:
		dt := a.DataType().(*arrow.TimestampType) //nolint:errcheck // of this array
		return printStamps(a, perSecond(dt.Unit), dt.TimeZone != "", f.Timestamp)
	}
	return nil
}

func printDays(value func(int) (int64, bool), p *Pattern) Printer {
	return func(dst []byte, i int) ([]byte, error) {
		v, whole := value(i)
		if !whole {
			return dst, Misfit("is not a whole day, but its type is date; cast it to timestamp")
		}
		if p == nil {
			return checkYear(civil.AppendDate(dst, v), v)
		}
		m := moment{}
		m.year, m.month, m.day = civil.Date(v)
		return p.appendChecked(dst, &m)
	}
}

func checkYear(dst []byte, days int64) ([]byte, error) {
	if days > maxYear*365 || days < -maxYear*365 { // slightly stricter than the year
		return dst, errYear
	}
	return dst, nil
}

const errYear = Misfit("is in a year that the format cannot write")

func printClock(value func(int) int64, perSecond int64) Printer {
	return func(dst []byte, i int) ([]byte, error) {
		v := value(i)
		if v < 0 || v >= secondsPerDay*perSecond {
			return dst, Misfit("is not a time of day: it is outside 0 to 24 hours")
		}
		return civil.AppendClock(dst, v, perSecond), nil
	}
}

func printStamps(a *array.Timestamp, perSecond int64, zoned bool, p *Pattern) Printer {
	return func(dst []byte, i int) ([]byte, error) {
		v := int64(a.Value(i))
		if p == nil {
			dst = civil.AppendTimestamp(dst, v, perSecond, 'T')
			if zoned {
				dst = append(dst, 'Z')
			}
			return checkYear(dst, civil.FloorDiv(v, perSecond*secondsPerDay))
		}
		m := momentOf(v, perSecond)
		m.zoned = zoned
		return p.appendChecked(dst, &m)
	}
}

// appendChecked prints a moment and checks that nothing was lost: a pattern can lack seconds, or have a year of two
// digits.
func (p *Pattern) appendChecked(dst []byte, m *moment) ([]byte, error) {
	start := len(dst)
	if m.year < -maxYear || m.year > maxYear {
		return dst, errYear
	}
	dst = p.append(dst, m)
	var back moment
	ok := p.parse(dst[start:], &back)
	if !ok || back.year != m.year || back.month != m.month || back.day != m.day ||
		back.hour != m.hour || back.minute != m.minute || back.second != m.second || back.nano != m.nano {
		return dst, Misfit(fmt.Sprintf("cannot be written in the form %q without loss", p.text))
	}
	return dst, nil
}
