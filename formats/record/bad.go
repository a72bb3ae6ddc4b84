package record

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/sluice-engine/sluice/internal/brief"
	"github.com/sluice-engine/sluice/model"
)

// Counts are the numbers of records read, skipped and changed.
type Counts struct {
	// Rows are the returned records, including those with nulls for bad values.
	Rows int64
	// SkippedRecords were skipped by the policy Skip.
	SkippedRecords int64
	// NulledRecords have at least one value that was made null by the policy Null; NulledValues counts those values. The
	// missing fields of a record that is too short count as one value, as do the extra fields of a record that is too
	// long.
	NulledRecords int64
	NulledValues  int64
	// RescuedRecords and RescuedValues are counted instead of these two with the policy Rescue.
	RescuedRecords int64
	RescuedValues  int64
	// First are the first few of the bad records, unless the policy is Fail.
	First []BadRecord
}

// maxExamples is how many bad records Counts.First keeps.
const maxExamples = 5

// Add adds the counts of another range.
func (c *Counts) Add(o Counts) {
	c.Rows += o.Rows
	c.SkippedRecords += o.SkippedRecords
	c.NulledRecords += o.NulledRecords
	c.NulledValues += o.NulledValues
	c.RescuedRecords += o.RescuedRecords
	c.RescuedValues += o.RescuedValues
	for i := 0; i < len(o.First) && len(c.First) < maxExamples; i++ {
		c.First = append(c.First, o.First[i])
	}
}

// Example adds a bad record to First.
func (c *Counts) Example(b BadRecord) { c.First = append(c.First, b) }

// WantsExample reports whether Example may be called. Readers check it before they determine the line number,
// which can be expensive.
func (c *Counts) WantsExample() bool { return len(c.First) < maxExamples }

// BadRecord describes a record that does not fit: its position and the reason. It is an error.
type BadRecord struct {
	File string
	// Line is where the record begins, counted from 1; 0 if the file has no lines.
	Line int64
	// Offset is where the record begins, in bytes of the (decompressed) text.
	Offset int64
	// Column names the column of a value that does not fit, with the path below it ("a.b[3]"). Empty
	// if it is the record as a whole.
	Column string
	// Field is the column's place in the record of a CSV file, counted from 1; else 0.
	Field int
	// Text is the value or record, shortened; Problem is why it does not fit.
	Text    string
	Problem string
	// Damaged is true for a text that no type of the column can hold.
	Damaged bool
	// Unknown is true for a field that the schema lacks.
	Unknown bool
	// Repeated is true for a second value of the same field.
	Repeated bool
	// Code is true for a text that is read as a number or a point in time only if the user sets the type of its column.
	Code bool
	// Version is true for a Code that shows a column to have version numbers. No policy for bad records applies to it.
	Version bool
}

func (b *BadRecord) Error() string {
	var s strings.Builder
	s.WriteString(b.File)
	if b.Line > 0 {
		fmt.Fprintf(&s, ": line %d", b.Line)
	} else {
		fmt.Fprintf(&s, ": byte %d", b.Offset)
	}
	switch {
	case b.Column != "" && b.Field > 0:
		fmt.Fprintf(&s, ", column %q (field %d)", b.Column, b.Field)
	case b.Column != "":
		fmt.Fprintf(&s, ", column %q", b.Column)
	}
	s.WriteString(": ")
	if b.Text != "" {
		fmt.Fprintf(&s, "%q ", b.Text)
	}
	s.WriteString(b.Problem)
	return s.String()
}

// Quotes returns the part of the message that comes from the data, for model.ValuesOf.
func (b *BadRecord) Quotes() string {
	if b.Text == "" {
		return ""
	}
	return strconv.Quote(b.Text)
}

// RescueAdvice is the advice on a bad record that loses nothing. No message advises skip or null.
const RescueAdvice = "use --on-bad-record rescue to keep the bad text in the column " + model.RescuedColumn

// Failure is the failure of a job whose policy is Fail, with advice.
func (b *BadRecord) Failure() *model.Failure {
	if b.Column == "" || b.Damaged {
		return model.Failf(model.ReasonInput, "%w; correct the record, or "+RescueAdvice, b)
	}
	return model.Failf(model.ReasonInput,
		"%w; correct the record, or give the column another type with --schema, or "+RescueAdvice, b)
}

// Shorten returns the beginning of a text, so that an error message fits one line.
func Shorten(b []byte) string { return brief.Value(b) }

// Learner reports whether a value is valid, and does not fit only because the sample did not show its field or its
// type. It is called on the goroutine of the reader.
type Learner func(*BadRecord) bool

// Policy returns the policy for a value that does not fit. A valid value ends the reading under any policy, so that the
// job can begin again with a type that stores it. l may be nil.
func (l Learner) Policy(b *BadRecord, given model.OnBadRecord) model.OnBadRecord {
	if l != nil && given != "" && given != model.BadRecordFail && l(b) {
		return model.BadRecordFail
	}
	return given
}
