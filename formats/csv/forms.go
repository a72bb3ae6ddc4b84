package csv

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/model"
)

// newColumns returns the initial statistics of the columns of a file, before any value is added.
func (s *sample) newColumns() []textinfer.Texts {
	columns := make([]textinfer.Texts, len(s.names))
	for i, place := range s.placeNames(len(s.names)) {
		s.limits.Feed.Expect(s.names[i], &columns[i])
		if place != s.names[i] { // the first record may be no header
			s.limits.Feed.Expect(place, &columns[i])
		}
	}
	return columns
}

// file returns the sample as package textinfer needs it.
func (s *sample) file(name string) textinfer.File {
	delimiter := cmp.Or(s.options.Delimiter, s.dialect.Delimiter, s.delimiterOfName, ",")
	return textinfer.File{Name: name, Names: s.names, Columns: s.columns, Whole: s.whole,
		Semicolon: delimiter == ";", Comma: delimiter == ","}
}

// newReading begins to decide how the values of files are written.
func newReading(o Options, limits textinfer.Limits) *textinfer.Reading {
	given := textinfer.Options{LastYear: int64(limits.Year) + 1, GivenForms: model.GivenForms{
		Decimal: o.Decimal, DateFormat: o.DateFormat, TimestampFormat: o.TimestampFormat, CSVNull: o.Null}}
	given.True, given.False, _ = strings.Cut(o.Boolean, "/")
	return textinfer.NewReading(&limits.Feed, given)
}

// resolve decides how the values of the file's columns are written, and adds their types to the table.
func (s *sample) resolve(name string, table *textinfer.Table, out *textinfer.Result, reading *textinfer.Reading) error {
	file := s.file(name)
	columns, err := reading.Resolve(&file)
	if err != nil {
		return err
	}
	for i, c := range columns {
		if dt, _ := s.columns[i].Type(); s.options.Decimal == "," && c.Form.Decimal == "" && dt.ID() == arrow.FLOAT64 {
			c.Form.Decimal = "."
			c.Spare = false // the column is not written as the option states
		}
		spelled := out.Spelled[s.names[i]]
		spelled.Add(&c, &s.columns[i])
		out.Spelled[s.names[i]] = spelled
		if c.Note != "" {
			out.Notes = append(out.Notes, textinfer.Note{Column: s.names[i], Text: c.Note})
		}
		if !reflect.ValueOf(c.Form).IsZero() {
			c.Form.Field = i
			s.addForm(&c, out)
		}
		to, err := table.Column(s.names[i])
		if err != nil {
			return err
		}
		to.Merge(&s.columns[i].Column)
	}
	if s.hasBackslashN {
		s.dialect.Null = append(slices.Clip(s.dialect.Null), `\N`)
	}
	return nil
}

// addForm adds the form of a column to the dialect.
func (s *sample) addForm(c *textinfer.Resolved, out *textinfer.Result) {
	s.dialect.Columns = append(s.dialect.Columns, c.Form)
	if c.Spare {
		s.spareColumns = append(s.spareColumns, c.Form.Field)
		return
	}
	if out.Converted == nil {
		out.Converted = map[string]bool{}
	}
	out.Converted[s.names[c.Form.Field]] = true
}
