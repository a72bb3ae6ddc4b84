package textrows

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet"

	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/internal/civil"
)

const (
	secondsPerDay = 86_400
	// The days from 1970 to the years 1 and 10000. The years between them have four digits and no sign.
	firstDay, endDay = -719_162, 2_932_897
)

func printDate(dst, v []byte) []byte { return appendDate(dst, int64(int32(le.Uint32(v)))) }

// appendDate returns nil for a day outside the years 1 to 9999.
func appendDate(dst []byte, days int64) []byte {
	if days < firstDay || days >= endDay {
		return nil
	}
	year, month, day := civil.Date(days)
	digits := eightDigits(uint64(year)*1e4+uint64(month*100+day)) | zeros
	dst = le.AppendUint64(dst, digits&0xffffffff|'-'<<32|digits>>32&0xffff<<40|'-'<<56)
	return le.AppendUint16(dst, uint16(digits>>48))
}

// timestampPrinter returns nil for seconds, which no leaf stores. The divisors are constants, which is several times
// faster than a division by a variable.
func timestampPrinter(physical parquet.Type, t *arrow.TimestampType) func(dst, v []byte) []byte {
	zoned := t.TimeZone != ""
	switch {
	case physical == parquet.Types.Int96:
		return func(dst, v []byte) []byte {
			nanos, days := le.Uint64(v), int64(int32(le.Uint32(v[8:])))-spark.JulianEpoch
			if nanos >= secondsPerDay*1e9 || nanos%1000 != 0 {
				return nil
			}
			return appendTimestamp(dst, days*secondsPerDay+int64(nanos/1e9), int64(nanos%1e9), zoned)
		}
	case t.Unit == arrow.Millisecond:
		return func(dst, v []byte) []byte {
			ticks := int64(le.Uint64(v))
			return appendTimestamp(dst, ticks/1e3, ticks%1e3*1e6, zoned)
		}
	case t.Unit == arrow.Microsecond:
		return func(dst, v []byte) []byte {
			ticks := int64(le.Uint64(v))
			return appendTimestamp(dst, ticks/1e6, ticks%1e6*1e3, zoned)
		}
	case t.Unit == arrow.Nanosecond:
		return func(dst, v []byte) []byte {
			ticks := int64(le.Uint64(v))
			return appendTimestamp(dst, ticks/1e9, ticks%1e9, zoned)
		}
	}
	return nil
}

// appendTimestamp appends the sum of seconds and nanoseconds, which are less than a second and may be negative. It
// returns nil outside the years 1 to 9999.
func appendTimestamp(dst []byte, seconds, nanos int64, zoned bool) []byte {
	if nanos < 0 {
		seconds, nanos = seconds-1, nanos+1e9
	}
	days := civil.FloorDiv(seconds, secondsPerDay)
	dst = appendDate(dst, days)
	if dst == nil {
		return nil
	}
	s := uint64(seconds - days*secondsPerDay)
	const colons = ':'<<16 | ':'<<40 // each replaces a zero of HH0MM0SS
	dst = le.AppendUint64(append(dst, 'T'), eightDigits(s/3600*1e6+s/60%60*1e3+s%60)|zeros|colons)
	switch first, last := uint64(nanos)/10, uint64(nanos)%10; {
	case last != 0:
		dst = append(le.AppendUint64(append(dst, '.'), eightDigits(first)|zeros), byte('0'+last))
	case first != 0:
		dst = appendFraction(dst, first)
	}
	if zoned {
		dst = append(dst, 'Z')
	}
	return dst
}
