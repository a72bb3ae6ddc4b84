// Package textvalue parses texts into Arrow builders and prints Arrow values as text, for CSV and NDJSON.
//
// A printed value is read back unchanged: floats have the fewest digits that identify them, decimals all digits
// of their scale, points in time are in UTC with a Z, binary is in base64.
package textvalue

import (
	"fmt"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/sqltype"
)

// Misfit is the reason why a text is not a value of a type. It follows the text in a message: `"x" is not a
// number`.
type Misfit string

func (m Misfit) Error() string { return string(m) }

// Formats are the forms of values in a text. Those of dates and timestamps apply to reading and writing. The zero value
// is ISO 8601, and numbers as programs print them.
type Formats struct {
	Date      *Pattern
	Timestamp *Pattern
	// Decimal is the decimal sign of numbers that can have separators between thousands; 0 is a point, and no separators.
	// It applies to reading only, as do True and False, the words for booleans besides true and false.
	Decimal     byte
	True, False string
	// Strict refuses numbers that inference keeps as text, such as 01067, with ErrCode, local times among points in time
	// with ErrNoZone, and numbers that a float would round with ErrRounded. It is for columns whose type the user has not
	// set.
	Strict bool
	// Exact also refuses the numbers that a double would round. It is for columns that tell rows apart.
	Exact bool
	// Unit is that of numbers in a column of timestamps, dates or times of day; 0 refuses numbers.
	Unit time.Duration
	// Truncates drops the digits of a timestamp that its type cannot store.
	Truncates bool
	// AnyZone gives a column without a zone the time in UTC for a text with an offset, instead of refusing that.
	AnyZone bool
}

// SetPatterns sets the patterns of dates and timestamps that are not set yet. An empty text sets none.
func (f *Formats) SetPatterns(date, timestamp string) (err error) {
	if date != "" && f.Date == nil {
		if f.Date, err = NewPattern(date); err != nil {
			return err
		}
	}
	if timestamp != "" && f.Timestamp == nil {
		f.Timestamp, err = NewPattern(timestamp)
	}
	return err
}

// Supports returns nil if values of the type have a text form. The error advises what to do instead. Lists,
// structs and maps have none; a format that can write them calls Supports for their elements.
func Supports(dt arrow.DataType) error {
	switch dt := dt.(type) {
	case *arrow.NullType, *arrow.BooleanType,
		*arrow.Int8Type, *arrow.Int16Type, *arrow.Int32Type, *arrow.Int64Type,
		*arrow.Uint8Type, *arrow.Uint16Type, *arrow.Uint32Type, *arrow.Uint64Type,
		*arrow.Float16Type, *arrow.Float32Type, *arrow.Float64Type,
		*arrow.StringType, *arrow.LargeStringType, *arrow.StringViewType,
		*arrow.BinaryType, *arrow.LargeBinaryType, *arrow.BinaryViewType, *arrow.FixedSizeBinaryType,
		*arrow.Date32Type, *arrow.Date64Type, *arrow.Time32Type, *arrow.Time64Type, *arrow.TimestampType:
		return nil
	case arrow.DecimalType:
		if dt.GetScale() < 0 {
			return fmt.Errorf("%s has a negative scale, which has no text; cast it", sqltype.Name(dt))
		}
		return nil
	case *arrow.DictionaryType:
		return Supports(dt.ValueType)
	case *arrow.RunEndEncodedType:
		return Supports(dt.Encoded())
	case arrow.ExtensionType:
		return Supports(dt.StorageType())
	}
	return fmt.Errorf("%s has no text", sqltype.Name(dt))
}

// ReadsAs is the type that a text format returns for a written type: a text does not preserve the layout in
// memory (views, dictionaries, runs).
func ReadsAs(dt arrow.DataType) arrow.DataType {
	switch dt := dt.(type) {
	case *arrow.StringViewType, *PeriodType:
		return arrow.BinaryTypes.String
	case *arrow.BinaryViewType:
		return arrow.BinaryTypes.Binary
	case *arrow.DictionaryType:
		return ReadsAs(dt.ValueType)
	case *arrow.RunEndEncodedType:
		return ReadsAs(dt.Encoded())
	case *arrow.ListViewType:
		return arrow.ListOfField(fieldAs(dt.ElemField()))
	case *arrow.LargeListViewType:
		return arrow.LargeListOfField(fieldAs(dt.ElemField()))
	}
	return record.WithFields(dt, fieldAs)
}

func fieldAs(f arrow.Field) arrow.Field {
	f.Type = ReadsAs(f.Type)
	return f
}

// perSecond is how many units a second has.
func perSecond(u arrow.TimeUnit) int64 {
	return [...]int64{1, 1_000, 1_000_000, 1_000_000_000}[u]
}
