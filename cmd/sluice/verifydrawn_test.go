package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/avro"
	"github.com/twmb/avro/ocf"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/testpart"
)

// TestVerifyAgreesWithDrawnConversions repeats the options of a job for verify. -run 'Conversions/17$' runs one seed.
func TestVerifyAgreesWithDrawnConversions(t *testing.T) {
	testpart.Only(t, "slow")
	for seed := range uint64(300) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Chdir(t.TempDir())
			c := drawConversion(rand.New(rand.NewPCG(seed, 123)))
			run := func(want int, args ...string) {
				t.Helper()
				if r := sluice(t, args...); r.code != want {
					t.Fatalf("%q: exit code %d, want %d\n%s%sthe input: %s", args, r.code, want, r.stdout, r.stderr, c.text(c.rows))
				}
			}
			c.write(t)
			verify := slices.Concat([]string{"verify", c.in, c.out}, c.reading)
			run(exitDone, c.job()...)
			run(exitDone, verify...)

			original := maps.Clone(c.rows[0])
			c.changeCell()
			c.write(t)
			if c.chance(2) { // the output has the changed cell
				if err := os.RemoveAll(c.out); err != nil {
					t.Fatal(err)
				}
				run(exitDone, c.job()...)
				c.rows[0] = original
				c.write(t)
			}
			run(exitDiffers, verify...)
		})
	}
}

// conversion is a drawn job with its input. The first row meets the condition, and no file begins with a null.
type conversion struct {
	*rand.Rand
	columns, compared []string
	rows              []map[string]any
	format, in, out   string
	// reading are the options that verify gets, too.
	reading, writing []string

	// These fields describe the text of the input.
	delimiter, quote, null, decimal, dates, times, encoding, above, jsonRows string
	booleans                                                                 []string
	noHeader, padded, damaged, inDirectories                                 bool
	escape                                                                   string
}

func (c *conversion) chance(n int) bool             { return c.IntN(n) == 0 }
func (c *conversion) oneOf(values ...string) string { return values[c.IntN(len(values))] }
func (c *conversion) option(args ...string)         { c.reading = append(c.reading, args...) }

// name returns the name of a column in the input.
func (c *conversion) name(column string) string {
	if c.noHeader {
		return fmt.Sprint("_c", slices.Index(c.columns, column))
	}
	return column
}

func drawConversion(r *rand.Rand) *conversion {
	c := &conversion{Rand: r, columns: []string{"id", "kind"}, delimiter: ",", quote: `"`, decimal: ".",
		dates: time.DateOnly, times: time.DateTime, booleans: []string{"true", "false"}}
	c.format = c.oneOf("csv", "csv", "csv", "csv", "ndjson", "ndjson", "json", "parquet", "arrow", "avro")
	c.columns = append(c.columns, lists.Filter([]string{"city", "amount", "day", "at", "ok", "code", "epoch"},
		func(string) bool { return !c.chance(4) })...)
	for i := range 3 + c.IntN(20) {
		row := map[string]any{"id": int64(i + 1)}
		for _, column := range c.columns[1:] {
			if row[column] = c.value(column); i != 0 && i != 2 && c.chance(6) {
				row[column] = nil
			}
		}
		c.rows = append(c.rows, row)
	}
	c.in = "in/a." + c.format
	if c.chance(3) {
		c.in, c.inDirectories = "in", c.chance(2)
	}
	c.drawOutput()
	c.drawText()
	c.drawColumns()
	return c
}

func (c *conversion) value(column string) any {
	day := time.Date(2026, time.Month(1+c.IntN(12)), 1+c.IntN(12), 0, 0, 0, 0, time.UTC) // it fits dd/MM and MM/dd
	switch column {
	case "kind":
		return c.oneOf("new", "paid", "sent")
	case "city":
		return c.oneOf("Köln", "São Paulo", "Paris, Texas", `the "Big" Apple`, "a;b|c", "two\nlines", "L'Aquila",
			"Oslo", "NA", "007")
	case "amount":
		return float64(1+c.IntN(9000)) / 8
	case "day":
		return day
	case "at":
		return day.Add(time.Duration(1+c.IntN(86_000)) * time.Second)
	case "ok":
		return c.chance(2)
	case "epoch":
		return day.UnixMilli() + 1000*c.Int64N(86_400)
	}
	return c.Int64N(1000)
}

// changeCell gives a compared column of the first row another value.
func (c *conversion) changeCell() {
	column := c.oneOf(c.compared...)
	for old := c.rows[0][column]; c.rows[0][column] == old; {
		c.rows[0][column] = c.value(column)
	}
}

func (c *conversion) drawOutput() {
	if c.chance(2) {
		c.out = "out." + c.oneOf("parquet", "parquet", "csv", "csv.gz", "tsv", "ndjson", "json", "arrow")
	} else {
		c.out = "out"
		format := c.oneOf("parquet", "parquet", "csv", "ndjson", "arrow", "delta")
		c.writing = []string{"--format", format, c.oneOf("--no-shuffle", "-n=2", "--partition-by=kind")}
	}
}

func (c *conversion) writesCSV() bool {
	return strings.Contains(c.out, "sv") || slices.Contains(c.writing, "csv")
}

// drawText draws how the input is written, and the options that say so. These also apply to an output of text.
func (c *conversion) drawText() {
	isText := c.format == "csv" || strings.HasSuffix(c.format, "json")
	if c.chance(3) {
		forms := [][]string{{"dd/MM/yyyy", "02/01/2006"}, {"MM/dd/yyyy", "01/02/2006"}, {"%d.%m.%Y", "02.01.2006"},
			{"yyyy/dd/MM", "2006/02/01"}}[c.IntN(4)]
		if c.option("--date-format", forms[0]); isText {
			c.dates = forms[1]
		}
	}
	if c.chance(4) {
		if c.option("--timestamp-format", "MM/dd/yyyy HH:mm:ss"); isText {
			c.times = "01/02/2006 15:04:05"
		}
	}
	if isText && c.chance(4) {
		c.encoding = c.oneOf("windows-1252", "utf-16le")
		c.option("--encoding", c.encoding)
	}
	if c.format == "json" && c.chance(2) {
		c.jsonRows = "orders"
		c.option("--json-rows", c.jsonRows)
	}
	if c.format == "csv" || c.writesCSV() {
		c.drawDialect()
	}
	if c.format != "csv" {
		return
	}
	if c.chance(3) {
		c.decimal = ","
		c.option("--decimal", c.decimal)
	}
	if c.chance(4) {
		c.booleans = []string{"ano", "ne"}
		c.option("--csv-boolean", "ano/ne")
	}
	switch c.IntN(12) {
	case 0:
		c.padded = true
		c.option("--csv-trim", "both")
	case 1:
		c.damaged = true
		c.option("--on-bad-record", "skip")
	case 2:
		c.above = "Report\nof,the,year\n"
		c.option("--csv-skip-lines", "2")
	case 3:
		c.above = "% exported\n"
		c.option("--csv-comment", "%")
	}
}

// drawDialect draws the options for CSV that is read or written.
func (c *conversion) drawDialect() {
	if c.chance(2) {
		c.delimiter = c.oneOf(";", "|", "\t", "~")
		c.option("--csv-delimiter", c.delimiter)
	}
	if c.writesCSV() && c.chance(5) {
		c.option("--csv-out-delimiter", c.oneOf(",", ";", "^"))
	}
	if c.chance(6) {
		c.quote = "'"
		c.option("--csv-quote", c.quote)
	}
	if c.chance(6) {
		c.escape = "!"
		c.option("--csv-escape", c.escape)
	}
	if c.chance(3) {
		c.null = c.oneOf("?", "missing", `\N`, "-")
		c.option("--csv-null", c.null)
	}
	if c.chance(8) && !slices.Contains(c.writing, "--partition-by=kind") {
		c.noHeader = c.format == "csv"
		c.option("--csv-no-header")
	}
}

// drawColumns draws the options that select columns and rows, or give them other types.
func (c *conversion) drawColumns() {
	for _, t := range [][]string{{"code", "string"}, {"code", "double"}, {"amount", "decimal(12,3)"},
		{"epoch", "timestamp:ms"}, {"id", "int"}} {
		hasType := slices.ContainsFunc(c.reading, func(o string) bool { return strings.HasPrefix(o, c.name(t[0])+"=") })
		converts := t[0] != "amount" || c.format == "csv" || c.format == "ndjson"
		if slices.Contains(c.columns, t[0]) && !hasType && converts && c.chance(4) {
			c.option("--type", c.name(t[0])+"="+t[1])
		}
	}
	c.compared = c.columns[1:]
	last, sortKey := c.columns[len(c.columns)-1], c.name("id")
	switch n := c.IntN(8); {
	case n == 0:
		sortKey = "key"
		c.option("--select", "*, "+c.name("id")+" as key")
	case n == 1 && last != "kind":
		c.compared, sortKey = []string{"kind", last}, "last one"
		c.option("--select", c.name(last)+` as "last one",`+c.name("kind"))
	case n == 2 && last != "kind":
		c.compared = c.compared[:len(c.compared)-1]
		c.option("--select", "* exclude ("+c.name(last)+")")
	case n > 5 && slices.Contains(c.writing, "--partition-by=kind") && slices.Contains(c.columns, "at"):
		c.writing = append(c.writing, "--partition-by=month(at)")
	}
	if c.chance(3) {
		c.option("--where", c.name("id")+c.oneOf(" < 3", " <> 2", " in (1, 3, 5)"))
	}
	if c.inDirectories && c.chance(2) {
		c.option("--hive-types", c.oneOf("shop=string", "shop=double"))
	}
	if c.chance(8) {
		c.option("--file-name-column", "source")
	}
	if c.chance(4) {
		c.writing = append(c.writing, "--sort-within", sortKey)
	}
	if c.chance(4) && !slices.Contains(c.writing, "delta") {
		c.writing = append(c.writing, "--verify", "content")
	}
}

func (c *conversion) job() []string {
	verb := []string{"convert", c.in, c.out}
	if c.out == "out" {
		verb = []string{"repartition", c.in, "--out", c.out}
	}
	return slices.Concat(verb, c.reading, c.writing)
}

// write writes the input: one file, or two if it is a directory.
func (c *conversion) write(t *testing.T) {
	t.Helper()
	parts := [][]map[string]any{c.rows}
	if c.in == "in" {
		parts = [][]map[string]any{c.rows[:2], c.rows[2:]}
	}
	for i, rows := range parts {
		path := fmt.Sprintf("in/%c.%s", 'a'+i, c.format)
		if c.inDirectories {
			path = fmt.Sprintf("in/shop=%d/a.%s", i+1, c.format)
		}
		text, err := c.text(rows), error(nil)
		switch {
		case c.format == "avro":
			text, err = c.avro(rows)
		case c.encoding == "windows-1252":
			text, err = charmap.Windows1252.NewEncoder().String(text)
		case c.encoding == "utf-16le":
			text, err = unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewEncoder().String(text)
		}
		if err != nil {
			t.Fatal(err)
		}
		if writeFile(t, path, text); c.format == "parquet" || c.format == "arrow" {
			must(t, "convert", writeFile(t, "rows.ndjson", text), path, "--mode", "overwrite")
		}
	}
}

// spelled returns a value with its times as text.
func (c *conversion) spelled(column string, v any) any {
	at, isTime := v.(time.Time)
	switch {
	case isTime && column == "day":
		return at.Format(c.dates)
	case isTime:
		return at.Format(c.times)
	}
	return v
}

// text returns rows as CSV, or else as JSON.
func (c *conversion) text(rows []map[string]any) string {
	var lines []string
	if c.format == "csv" && !c.noHeader {
		lines = append(lines, strings.Join(c.columns, c.delimiter))
	}
	for _, row := range rows {
		if c.format == "csv" {
			cells := lists.Of(c.columns, func(column string) string { return c.cell(c.spelled(column, row[column])) })
			lines = append(lines, strings.Join(cells, c.delimiter))
			continue
		}
		fields := lists.Of(c.columns, func(column string) string {
			value, _ := json.Marshal(c.spelled(column, row[column])) // it accepts all drawn values
			return fmt.Sprintf("%q:%s", column, value)
		})
		lines = append(lines, "{"+strings.Join(fields, ",")+"}")
	}
	switch {
	case c.damaged:
		lines = append(lines, strings.Repeat(c.null+c.delimiter, 12)+"extra")
	case c.jsonRows != "":
		return `{"shops":[{"shop":1}],"orders":[` + strings.Join(lines, ",") + "]}"
	case c.format == "json":
		return "[" + strings.Join(lines, ",\n") + "]"
	}
	return c.above + strings.Join(lines, "\n") + "\n"
}

func (c *conversion) cell(v any) string {
	text := fmt.Sprint(v)
	switch v := v.(type) {
	case nil:
		return c.null
	case float64:
		text = strings.Replace(strconv.FormatFloat(v, 'f', 3, 64), ".", c.decimal, 1)
	case bool:
		text = c.booleans[slices.Index([]bool{true, false}, v)]
	}
	if strings.ContainsAny(text, c.delimiter+c.quote+"\n") {
		return c.quote + strings.ReplaceAll(text, c.quote, cmp.Or(c.escape, c.quote)+c.quote) + c.quote
	}
	if c.padded {
		return " " + text + "  "
	}
	return text
}

func (c *conversion) avro(rows []map[string]any) (string, error) {
	types := map[string]string{"id": `"long"`, "kind": `"string"`, "city": `"string"`, "amount": `"double"`,
		"day": `{"type":"int","logicalType":"date"}`, "at": `{"type":"long","logicalType":"timestamp-millis"}`,
		"ok": `"boolean"`, "code": `"long"`, "epoch": `"long"`}
	fields := lists.Of(c.columns, func(column string) string {
		return fmt.Sprintf(`{"name":%q,"type":["null",%s]}`, column, types[column])
	})
	schema, err := avro.Parse(`{"type":"record","name":"row","fields":[` + strings.Join(fields, ",") + "]}")
	if err != nil {
		return "", err
	}
	var b bytes.Buffer
	w, err := ocf.NewWriter(&b, schema)
	if err != nil {
		return "", err
	}
	for _, row := range rows {
		if err := w.Encode(row); err != nil {
			return "", err
		}
	}
	err = w.Close()
	return b.String(), err
}
