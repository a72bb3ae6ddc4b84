package main

import (
	"bytes"
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/apache/arrow-go/v18/parquet/pqarrow"
)

// This file makes the files of the feeds of TestFeeds.

// The formats of feeds. The rows of JSON files are lines, elements of an array, or a list in a page of results.
const (
	feedCSV     = "csv"
	feedLines   = "ndjson"
	feedArray   = "json"
	feedPages   = "page.json"
	feedParquet = "parquet"
)

// feed is a sequence of files with a few rows each. The column id identifies a row.
type feed struct {
	format string
	files  []*feedFile
	layout []string // the options of all jobs
	// unsteady are the columns with drift or ambiguous values. If there is none, no file may be refused. Columns and
	// fields that come and go, nulls and empty days do not count.
	unsteady map[string]bool
	// misleading are the columns with ambiguous values that any job may read in the form of another source.
	misleading map[string]bool
}

type feedFile struct {
	name    string
	zone    string // the directory of its source
	locale  locale
	numRows int
	columns []feedColumn
}

type feedColumn struct {
	name   string
	stored arrow.DataType
	cells  []cell
}

func newFeed(r *rand.Rand) *feed {
	f := &feed{unsteady: map[string]bool{}, misleading: map[string]bool{},
		format: oneOf(r, feedCSV, feedCSV, feedCSV, feedCSV, feedCSV, feedLines, feedLines, feedArray, feedPages,
			feedParquet, feedParquet)}
	sources := []locale{isoLocale}
	if f.format == feedCSV {
		sources = []locale{oneOf(r, isoLocale, usLocale, germanLocale, germanLocale, spanishLocale)}
		if r.IntN(6) == 0 {
			sources = []locale{usLocale, oneOf(r, germanLocale, spanishLocale)}
		}
	}
	f.addFiles(r, sources)
	steady := r.IntN(4) == 0
	switch r.IntN(3) {
	case 0:
		f.layout = []string{"--no-shuffle"}
	case 1:
		f.layout = []string{"--partition-by", "shop"}
		f.addColumn(r, oneOf(r, shopKinds...), !steady && r.IntN(2) == 0, true)
	default:
		f.layout = []string{"--partition-by", "day(created)"}
		f.addColumn(r, createdKind, false, true)
	}
	kinds := slices.DeleteFunc(slices.Clone(columnKinds),
		func(k columnKind) bool { return k.nested && f.format == feedCSV })
	for _, i := range r.Perm(len(kinds))[:2+r.IntN(3)] {
		f.addColumn(r, kinds[i], !steady && r.IntN(4) > 0, false)
	}
	return f
}

// addFiles adds files with the columns id and source. At least one has rows.
func (f *feed) addFiles(r *rand.Rand, sources []locale) {
	numFiles := 3 + r.IntN(3)
	filled := r.IntN(numFiles)
	for i := range numFiles {
		l := oneOf(r, sources...)
		file := &feedFile{name: fmt.Sprintf("day%d.%s", i+1, f.format), zone: strings.ToLower(l.name), locale: l}
		if i == filled || r.IntN(6) > 0 {
			file.numRows = 2 + r.IntN(2)
		}
		ids, names := feedColumn{name: "id", stored: int64Type}, feedColumn{name: "source", stored: stringType}
		for row := range file.numRows {
			ids.cells = append(ids.cells, wholeCell(10*(i+1)+row))
			names.cells = append(names.cells, textCell(file.zone))
		}
		file.columns = []feedColumn{ids, names}
		f.files = append(f.files, file)
	}
}

// addColumn adds a column to the files. Unless it is required, some files may lack it, or have only nulls in it.
func (f *feed) addColumn(r *rand.Rand, k columnKind, unsteady, required bool) {
	gaps := !required && r.IntN(2) == 0
	var odd cells
	if len(k.odd) > 0 && (k.nested || (unsteady && (k.vague == nil || r.IntN(2) == 0))) {
		odd = oneOf(r, k.odd...)
	}
	if k.nested && !unsteady {
		odd = k.odd[0] // more fields
	}
	proved := map[string]bool{} // by zone
	for _, file := range f.files {
		values := k.plain
		switch n := r.IntN(12); {
		case gaps && n < 2:
			continue
		case gaps && n < 5:
			values = cells{oneOf[arrow.DataType](r, k.plain.stored, arrow.Null), func(dice) cell { return cell{} }}
		case odd.next != nil && n >= 8:
			values = odd
			f.unsteady[k.name] = f.unsteady[k.name] || unsteady
		case k.vague != nil && r.IntN(3) > 0 && (unsteady || proved[file.zone]):
			// These values are not ambiguous after a file of the same source has proved the form.
			values.next = k.vague
			f.unsteady[k.name] = f.unsteady[k.name] || !proved[file.zone]
			f.misleading[k.name] = f.misleading[k.name] || (!proved[file.zone] && len(f.zones()) > 1)
		default:
			proved[file.zone] = proved[file.zone] || file.numRows > 0
		}
		c := feedColumn{name: k.name, stored: values.stored}
		for row := range file.numRows {
			c.cells = append(c.cells, values.next(dice{r, file.locale, row}))
		}
		if file.numRows > 2 && r.IntN(2) == 0 {
			c.cells[2] = cell{}
		}
		file.columns = append(file.columns, c)
	}
}

func (f *feed) zones() (zones []string) {
	for _, file := range f.files {
		zones = append(zones, file.zone)
	}
	return slices.Compact(slices.Sorted(slices.Values(zones)))
}

func (f *feed) isSteady() bool {
	for _, unsteady := range f.unsteady {
		if unsteady {
			return false
		}
	}
	return true
}

// content returns the bytes of a file.
func (f *feed) content(file *feedFile) ([]byte, error) {
	switch f.format {
	case feedCSV:
		return []byte(file.csv()), nil
	case feedLines:
		return []byte(strings.Join(append(file.objects(), ""), "\n")), nil
	case feedArray:
		return []byte(file.array()), nil
	case feedPages:
		return fmt.Appendf(nil, `{"has_more":%t,"results":%s}`, file != f.files[len(f.files)-1], file.array()), nil
	}
	return file.parquet()
}

// quotedEmpty is how programs that quote every field write null.
const quotedEmpty = `""`

func (file *feedFile) csv() string {
	lines := make([][]string, 1+file.numRows)
	for _, c := range file.columns {
		lines[0] = append(lines[0], c.name)
		for row, v := range c.cells {
			if v.text != quotedEmpty && strings.ContainsAny(v.text, `"`+file.locale.delimiter) {
				v.text = `"` + strings.ReplaceAll(v.text, `"`, `""`) + `"`
			}
			lines[1+row] = append(lines[1+row], v.text)
		}
	}
	var b strings.Builder
	for _, fields := range lines {
		b.WriteString(strings.Join(fields, file.locale.delimiter) + "\n")
	}
	return b.String()
}

func (file *feedFile) objects() (objects []string) {
	for row := range file.numRows {
		var fields []string
		for _, c := range file.columns {
			fields = append(fields, fmt.Sprintf("%q:%s", c.name, cmp.Or(c.cells[row].json, "null")))
		}
		objects = append(objects, "{"+strings.Join(fields, ",")+"}")
	}
	return objects
}

func (file *feedFile) array() string { return "[" + strings.Join(file.objects(), ",\n") + "]" }

func (file *feedFile) schema() *arrow.Schema {
	var fields []arrow.Field
	for _, c := range file.columns {
		fields = append(fields, arrow.Field{Name: c.name, Type: c.stored, Nullable: true})
	}
	return arrow.NewSchema(fields, nil)
}

func (file *feedFile) parquet() ([]byte, error) {
	batch, _, err := array.RecordFromJSON(memory.DefaultAllocator, file.schema(), strings.NewReader(file.array()))
	if err != nil {
		return nil, err
	}
	defer batch.Release()
	table := array.NewTableFromRecords(batch.Schema(), []arrow.RecordBatch{batch})
	defer table.Release()
	var b bytes.Buffer
	err = pqarrow.WriteTable(table, &b, 100, nil, pqarrow.DefaultWriterProps())
	return b.Bytes(), err
}

// String shows the files in the report of a failure.
func (f *feed) String() string {
	var b strings.Builder
	for _, file := range f.files {
		content, err := f.content(file)
		if f.format == feedParquet {
			var types []string
			for _, c := range file.columns {
				types = append(types, fmt.Sprintf("%s: %s", c.name, c.stored))
			}
			content = []byte(strings.Join(types, "; ") + "\n" + file.array())
		}
		if err != nil {
			content = []byte(err.Error())
		}
		fmt.Fprintf(&b, "--- %s/%s\n%s\n", file.zone, file.name, bytes.TrimSpace(content))
	}
	return b.String()
}
