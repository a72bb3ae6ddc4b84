package schemafile

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-engine/sluice/formats/sqltype"
	"github.com/sluice-engine/sluice/model"
)

// Reading is what the clauses of a statement say about its text files.
type Reading struct {
	// Dialect lacks the header, which only the files can show to have the names of the columns.
	Dialect model.Dialect
	// HeaderLines is the number of lines above the rows.
	HeaderLines int
	// Complete states that the statement is for CSV files. Dialect then has all that their readers follow, including the
	// defaults, and the table expects no names above the rows.
	Complete bool
	// OwnDelimiter states that the statement names no delimiter, so that Dialect has Hive's own.
	OwnDelimiter bool
	// DateFormat and TimestampFormat are patterns of Java.
	DateFormat, TimestampFormat string
}

// other is the format of files that are neither CSV nor JSON.
const other model.Format = "other"

const nullFormat = "serialization.null.format"

// formatsByName has the formats of USING and STORED AS, and those of the classes of Hive without their packages.
var formatsByName = map[string]model.Format{
	"csv": model.FormatCSV, "textfile": model.FormatCSV, "lazysimpleserde": model.FormatCSV,
	"opencsvserde": model.FormatCSV, "regexserde": model.FormatCSV,

	"json": model.FormatNDJSON, "jsonfile": model.FormatNDJSON, "jsonserde": model.FormatNDJSON,
	"cloudtrailserde": model.FormatNDJSON,

	"parquet": other, "orc": other, "avro": other, "iceberg": other, "delta": other, "hudi": other, "rcfile": other,
	"sequencefile": other, "parquethiveserde": other, "orcserde": other, "avroserde": other,
	"lazybinarycolumnarserde": other, "hiveicebergserde": other, "hiveicebergstoragehandler": other,
}

// harmless are the options that change no value that is read: they are for writing, for speed, for finding the types,
// or for bad records, which the job has its own option for. CSV has no nested columns.
var harmless = []string{"path", "paths", "compression", "codec", "inferschema", "samplingratio", "mergeschema",
	"enforceschema", "preferdate", "multiline", "mode", "ignore.malformed.json", "quoteall", "escapequotes",
	"ignorenullfields", "maxcolumns", "maxcharspercolumn", "recursivefilelookup", "collection.delim", "colelction.delim",
	"mapkey.delim"}

// className returns the name of a class without its package, in lower case.
func className(class string) string {
	return strings.ToLower(class[strings.LastIndexByte(class, '.')+1:])
}

// formatOf returns the format of a table's files; "" if the statement does not state it.
func formatOf(t *sqltype.Table) (model.Format, error) {
	stored := formatsByName[cmp.Or(t.Format, strings.ToLower(t.Properties["format"]))]
	if stored == other || t.SerDe == "" {
		return stored, nil
	}
	f, known := formatsByName[className(t.SerDe)]
	if !known {
		return "", cannotFollow(t.SerDe)
	}
	return f, nil
}

// TextFormat returns the format of a table whose files are CSV or JSON, and "" for any other table.
func TextFormat(t *sqltype.Table) model.Format {
	if f, err := formatOf(t); err == nil && f != other {
		return f
	}
	return ""
}

// Reading returns how the statement of a schema reads files of a format. It says nothing if it describes files of
// another format, as that of a job's output does. The error names a clause that Sluice cannot follow.
func (s *Schema) Reading(input model.Format) (Reading, error) {
	if s.Table == nil {
		return Reading{}, nil
	}
	stated, err := formatOf(s.Table)
	if err != nil || (stated != "" && stated != input) {
		return Reading{}, err
	}
	c := &clauses{Table: s.Table, unread: maps.Clone(s.Table.Options)}
	c.out.DateFormat = c.take("dateformat")
	c.out.TimestampFormat = c.take("timestampformat", "timestamp.formats")
	c.out.Dialect.Encoding = c.take("serialization.encoding", "encoding", "charset")
	switch input {
	case model.FormatCSV:
		c.out.Complete = stated != ""
		err = c.ofCSV()
		c.out.Dialect.IgnoreExtra = s.InCatalog && c.out.Dialect.Pattern == ""
	case model.FormatNDJSON:
		c.out.Dialect.IgnoreExtra = s.InCatalog
		err = c.ofJSON()
	}
	if err != nil || stated == "" { // it may be a statement of a database, whose options are not about files
		return c.out, err
	}
	for _, key := range slices.Sorted(maps.Keys(c.unread)) {
		if !slices.Contains(harmless, key) {
			return c.out, unknown(key)
		}
	}
	if !slices.Contains([]string{"", "textinputformat", "cloudtrailinputformat"}, className(c.InputFormat)) {
		return c.out, unknown(c.InputFormat)
	}
	return c.out, nil
}

// clauses makes a Reading.
type clauses struct {
	*sqltype.Table
	unread map[string]string // of Options
	out    Reading
}

// take returns the value of the first of some keys that has one. Hive accepts them among the properties, too.
func (c *clauses) take(keys ...string) (value string) {
	for _, key := range keys {
		value = cmp.Or(value, c.Options[key], c.Properties[key])
		delete(c.unread, key)
	}
	return value
}

// character is take for a key whose value Hive also accepts as the number of a byte.
func (c *clauses) character(key string) string {
	value := c.take(key)
	if n, err := strconv.ParseUint(value, 10, 7); err == nil {
		return string(rune(n))
	}
	return value
}

func (c *clauses) ofCSV() (err error) {
	d, serDe := &c.out.Dialect, className(c.SerDe)
	isTextFile := serDe == "" && strings.EqualFold(cmp.Or(c.Format, c.Properties["format"]), "textfile")
	isDelimited := isTextFile || serDe == className(sqltype.DelimitedSerDe)
	d.NullWords = c.out.Complete // these engines read any text that is no number as null
	d.Delimiter = cmp.Or(c.character("field.delim"),
		c.take("separatorchar", "sep", "delimiter", "textfile_field_separator", "csv_separator"))
	if usual := c.character("serialization.format"); isDelimited && usual != "\x01" { // all tables have that default
		d.Delimiter = cmp.Or(d.Delimiter, usual)
	}
	d.Quote = c.take("quotechar", "quote", "csv_quote")
	if c.Format == "csv" { // among the properties of Hive, it describes the table
		d.Comment = c.Options["comment"]
		delete(c.unread, "comment")
	}
	d.Escape = c.take("escapechar", "escape", "csv_escape")
	if escape := cmp.Or(c.character("escape.delim"), c.take("textfile_field_separator_escape")); escape != "" {
		d.Quote, d.Escape = "none", escape
		d.Escapes = true
	}
	_, inOptions := c.Options[nullFormat]
	_, inProperties := c.Properties[nullFormat]
	switch null := c.take(nullFormat, "nullvalue", "null_format"); {
	case isDelimited && (null != "" || inOptions || inProperties): // an empty field is then the empty string
		d.Null = []string{null}
	case isDelimited:
		d.Null = []string{`\N`}
	case null != "":
		d.Null = []string{null, ""}
	}
	if c.out.Complete {
		c.addDefaults(isDelimited)
	}
	if strings.EqualFold(c.take("header"), "true") {
		c.out.HeaderLines = 1
	}
	if lines := c.take("skip.header.line.count", "skip_header_line_count"); lines != "" {
		if c.out.HeaderLines, err = strconv.Atoi(lines); err != nil || c.out.HeaderLines < 0 {
			return fmt.Errorf("skip.header.line.count is %q, and not a number of lines", lines)
		}
	}
	switch {
	case cmp.Or(c.take("skip.footer.line.count", "skip_footer_line_count"), "0") != "0":
		return cannotFollow("skip.footer.line.count")
	case !slices.Contains([]string{"", "\n", "\r\n"}, cmp.Or(c.character("line.delim"), c.take("linesep"))):
		return cannotFollow("LINES TERMINATED BY")
	case len(d.Delimiter) > 1 && d.Delimiter != `\t`:
		return cannotFollow(fmt.Sprintf("the delimiter %q", d.Delimiter))
	case serDe == "regexserde":
		return c.ofPattern()
	}
	return nil
}

// addDefaults sets the parts of the dialect that the statement leaves out, as the engines do. Hive's own text has no
// quotes, and escapes only with ESCAPED BY. OpenCSVSerde and Spark accept a backslash or a second quote before a
// quote.
func (c *clauses) addDefaults(isDelimited bool) {
	d := &c.out.Dialect
	if isDelimited {
		c.out.OwnDelimiter = d.Delimiter == ""
		d.Delimiter, d.Quote = cmp.Or(d.Delimiter, "\x01"), "none"
		if !d.Escapes { // it ignores quoteChar and escapeChar
			d.Escape = ""
		}
		return
	}
	d.Delimiter = cmp.Or(d.Delimiter, ",")
	if quote, stated := c.Options["quote"]; (stated && quote == "") || d.Quote == "\x00" {
		d.Quote, d.Escape = "none", ""
	} else {
		d.Quote, d.Escape = cmp.Or(d.Quote, `"`), cmp.Or(d.Escape, `\`)
	}
	if d.Escape == "\x00" {
		d.Escape = d.Quote
	}
	if strings.EqualFold(c.take("ignoreleadingwhitespace"), "true") {
		d.Trim = "leading"
	}
	if strings.EqualFold(c.take("ignoretrailingwhitespace"), "true") {
		if d.Trim == "" { // no reader removes only these
			c.unread["ignoretrailingwhitespace"] = "true"
		}
		d.Trim = "both"
	}
}

// ofPattern completes the reading of a table whose columns are the groups of a regular expression.
func (c *clauses) ofPattern() error {
	pattern := c.take("input.regex")
	if strings.EqualFold(c.take("input.regex.case.insensitive"), "true") {
		pattern = "(?i)" + pattern
	}
	compiled, err := regexp.Compile(pattern)
	if err != nil {
		return fmt.Errorf("input.regex needs the syntax of RE2: %w", err)
	}
	if columns := len(c.Columns) - c.NumDeclared; compiled.NumSubexp() != columns {
		return fmt.Errorf("input.regex has %s, and the table has %s",
			model.NumberOf(int64(compiled.NumSubexp()), "group"), model.NumberOf(int64(columns), "column"))
	}
	d := &c.out.Dialect
	*d = model.Dialect{Pattern: pattern, Delimiter: "none", Quote: "none", NoHeader: true, NullWords: true,
		Encoding: d.Encoding}
	return nil
}

func (c *clauses) ofJSON() error {
	c.take("serialization.format")
	isSensitive := strings.EqualFold(c.take("case.insensitive"), "false")
	c.out.Dialect.AnyCase = c.Format != "json" && (c.SerDe != "" || c.Format != "") && !isSensitive
	if className(c.InputFormat) == "cloudtrailinputformat" {
		c.out.Dialect.Rows = "Records"
	}
	for _, key := range slices.Sorted(maps.Keys(c.Options)) {
		column, isMapping := strings.CutPrefix(key, "mapping.")
		if !isMapping {
			continue
		}
		if !strings.EqualFold(c.take(key), column) || isSensitive {
			return cannotFollow(key)
		}
	}
	return nil
}

func cannotFollow(clause string) error {
	return fmt.Errorf("%s changes how the files are read, and Sluice cannot follow it", clause)
}

func unknown(option string) error {
	return fmt.Errorf("%s can change how the files are read, and Sluice does not follow it: "+
		"remove it from the statement if your files do not need it", option)
}
