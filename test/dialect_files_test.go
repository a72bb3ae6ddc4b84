package e2e

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"
)

// textFile is a random table and the dialect in which it is written. The exported fields are for
// testdata/write_text.py.
type textFile struct {
	Path      string         `json:"path"`
	Writer    string         `json:"writer"`
	Encoding  string         `json:"encoding"`
	Arguments map[string]any `json:"arguments"`
	Above     []string       `json:"above"`
	Names     []string       `json:"names"` // nil: no header
	Kinds     []string       `json:"kinds"`
	Rows      [][]*string    `json:"rows"` // as the writer gets them

	values [][]*string // in standard forms
	null   string      // the spelling of null
	ending string
	flags  []string // what the user knows about the file
}

// Parts of random tables. Names and words have letters of Western Europe, which all encodings of the test hold.
var (
	columnNames = []string{"id", "Order ID", "customer", "Größe", "unit price", "created_at", "Straße", "E-Mail",
		"n° client", "Total (EUR)", "is_active", "description", "país", "first;last", "a,b", "x|y", `5" disk`}
	textWords = []string{"Müller", "café", "Zürich", "peña", "the", "order", "is", "late", "a,b", "x; y", "1|2",
		"O'Brien", "it's", `5"`, `"quoted"`, "#1", "50%", "a\tb", "(new)", "señor", "naïve", "C:\\temp", "-"}
	textKinds = []string{"int", "float", "date", "time", "bool", "text", "text"}
)

func pick[T any](r *rand.Rand, items ...T) T { return items[r.IntN(len(items))] }

// newTextFile returns a random table in a random dialect that the writer knows.
func newTextFile(r *rand.Rand, writer string) *textFile {
	f := &textFile{Writer: writer, Encoding: "utf-8", Arguments: map[string]any{}, Above: []string{},
		ending: pick(r, ".csv", ".csv", ".txt")}
	names := slices.Clone(columnNames)
	r.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	f.Names = names[:2+r.IntN(8)]
	for range f.Names {
		f.Kinds = append(f.Kinds, pick(r, textKinds...))
	}
	nulls := pick(r, 0, 0.1, 0.5)
	for range 3 + r.IntN(60) {
		row := make([]*string, len(f.Kinds))
		for c, kind := range f.Kinds {
			if r.Float64() >= nulls || c == 0 {
				v := randomValue(r, kind)
				row[c] = &v
			}
		}
		f.values = append(f.values, row)
	}
	f.Rows = f.values
	switch writer {
	case "csv":
		f.pythonDialect(r)
	case "pandas":
		f.pandasDialect(r)
	default:
		f.duckDialect(r)
	}
	if r.IntN(5) == 0 {
		f.Names = nil
		f.flags = append(f.flags, "--csv-no-header")
	}
	return f
}

func randomValue(r *rand.Rand, kind string) string {
	moment := time.Date(2023, 1, 1, 0, 0, 0, 0, time.UTC).Add(time.Duration(r.IntN(2*365*24*3600)) * time.Second)
	switch kind {
	case "int":
		return strconv.Itoa(r.IntN(pick(r, 10, 3000, 2_000_000)) - pick(r, 0, 0, 5))
	case "float":
		return strconv.FormatFloat(float64(r.IntN(5_000_000)-100_000)/100, 'f', 2, 64)
	case "date":
		return moment.Format(time.DateOnly)
	case "time":
		return moment.Format(time.DateTime)
	case "bool":
		return pick(r, "true", "false")
	}
	words := make([]string, 1+r.IntN(5))
	for i := range words {
		words[i] = pick(r, textWords...)
	}
	return "w" + strings.Join(words, " ")
}

// pythonDialect is for Python's csv module, which gets texts: numbers, dates and booleans are spelled here.
func (f *textFile) pythonDialect(r *rand.Rand) {
	f.Encoding = pick(r, "utf-8", "utf-8-sig", "utf-16", "cp1252")
	decimal := pick(r, ".", ",")
	f.Arguments = map[string]any{
		"delimiter": pick(r, ",", ";", "\t", "|"), "lineterminator": pick(r, "\n", "\r\n"),
		"quoting": pick(r, 0, 0, 1), // QUOTE_MINIMAL, QUOTE_ALL
	}
	switch r.IntN(6) {
	case 0:
		maps.Copy(f.Arguments, map[string]any{"doublequote": false, "escapechar": `\`})
	case 1:
		maps.Copy(f.Arguments, map[string]any{"quoting": 3, "escapechar": `\`}) // QUOTE_NONE
	}
	f.null = pick(r, "", "", "NULL", "n/a")
	thousands := pick(r, "", "", map[string]string{".": ",", ",": "."}[decimal], " ")
	date, clock := pick(r, "2006-01-02", "02.01.2006", "02/01/2006", "1/2/2006", "2 Jan 2006", "2006/01/02"),
		pick(r, " 15:04:05", " 15:04:05", "T15:04:05")
	if clock[0] == 'T' {
		date = "2006-01-02"
	}
	words := pick(r, [2]string{"true", "false"}, [2]string{"TRUE", "FALSE"}, [2]string{"True", "False"},
		[2]string{"WAHR", "FALSCH"}, [2]string{"t", "f"})
	f.Rows = make([][]*string, len(f.values))
	for i, row := range f.values {
		f.Rows[i] = make([]*string, len(row))
		for c, v := range row {
			spelled := f.null
			if v != nil {
				spelled = *v
				switch f.Kinds[c] {
				case "int":
					spelled = group(*v, thousands)
				case "float":
					whole, fraction, _ := strings.Cut(*v, ".")
					spelled = group(whole, thousands) + decimal + fraction
				case "date":
					spelled = respell(*v, time.DateOnly, date)
				case "time":
					spelled = respell(*v, time.DateTime, date+clock)
				case "bool":
					spelled = words[0]
					if *v == "false" {
						spelled = words[1]
					}
				}
			}
			f.Rows[i][c] = &spelled
		}
	}
	if r.IntN(5) == 0 && len(f.Kinds) > 3 {
		end := f.Arguments["lineterminator"].(string)
		f.Above = []string{"Report of the week" + end, end}
	}
}

// group inserts separators of thousands.
func group(digits, separator string) string {
	sign := ""
	if digits[0] == '-' {
		sign, digits = "-", digits[1:]
	}
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + separator + digits[i:]
	}
	return sign + digits
}

func respell(v, from, to string) string {
	moment, err := time.Parse(from, v)
	if err != nil {
		panic(err) // randomValue wrote it
	}
	return moment.Format(to)
}

// pandasDialect is for DataFrame.to_csv, which spells values itself.
func (f *textFile) pandasDialect(r *rand.Rand) {
	f.Encoding = pick(r, "utf-8", "utf-8-sig", "utf-16-le", "cp1252")
	f.null = pick(r, "", "", "NA", "NULL")
	f.Arguments = map[string]any{
		// QUOTE_NONNUMERIC
		"sep": pick(r, ",", ";", "\t", "|"), "decimal": pick(r, ".", ","), "na_rep": f.null, "quoting": pick(r, 0, 0, 2),
		"lineterminator": pick(r, "\n", "\r\n"),
	}
	if !slices.Contains(f.Kinds, "time") {
		f.Arguments["date_format"] = pick(r, "%Y-%m-%d", "%d.%m.%Y")
	}
}

// duckDialect is for COPY of DuckDB.
func (f *textFile) duckDialect(r *rand.Rand) {
	f.Arguments = map[string]any{"DELIMITER": pick(r, ",", ";", "\t", "|"), "QUOTE": pick(r, `"`, `"`, `'`)}
	f.null = pick(r, "", "", `\N`, "NULL")
	if f.null != "" {
		f.Arguments["NULLSTR"] = f.null
	}
	f.Arguments["ESCAPE"] = f.Arguments["QUOTE"]
	if f.null != `\N` && r.IntN(2) == 0 {
		f.Arguments["ESCAPE"] = `\`
	}
	if !slices.Contains(f.Kinds, "time") {
		f.Arguments["DATEFORMAT"] = pick(r, "%Y-%m-%d", "%d.%m.%Y")
	}
}

// copyStatement writes the file with DuckDB.
func (f *textFile) copyStatement() string {
	types := map[string]string{"int": "BIGINT", "float": "DOUBLE", "date": "DATE", "time": "TIMESTAMP", "bool": "BOOLEAN",
		"text": "VARCHAR"}
	quote := func(s, mark string) string { return mark + strings.ReplaceAll(s, mark, mark+mark) + mark }
	columns, rows := make([]string, len(f.Kinds)), make([]string, len(f.Rows))
	for c, kind := range f.Kinds {
		columns[c] = fmt.Sprintf("c%d::%s", c, types[kind])
		if f.Names != nil {
			columns[c] += " AS " + quote(f.Names[c], `"`)
		}
	}
	for i, row := range f.Rows {
		values := make([]string, len(row))
		for c, v := range row {
			values[c] = "NULL"
			if v != nil {
				values[c] = quote(*v, "'")
			}
		}
		rows[i] = "(" + strings.Join(values, ", ") + ")"
	}
	options := fmt.Sprintf("FORMAT csv, HEADER %t", f.Names != nil)
	for _, name := range slices.Sorted(maps.Keys(f.Arguments)) {
		options += ", " + name + " " + quote(f.Arguments[name].(string), "'")
	}
	aliases := make([]string, len(columns))
	for c := range aliases {
		aliases[c] = fmt.Sprintf("c%d", c)
	}
	return fmt.Sprintf("COPY (SELECT %s FROM (VALUES %s) t(%s)) TO %s (%s)", strings.Join(columns, ", "),
		strings.Join(rows, ", "), strings.Join(aliases, ", "),
		quote(f.Path, "'"), options)
}
