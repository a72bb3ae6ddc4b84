package hive

import (
	"encoding/binary"
	"strconv"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/civil"
	"github.com/sluice-engine/sluice/internal/timezone"
	"github.com/sluice-engine/sluice/model"
)

const (
	hoursPerDay    = 24
	secondsPerHour = 60 * 60
	secondsPerDay  = hoursPerDay * secondsPerHour
)

// Times computes the values of a directory column from dates or timestamps. Timestamps are in UTC.
//
//	year   2024           a number                              with model.TimePart.Number:
//	month  2024-05-01     a date, the first day of the month    5
//	day    2024-05-17     a date                                17
//	hour   2024-05-17-13  a text                                13
//
// The values contain no character that a directory name escapes, and Spark, DuckDB and Polars
// infer these types.
type Times struct {
	leaf  *spark.Leaf
	part  model.TimePart
	ticks int64 // of the column's unit in a step
	// zone is nil for UTC. With a zone, ticks is that of a second, and seconds is that of a step.
	zone    *timezone.Zone
	seconds int64
}

// NewTimes returns an error, a *model.Failure, if a column does not have the part.
func NewTimes(column *schema.Column, part model.TimePart) (*Times, error) {
	leaf, err := spark.NewLeaf(column)
	if err != nil {
		return nil, err
	}
	t := &Times{leaf: leaf, part: part, ticks: leaf.TicksPerDay(), seconds: secondsPerDay}
	switch {
	case t.ticks == 0:
		return nil, model.Failf(model.ReasonUser,
			"partition_by: %s: column %q is not a timestamp or a date, but %s: convert it in the input, or partition by another column",
			part, column.Name(), parquet.Describe(column.SchemaNode()))
	case t.ticks == 1 && part.Unit == model.UnitHour:
		return nil, model.Failf(model.ReasonUser,
			"partition_by: %s needs a timestamp, but column %q is a date, which has no hours: use day(%s)", part,
			column.Name(), column.Name())
	case t.ticks == 1 && !part.InUTC():
		return nil, model.Failf(model.ReasonUser,
			"partition_by: %s needs a timestamp, but column %q is a date, which is the same in all zones: remove the zone",
			part, column.Name())
	case part.Unit == model.UnitHour:
		t.ticks, t.seconds = t.ticks/hoursPerDay, secondsPerHour
	}
	if part.InUTC() {
		return t, nil
	}
	t.ticks /= t.seconds
	if t.zone, err = timezone.Named(part.Zone); err != nil {
		return nil, model.Failf(model.ReasonUser, "partition_by: %w", err)
	}
	return t, nil
}

// Step returns the number of local hours since 1970 for hours, and the number of local days for the other units. Times
// with the same step have the same directory.
func (t *Times) Step(v []byte) int64 {
	n := civil.FloorDiv(t.leaf.Ticks(v), t.ticks)
	if t.zone == nil {
		return n
	}
	return civil.FloorDiv(n+t.zone.Offset(n), t.seconds)
}

// Steps fills steps with those of consecutive values of a width.
func (t *Times) Steps(steps []int64, values []byte, width int) {
	if width != 8 || t.zone != nil {
		for i := range steps {
			steps[i] = t.Step(values[i*width:][:width])
		}
		return
	}
	for i := range steps {
		steps[i] = civil.FloorDiv(int64(binary.LittleEndian.Uint64(values[8*i:])), t.ticks)
	}
}

// Number returns the value of a step for a year, or for a part with model.TimePart.Number.
func (t *Times) Number(step int64) int64 {
	if t.part.Unit == model.UnitHour {
		return step - civil.FloorDiv(step, hoursPerDay)*hoursPerDay
	}
	year, month, day := civil.Date(step)
	switch t.part.Unit {
	case model.UnitMonth:
		return int64(month)
	case model.UnitDay:
		return int64(day)
	}
	return year
}

// AppendStep appends the text of a step.
func (t *Times) AppendStep(dst []byte, step int64) []byte {
	if HasNumbers(t.part) {
		return strconv.AppendInt(dst, t.Number(step), 10)
	}
	switch t.part.Unit {
	case model.UnitYear:
		return civil.AppendYear(dst, t.Number(step))
	case model.UnitMonth:
		year, month, _ := civil.Date(step)
		return civil.AppendDate(dst, civil.Days(year, month, 1))
	case model.UnitHour:
		dst = append(civil.AppendDate(dst, civil.FloorDiv(step, hoursPerDay)), '-')
		return civil.AppendPadded(dst, t.Number(step), 2)
	}
	return civil.AppendDate(dst, step)
}

// HasNumbers reports whether the rows of a job have a part as an INT32. They have all other parts as texts.
func HasNumbers(p model.TimePart) bool { return p.Number || (p.Name != "" && p.Unit == model.UnitYear) }

// AppendValue appends the value that the rows of a job have for a time.
func (t *Times) AppendValue(dst, time []byte) []byte {
	if HasNumbers(t.part) {
		return binary.LittleEndian.AppendUint32(dst, uint32(t.Number(t.Step(time))))
	}
	return t.AppendStep(dst, t.Step(time))
}
