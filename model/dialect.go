package model

// Dialect describes how a text file is written, as it was found in the file when the job was planned. Empty fields have
// the default of the format or the value of the job's options.
type Dialect struct {
	Encoding  string `json:"encoding,omitempty"`
	Delimiter string `json:"delimiter,omitempty"`
	Quote     string `json:"quote,omitempty"`
	Escape    string `json:"escape,omitempty"`
	// Escapes states that the escape also has a meaning outside quotes, as in dumps of MySQL and PostgreSQL.
	Escapes bool `json:"escapes,omitempty"`
	// "\r" or "\r\r\n"; "" is a line feed, with or without a carriage return before it
	LineEnd string `json:"line_end,omitempty"`
	// the character with which comment lines begin; --- for a table with lines of dashes
	Comment   string `json:"comment,omitempty"`
	SkipLines int    `json:"skip_lines,omitempty"`
	// NoHeader states that the first record is data.
	NoHeader bool `json:"no_header,omitempty"`
	// Fields is the number of fields in the records of a file without a header, if the job has more columns. The others
	// are null.
	Fields int `json:"fields,omitempty"`
	// Pattern is a regular expression that each line matches as a whole. Its groups are the fields.
	Pattern string `json:"pattern,omitempty"`
	// NullWords states that words such as NA and - are null in all columns that are not text.
	NullWords bool `json:"null_words,omitempty"`
	// AnyCase states that the names in JSON objects match the columns and fields in upper or lower case.
	AnyCase bool `json:"any_case,omitempty"`
	// IgnoreExtra states that records can have further fields, which are no part of their table; see csv.Options.AsHive.
	IgnoreExtra bool `json:"ignore_extra,omitempty"`
	// Trim is which spaces around a field are no part of it: "leading" or "both".
	Trim string `json:"trim,omitempty"`
	// Null are texts that mean null in every column, instead of the empty text.
	Null []string `json:"null,omitempty"`
	// JSON is the arrangement of the objects in a file that does not have one object in each line.
	JSON JSONForm `json:"json,omitempty"`
	// Rows is the field of an object whose list has the rows of the file; "" if the objects of the file are the rows.
	Rows string `json:"rows,omitempty"`
	// Columns are the columns of a CSV file whose values are not in the standard form.
	Columns []ColumnForm `json:"columns,omitempty"`
	// DateFormat and TimestampFormat are the patterns of a JSON file, which an earlier job of the dataset was given.
	DateFormat      string `json:"date_format,omitempty"`
	TimestampFormat string `json:"timestamp_format,omitempty"`
}

// OutDialect is how a job writes CSV in order to match its input, or the files that its output has. It takes
// precedence over the job's options. An empty field leaves that part to them.
type OutDialect struct {
	Delimiter string `json:"delimiter,omitempty"`
	// Header is HeaderYes or HeaderNo.
	Header string `json:"header,omitempty"`
	// Null is the text for null.
	Null string `json:"null,omitempty"`
	// Quote, Escape and Escapes are those of Dialect. They and the following fields count only if Quote is set.
	Quote   string `json:"quote,omitempty"`
	Escape  string `json:"escape,omitempty"`
	Escapes bool   `json:"escapes,omitempty"`
	// Sparing puts quotes only around a text that cannot be read without them, so that 5" disk stays as it is.
	Sparing bool `json:"sparing,omitempty"`
	// Literal has the control characters that follow an escape as themselves, and not as a letter.
	Literal string `json:"literal,omitempty"`
}

// The forms of logs of servers, which package csv describes.
const (
	// LogQuotes is the Quote of files in which texts are between quotes, and times between square brackets.
	LogQuotes = `"[`
	// LogFields is the Comment of files whose columns are named by comments that begin with #Fields:.
	LogFields = "#Fields:"
)

// JSONForm is the arrangement of the objects in a JSON file. The zero value is one object in each line.
type JSONForm string

// JSONValues are objects that follow each other in any arrangement of lines; JSONArray are the elements of one array;
// JSONTables are the rows of a table in an export of phpMyAdmin.
const (
	JSONValues JSONForm = "values"
	JSONArray  JSONForm = "array"
	JSONTables JSONForm = "tables"
)

// PatternISO is the pattern of a column that is in ISO 8601, although an option names a pattern for other columns.
const PatternISO = "ISO 8601"

// ColumnForm describes how the values of a column are written.
type ColumnForm struct {
	Field int `json:"field"` // position in the file, from 0
	// decimal sign; numbers can then have separators between thousands
	Decimal   string   `json:"decimal,omitempty"`
	Date      string   `json:"date,omitempty"`                 // pattern of dates
	Timestamp string   `json:"timestamp,omitempty"`            // pattern of timestamps
	Null      []string `json:"null,omitempty"`                 // words that mean null, in a column that is not text
	True      string   `json:"true,omitempty" wire:"TrueWord"` // words for true and false
	False     string   `json:"false,omitempty" wire:"FalseWord"`
	// WatchOnes and WatchTens state that the numbers may turn out to be versions, if a value such as 3.1 or such as 3.10
	// follows the sample. An executor that ignores them reads both as one number.
	WatchOnes bool `json:"watch_ones,omitempty"`
	WatchTens bool `json:"watch_tens,omitempty"`
	// AlwaysNull states that blank values and all words for null are null, also in quotes and in a column of text.
	AlwaysNull bool `json:"always_null,omitempty"`
}
