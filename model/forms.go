package model

import (
	"cmp"
	"time"
)

// Forms describe how the text files were written that a dataset got its rows from. The description of the dataset
// stores them, so that later files are read in the same way. They contain no paths and no values. The JSON is durable.
type Forms struct {
	// Header is HeaderYes or HeaderNo for the last CSV files.
	Header string `json:"header,omitempty"`
	// JSONRows is the field whose list had the rows of JSON files.
	JSONRows string `json:"json_rows,omitempty"`
	// OpenRows is the only list of JSON files that were read as one row each, because none was a page of results.
	OpenRows string `json:"open_rows,omitempty"`
	// Given are the last values of the options that describe values.
	Given GivenForms `json:"given,omitzero"`
	// Columns are ordered by name.
	Columns []ColumnForms `json:"columns,omitempty"`
	// Declared has what Avro files have declared about columns and fields, by their paths.
	Declared map[string]Declaration `json:"declared,omitempty"`
	// Types are the values of the option type that have converted numbers or text to times. Later jobs use them, too.
	Types []string `json:"types,omitempty"`
	// Exports are the CSV files that have shown a backslash as their escape, the latest ones last.
	Exports []Export `json:"exports,omitempty"`
	// Marks are the sorted names, in lower case, of the columns that have marked deletes in files of any format, and
	// that a table does not store. The description of a directory has all such columns among its unstored ones.
	Marks []string `json:"marks,omitempty"`
	// Computations are those of the queries that have added rows, the latest ones last.
	Computations []Computation `json:"computations,omitempty"`
	// Unstored are the sorted names, in lower case, of the columns that the option select has kept out of a table, if a
	// header or a schema has shown them. They are not new in later files.
	Unstored []string `json:"unstored,omitempty"`
	// Distinct are the sorted columns that differ only in case from another one in the same file, if a job had the option
	// select. In a later file, one of them does not stand for the other.
	Distinct []string `json:"distinct,omitempty"`
	// AddsColumns states that a job with a read list had the option merge_schema. Later ones need not repeat it.
	AddsColumns bool `json:"adds_columns,omitempty"`
	// NullIfEmpty are the sorted partition columns for which a job had nullif. Later ones need not repeat it.
	NullIfEmpty []string `json:"null_if_empty,omitempty"`
}

// Export describes CSV files with the same delimiter whose names differ only in digits.
type Export struct {
	// Name is a hash of what they have in common.
	Name string `json:"name"`
	// Unquoted states that the backslash is an escape outside quotes, too.
	Unquoted bool `json:"unquoted,omitempty"`
}

// The values of Forms.Header.
const (
	HeaderYes = "yes"
	HeaderNo  = "no"
)

// GivenForms are the fields of TextOptions that apply to the values of all columns.
type GivenForms struct {
	Decimal         string   `json:"decimal,omitempty"`
	DateFormat      string   `json:"date_format,omitempty"`
	TimestampFormat string   `json:"timestamp_format,omitempty"`
	CSVNull         []string `json:"csv_null,omitempty"`
}

// With returns the options after a job that was given others.
func (g GivenForms) With(job GivenForms) GivenForms {
	job.Decimal = cmp.Or(job.Decimal, g.Decimal)
	job.DateFormat = cmp.Or(job.DateFormat, g.DateFormat)
	job.TimestampFormat = cmp.Or(job.TimestampFormat, g.TimestampFormat)
	if job.CSVNull == nil {
		job.CSVNull = g.CSVNull
	}
	return job
}

// ColumnForms are the forms in which CSV files had the values of a column.
type ColumnForms struct {
	Name  string      `json:"name"`
	Forms []KnownForm `json:"forms,omitempty"`
	// Null are the words that meant null.
	Null []string `json:"null,omitempty"`
}

// Spelling is a way to write values. It has a decimal sign, a pattern, or the words for true and false.
type Spelling struct {
	Decimal string `json:"decimal,omitempty"`
	// Pattern is that of dates or timestamps.
	Pattern string `json:"pattern,omitempty"`
	True    string `json:"true,omitempty"`
	False   string `json:"false,omitempty"`
}

// KnownForm is a spelling with which files were read, and the reason for it. An empty spelling with a certain basis
// states that the column stays text.
type KnownForm struct {
	Spelling
	// Thousands is the separator of thousands, if a number had one.
	Thousands string `json:"thousands,omitempty"`
	Basis     Basis  `json:"basis"`
	// Zones are hashes of the directories of the inputs that had such files. Empty means too many to list.
	Zones []string `json:"zones,omitempty"`
	// Since is when a job first read values in a form that their file did not prove.
	Since time.Time `json:"since,omitzero"`
}

// Basis is the reason why values were read in a form.
type Basis string

// The bases. Only BasisProved and BasisGiven decide how other files are read.
const (
	BasisProved  Basis = "proved"  // the values fit no other form
	BasisGiven   Basis = "given"   // an option named the form
	BasisImplied Basis = "implied" // the values fit several forms, and other columns of their file showed one
	BasisGuessed Basis = "guessed" // the values fit several forms, and other files or the default selected one
	// BasisOpen is that of values that were kept as text, because nothing selected a form. The spelling is one that they
	// fit; it is empty if they were only words for null.
	BasisOpen Basis = "open"
)

// Certain reports whether a form with this basis decides how other files are read.
func (b Basis) Certain() bool { return b == BasisProved || b == BasisGiven }
