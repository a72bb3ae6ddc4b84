package textvalue

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/decimal"
	"github.com/apache/arrow-go/v18/arrow/decimal128"
	"github.com/apache/arrow-go/v18/arrow/decimal256"
	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/formats/sqltype"
	"github.com/sluice-engine/sluice/internal/civil"
)

// Appender appends the value that a text stands for to the builder it was made for. On an error, a
// Misfit, nothing was appended. The text is not retained.
type Appender func(text []byte) error

// NewAppender returns the appender of a builder. f may be nil. The error states that the builder's type has no text, or
// that ReadsAs does not return such a type.
func NewAppender(b array.Builder, f *Formats) (Appender, error) {
	if f == nil {
		f = &Formats{}
	}
	if a := numbers(b, f); a != nil {
		return spelled(b, f, a), nil
	}
	if a := times(b, f); a != nil {
		return a, nil
	}
	if a := bytesLike(b); a != nil {
		return a, nil
	}
	switch b := b.(type) {
	case *array.NullBuilder:
		return func([]byte) error { return Misfit("is in a column of type void, which can hold only nulls") }, nil
	case *array.BooleanBuilder:
		return parsed(NewBools(f), b.Append), nil
	case interface{ StorageBuilder() array.Builder }:
		return extension(b.(array.Builder), b.StorageBuilder(), f) //nolint:errcheck // b is a builder
	}
	return nil, fmt.Errorf("values of type %s cannot be read from text", sqltype.Name(b.Type()))
}

// ErrUTF8 is the error of a text that is damaged or in another encoding. No other type of the column helps.
const ErrUTF8 = Misfit("is not UTF-8")

const (
	errBool   = Misfit("is not a boolean (true or false)")
	errBase64 = Misfit("is not base64")
	errUUID   = Misfit("is not a uuid")
	errJSON   = Misfit("is not valid JSON")
)

// NewBools returns a function that reads booleans as an Appender does.
func NewBools(f *Formats) func(text []byte) (bool, error) {
	if f.True == "" {
		return parseBool
	}
	yes, no := []byte(f.True), []byte(f.False)
	return func(text []byte) (bool, error) {
		word := trim(text)
		if isTrue := bytes.EqualFold(word, yes); isTrue || bytes.EqualFold(word, no) {
			return isTrue, nil
		}
		return parseBool(text)
	}
}

// boolWords are the first four bytes of true and false in each spelling, by their length.
var boolWords = [2][3][4]byte{
	{[4]byte([]byte("true")), [4]byte([]byte("True")), [4]byte([]byte("TRUE"))},
	{[4]byte([]byte("fals")), [4]byte([]byte("Fals")), [4]byte([]byte("FALS"))},
}

// parseBool has no branch that depends on the value, because it would be mispredicted.
func parseBool(b []byte) (bool, error) {
	b = trim(b)
	if length := uint(len(b) - len("true")); length < 2 {
		for i, word := range &boolWords[length] {
			if word == [4]byte(b) && b[len(b)-1] == "eeE"[i] {
				return length == 0, nil
			}
		}
	}
	return false, errBool
}

// signedInts is the appender of a builder of whole numbers up to 64 bits with a sign.
func signedInts[T int8 | int16 | int32 | int64](b interface{ Append(T) }, lo, hi int64) Appender {
	return func(text []byte) error {
		v, err := parseInt(text, lo, hi)
		if err != nil {
			return err
		}
		b.Append(T(v))
		return nil
	}
}

func unsignedInts[T uint8 | uint16 | uint32 | uint64](b interface{ Append(T) }, hi uint64) Appender {
	return func(text []byte) error {
		v, err := parseUint(text, hi)
		if err != nil {
			return err
		}
		b.Append(T(v))
		return nil
	}
}

// parsed returns an appender that adds what parse returns.
func parsed[T any](parse func(text []byte) (T, error), add func(T)) Appender {
	return func(text []byte) error {
		v, err := parse(text)
		if err != nil {
			return err
		}
		add(v)
		return nil
	}
}

func numbers(b array.Builder, f *Formats) Appender {
	switch b := b.(type) {
	case *array.Int8Builder:
		return signedInts(b, math.MinInt8, math.MaxInt8)
	case *array.Int16Builder:
		return signedInts(b, math.MinInt16, math.MaxInt16)
	case *array.Int32Builder:
		return signedInts(b, math.MinInt32, math.MaxInt32)
	case *array.Int64Builder:
		return signedInts(b, math.MinInt64, math.MaxInt64)
	case *array.Uint8Builder:
		return unsignedInts(b, math.MaxUint8)
	case *array.Uint16Builder:
		return unsignedInts(b, math.MaxUint16)
	case *array.Uint32Builder:
		return unsignedInts(b, math.MaxUint32)
	case *array.Uint64Builder:
		return unsignedInts(b, math.MaxUint64)
	case *array.Float64Builder:
		return parsed(f.float64s(), b.Append)
	case *array.Float32Builder:
		return parsed(f.float32s(), func(v float64) { b.Append(float32(v)) })
	case *array.Float16Builder:
		return parsed(f.halves(), b.Append)
	}
	return decimals(b)
}

func decimals(b array.Builder) Appender {
	dt, ok := b.Type().(arrow.DecimalType)
	if !ok || dt.GetScale() < 0 {
		return nil
	}
	scale, precision := int(dt.GetScale()), int(dt.GetPrecision())
	small := func(text []byte) (int64, error) {
		v, large, err := ParseDecimal(text, scale, precision)
		if large != nil {
			return 0, errDigits
		}
		return v, err
	}
	switch b := b.(type) {
	case *array.Decimal32Builder:
		return parsed(small, func(v int64) { b.Append(decimal.Decimal32(v)) })
	case *array.Decimal64Builder:
		return parsed(small, func(v int64) { b.Append(decimal.Decimal64(v)) })
	case *array.Decimal128Builder:
		return func(text []byte) error {
			v, large, err := ParseDecimal(text, scale, precision)
			if large != nil {
				b.Append(decimal128.FromBigInt(large))
			} else if err == nil {
				b.Append(decimal128.FromI64(v))
			}
			return err
		}
	case *array.Decimal256Builder:
		parse := func(text []byte) (*big.Int, error) { return parseDecimal(trim(text), scale, precision) }
		return parsed(parse, func(x *big.Int) { b.Append(decimal256.FromBigInt(x)) })
	}
	return nil
}

// bytesLike are the appenders of texts and bytes.
func bytesLike(b array.Builder) Appender {
	switch b := b.(type) {
	case *array.StringBuilder:
		return utf8Text(b.BinaryBuilder)
	case *array.LargeStringBuilder:
		return utf8Text(b.BinaryBuilder)
	case *array.BinaryBuilder:
		return base64Bytes(b.Append, -1)
	case *array.FixedSizeBinaryBuilder:
		width := b.Type().(*arrow.FixedSizeBinaryType).ByteWidth //nolint:errcheck // of this builder
		return base64Bytes(b.Append, width)
	}
	return nil
}

func utf8Text(b *array.BinaryBuilder) Appender {
	return func(text []byte) error {
		if !utf8.Valid(text) {
			return ErrUTF8
		}
		b.Append(text)
		return nil
	}
}

func base64Bytes(add func([]byte), width int) Appender {
	var buf []byte
	return func(text []byte) error {
		var err error
		buf, err = base64.StdEncoding.AppendDecode(buf[:0], trim(text))
		switch {
		case err != nil:
			return errBase64
		case width >= 0 && len(buf) != width:
			return Misfit(fmt.Sprintf("is %d bytes in base64, but its type has %d", len(buf), width))
		}
		add(buf)
		return nil
	}
}

// extension handles the types with a text form of their own; others use that of their storage type.
func extension(b, storage array.Builder, f *Formats) (Appender, error) {
	dt, ok := b.Type().(arrow.ExtensionType)
	if ok && dt.ExtensionName() == "arrow.uuid" {
		if b, ok := storage.(*array.FixedSizeBinaryBuilder); ok {
			return parsed(ParseUUID, func(v uuid.UUID) { b.Append(v[:]) }), nil
		}
	}
	if p, is := dt.(*PeriodType); is {
		if b, ok := storage.(*array.Int64Builder); ok {
			return p.appender(b), nil
		}
	}
	appendStorage, err := NewAppender(storage, f)
	if err != nil || !ok || dt.ExtensionName() != "arrow.json" {
		return appendStorage, err
	}
	return func(text []byte) error {
		if !json.Valid(text) {
			return errJSON
		}
		return appendStorage(text)
	}, nil
}

// times are the appenders of days, times and points in time.
func times(b array.Builder, f *Formats) Appender {
	switch b := b.(type) {
	case *array.Date32Builder:
		return parsed(NewTimes(b.Type(), f), func(v int64) { b.Append(arrow.Date32(v)) })
	case *array.Date64Builder:
		const most = math.MaxInt64 / (secondsPerDay * 1000)
		return parsed(days(f, -most, most), func(v int64) { b.Append(arrow.Date64(v * secondsPerDay * 1000)) })
	case *array.Time32Builder:
		return parsed(NewTimes(b.Type(), f), func(v int64) { b.Append(arrow.Time32(v)) })
	case *array.Time64Builder:
		return parsed(NewTimes(b.Type(), f), func(v int64) { b.Append(arrow.Time64(v)) })
	case *array.TimestampBuilder:
		return stamps(b, f)
	}
	return nil
}

func days(f *Formats, lo, hi int64) func(text []byte) (int64, error) {
	p := f.Date
	return orCounts(NewCounts(f.Unit, oneDay, false), func(text []byte) (int64, error) {
		text = trim(text)
		if p == nil {
			v, ok := parseDay(text)
			if !ok {
				return 0, errDate
			}
			if v < lo || v > hi {
				return 0, errRange
			}
			return v, nil
		}
		var m moment
		if !p.parse(text, &m) {
			return 0, Misfit(fmt.Sprintf("is not a date in the format %q", p.text))
		}
		if m.hour != 0 || m.minute != 0 || m.second != 0 || m.nano != 0 || m.zoned {
			return 0, errTimeOfDay
		}
		return civil.Days(m.year, m.month, m.day), nil // years of eight digits at most
	})
}

func clock(unit arrow.TimeUnit, f *Formats) func(text []byte) (int64, error) {
	return orCounts(NewCounts(f.Unit, unit.Multiplier(), true),
		func(text []byte) (int64, error) { return parseTime(trim(text), perSecond(unit)) })
}

func stamps(b *array.TimestampBuilder, f *Formats) Appender {
	read := NewStamps(b.Type().(*arrow.TimestampType), f) //nolint:errcheck // of this builder
	return parsed(read, func(v int64) { b.Append(arrow.Timestamp(v)) })
}
