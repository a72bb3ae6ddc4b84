// Package ndjson reads and writes newline-delimited JSON, one object a line, as batches of records.
package ndjson

import (
	"cmp"
	"time"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/charset"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/model"
)

// Options describe the form of a file, for readers and writers. The zero value is strict. The JSON tags are the
// names in a job file.
type Options struct {
	// DateFormat and TimestampFormat are patterns, Spark's or strftime's. Default ISO 8601.
	DateFormat      string `json:"date_format,omitempty"`
	TimestampFormat string `json:"timestamp_format,omitempty"`
	// OmitNull leaves out null fields when writing. Readers return missing fields as null, but readers that
	// infer a schema from the file do not find columns without a value.
	OmitNull bool `json:"omit_null,omitempty"`

	// Encoding is that of the files that are read; see package charset. Written files are in UTF-8.
	Encoding string `json:"encoding,omitempty"`
	// Arrangement is that of the objects in a file that is read; "" is one in each line.
	Arrangement model.JSONForm `json:"-"`
	// Rows is the field of an object whose list has the rows of a file that is read; model.JSONRowsNone is none, "" is as
	// in the dialect.
	Rows string `json:"-"`
	// AnyCase is that of model.Dialect.
	AnyCase bool `json:"-"`
	// FindRows makes Infer find Rows in a page of results, unless it is one of the Known columns.
	FindRows bool     `json:"-"`
	Known    []string `json:"-"`
	// Renames give the fields of the rows in a file that is read other names.
	Renames model.Renames `json:"-"`
	// KnownNested are the columns of the dataset that are structures, maps or lists.
	KnownNested []string `json:"-"`
	// KnownRows is Rows of the dataset's earlier files. Infer uses it for a file that has such a list.
	KnownRows string `json:"-"`
	// Threads is the number of ranges that CountRows reads at a time; 0 means 1.
	Threads int `json:"-"`

	// IgnoreExtra ignores fields of objects that the schema lacks. Otherwise such a record is bad,
	// because the values would be lost.
	IgnoreExtra bool `json:"-"`
	// AnyZone is that of textvalue.Formats.
	AnyZone bool `json:"-"`
	// ToJSON states that the rows are written as JSON. Columns of the type json then accept NaN and the infinities, as
	// columns of numbers do.
	ToJSON bool `json:"-"`
	// Unread are the columns of the schema whose fields are not converted, by position. Their values are null in every
	// row.
	Unread []bool            `json:"-"`
	OnBad  model.OnBadRecord `json:"-"`
	Learns record.Learner    `json:"-"`
	Limits record.Limits     `json:"-"`
	// Strict reports whether a column has textvalue.Formats.Strict; nil means that none has.
	Strict func(column string) bool `json:"-"`
	// Exact are the columns that have textvalue.Formats.Exact if they have Strict.
	Exact []string `json:"-"`
	// Unit returns textvalue.Formats.Unit for the path of a column or field; nil means that none has one.
	Unit func(path string) time.Duration `json:"-"`
	// Truncates does the same for textvalue.Formats.Truncates.
	Truncates func(path string) bool `json:"-"`
}

// settings are checked options.
type settings struct {
	Options
	formats textvalue.Formats
	charset *charset.Charset
	limits  record.Limits
}

// With returns the options for a file of a dialect. Options that were given have precedence, but a byte order
// mark overrides the encoding.
func (o Options) With(d *model.Dialect) Options {
	if d == nil {
		return o
	}
	o.Encoding = cmp.Or(d.Encoding, o.Encoding)
	o.Arrangement, o.Rows = d.JSON, d.Rows
	o.AnyCase, o.IgnoreExtra, o.AnyZone = d.AnyCase, o.IgnoreExtra || d.IgnoreExtra, d.IgnoreExtra
	o.DateFormat = cmp.Or(o.DateFormat, d.DateFormat)
	o.TimestampFormat = cmp.Or(o.TimestampFormat, d.TimestampFormat)
	return o
}

func (o Options) check() (*settings, error) {
	s := &settings{Options: o, limits: o.Limits.WithDefaults()}
	if err := s.limits.Validate(); err != nil {
		return nil, err
	}
	if err := o.OnBad.Validate(); err != nil {
		return nil, err
	}
	var err error
	if s.charset, err = charset.New(o.Encoding); err != nil {
		return nil, err
	}
	s.formats.AnyZone = o.AnyZone
	return s, s.formats.SetPatterns(o.DateFormat, o.TimestampFormat)
}
