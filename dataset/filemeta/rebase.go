package filemeta

import (
	"encoding/binary"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/internal/civil"
)

// rebaseDay converts a day of the Julian calendar to the day with the same date in the Gregorian calendar. If the date
// does not exist there, 29 February becomes 1 March, as in Spark.
func rebaseDay(day int64) int64 {
	if day >= firstDay {
		return day
	}
	// Years begin in March here, so that the leap day is the last day of the year. Year 0 begins two days earlier in
	// the Julian calendar than in the Gregorian calendar.
	const fourYears = 4*365 + 1
	since := day + 719_470 // days since 0000-03-01 of the Julian calendar
	cycle := civil.FloorDiv(since, fourYears)
	inCycle := since - cycle*fourYears
	year := min(inCycle/365, 3)
	dayOfYear := inCycle - year*365
	month := (5*dayOfYear + 2) / 153 // 0 is March
	dayOfMonth := dayOfYear - (153*month+2)/5 + 1
	y := cycle*4 + year
	month += 3
	if month > 12 {
		month, y = month-12, y+1
	}
	return civil.Days(y, int(month), int(dayOfMonth))
}

// rebaser returns a function that converts values of a leaf from the Julian to the Gregorian calendar.
func rebaser(c *schema.Column) func(dst, v []byte) []byte {
	switch datedOf(c) {
	case days:
		return func(dst, v []byte) []byte {
			return binary.LittleEndian.AppendUint32(dst, uint32(rebaseDay(int64(int32(binary.LittleEndian.Uint32(v))))))
		}
	case int96Stamps:
		return func(dst, v []byte) []byte {
			day := int64(int32(binary.LittleEndian.Uint32(v[8:]))) - spark.JulianEpoch
			return binary.LittleEndian.AppendUint32(append(dst, v[:8]...), uint32(rebaseDay(day)+spark.JulianEpoch))
		}
	}
	perDay := 86_400_000_000 * perMicro(c).up / perMicro(c).down
	return func(dst, v []byte) []byte {
		t := int64(binary.LittleEndian.Uint64(v))
		day := civil.FloorDiv(t, perDay)
		return binary.LittleEndian.AppendUint64(dst, uint64(t+(rebaseDay(day)-day)*perDay))
	}
}

// isRecent reports whether a value of a leaf is equal in both calendars, in every time zone.
func isRecent(c *schema.Column, v []byte) bool {
	if datedOf(c) == int96Stamps {
		return int64(int32(binary.LittleEndian.Uint32(v[8:])))-spark.JulianEpoch >= firstStamp/86_400_000_000
	}
	return int64(binary.LittleEndian.Uint64(v)) >= firstStamp/perMicro(c).down*perMicro(c).up
}
