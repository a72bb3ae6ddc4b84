// Package transform computes the partition of a row of a table. It implements the partition transforms of the Iceberg
// specification on values in PLAIN form (byte arrays without their length); Delta has only the transform identity.
//
// The path of a partition, such as ts_day=2026-03-01/kind=buy, identifies it in a shuffle. Unlike the name of a Hive
// directory it loses nothing: Spec.Values returns the values from which it was made.
package transform

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/parquet/schema"
	"github.com/twmb/murmur3"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/civil"
	"github.com/sluice-engine/sluice/internal/decimal"
)

// Names of the transforms. Bucket and Truncate are followed by a number in brackets, as in bucket[16].
const (
	Identity = "identity"
	Bucket   = "bucket"
	Truncate = "truncate"
	Year     = "year"
	Month    = "month"
	Day      = "day"
	Hour     = "hour"
	Void     = "void"
)

const (
	epochYear      = 1970
	monthsPerYear  = 12
	hoursPerDay    = 24
	secondsPerHour = 3600
	secondsPerDay  = hoursPerDay * secondsPerHour
	microsPerSec   = 1_000_000
)

// Transform is a transform of the values of one leaf. It has no state; several goroutines may use it.
type Transform struct {
	name     string
	number   int64 // of buckets, or the width
	from, to valueType
}

// New returns the transform with a name of the specification, such as day or truncate[4].
func New(text string, source *schema.Column) (*Transform, error) {
	t := &Transform{name: text}
	if name, rest, found := strings.Cut(text, "["); found || name == Bucket || name == Truncate {
		digits, closed := strings.CutSuffix(rest, "]")
		number, err := strconv.ParseInt(digits, 10, 32)
		takesNumber := name == Bucket || name == Truncate
		if !takesNumber || !closed || err != nil || number < 1 {
			return nil, fmt.Errorf("the transform %q is not known", text)
		}
		t.name, t.number = name, number
	}
	t.from = typeOf(source)
	t.to = t.from
	from := t.from.kind
	applies := from == kindDate || from == kindTimestamp
	switch t.name {
	case Identity:
		applies = from != kindOther
	case Void:
		applies = true
	case Bucket:
		t.to = valueType{kind: kindInteger, width: 4}
		applies = from != kindOther && from != kindBoolean && from != kindFloat
	case Truncate:
		applies = from == kindInteger || from == kindDecimal || from == kindText || from == kindBinary
	case Year:
		t.to = valueType{kind: kindYear, width: 4}
	case Month:
		t.to = valueType{kind: kindMonth, width: 4}
	case Day:
		t.to = valueType{kind: kindDate, width: 4}
	case Hour:
		t.to = valueType{kind: kindHour, width: 4}
		applies = from == kindTimestamp
	default:
		return nil, fmt.Errorf("the transform %q is not known", text)
	}
	if !applies {
		return nil, fmt.Errorf("the transform %s does not apply to column %q of type %s", text, source.Path(),
			parquet.Describe(source.SchemaNode()))
	}
	return t, nil
}

// Apply returns the result for a value that is not null; it is null only for the transform void. The result is a part
// of v, or is appended to buf. It is a 32-bit integer for bucket and the parts of times, and otherwise has the type of
// v. The error is that of a truncated decimal with more digits than its type.
func (t *Transform) Apply(buf, v []byte) (result []byte, null bool, err error) {
	switch t.name {
	case Identity:
		return v, false, nil
	case Void:
		return nil, true, nil
	case Truncate:
		result, err = t.truncate(buf, v)
		return result, false, err
	case Bucket:
		return t.to.appendInteger(buf, int64(t.hash(v)&math.MaxInt32)%t.number), false, nil
	}
	return t.to.appendInteger(buf, t.timePart(t.from.integer(v))), false, nil
}

// SamePeriod reports whether the transform is a part of times, and has one result for two values. It then has that
// result for all values between them.
func (t *Transform) SamePeriod(a, b []byte) bool {
	isPart := t.name == Year || t.name == Month || t.name == Day || t.name == Hour
	return isPart && t.timePart(t.from.integer(a)) == t.timePart(t.from.integer(b))
}

// hash returns the hash of Appendix B of the specification. It does not change when the type of a column is promoted.
func (t *Transform) hash(v []byte) uint32 {
	switch t.from.kind {
	case kindText, kindBinary, kindFixed:
		return murmur3.Sum32(v)
	case kindDecimal:
		if !t.from.bigEndian {
			v = binary.BigEndian.AppendUint64(make([]byte, 0, 8), uint64(t.from.integer(v)))
		}
		return murmur3.Sum32(decimal.Shortest(v))
	}
	n := t.from.integer(v)
	if t.from.perSecond > microsPerSec {
		n = civil.FloorDiv(n, t.from.perSecond/microsPerSec)
	}
	var long [8]byte
	binary.LittleEndian.PutUint64(long[:], uint64(n))
	return murmur3.Sum32(long[:])
}

// timePart returns the years, months, days or hours from 1970 to a date or a timestamp, rounded down.
func (t *Transform) timePart(n int64) int64 {
	if t.name == Hour {
		return civil.FloorDiv(n, t.from.perSecond*secondsPerHour)
	}
	if t.from.kind == kindTimestamp {
		n = civil.FloorDiv(n, t.from.perSecond*secondsPerDay)
	}
	if t.name == Day {
		return n
	}
	year, month, _ := civil.Date(n)
	if t.name == Year {
		return year - epochYear
	}
	return (year-epochYear)*monthsPerYear + int64(month-1)
}

func (t *Transform) truncate(buf, v []byte) ([]byte, error) {
	switch t.from.kind {
	case kindBinary:
		return v[:min(int64(len(v)), t.number)], nil
	case kindText:
		end := 0
		for n := t.number; n > 0 && end < len(v); n-- {
			_, size := utf8.DecodeRune(v[end:])
			end += size
		}
		return v[:end], nil
	case kindDecimal:
		n := t.from.unscaled(v)
		n.Sub(n, new(big.Int).Mod(n, big.NewInt(t.number)))
		if n.CmpAbs(t.from.limit) >= 0 {
			return nil, fmt.Errorf("truncate[%d] of the value %s has more digits than the type of the column", t.number,
				t.from.appendText(nil, v))
		}
		return t.from.appendUnscaled(buf, n), nil
	}
	// The arithmetic wraps around in the width of the type, as that of Iceberg's readers does.
	n := t.from.integer(v)
	if t.from.width == 4 {
		n, w := int32(n), int32(t.number)
		return t.from.appendInteger(buf, int64(n-(n%w+w)%w)), nil
	}
	return t.from.appendInteger(buf, n-(n%t.number+t.number)%t.number), nil
}
