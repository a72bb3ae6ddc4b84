package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
)

// This file draws the files and the options of TestFeedsWithOptions.

// quietFeed is a feed without drift or ambiguous values. On a quiet day a column is all null, all whole, or absent.
type quietFeed struct {
	*feed
	null string // the text for null in CSV, outside of columns of text
	// quiet has the days on which a column is quiet, and lacked those of them on which it is absent.
	quiet, lacked map[string][]*feedFile

	upserts bool
	mark    string // the column in which a value makes a row a delete; "" if there is none
	// terms are the written columns and fields. selection is the value of --select for them, or "".
	terms     []selectTerm
	selection string
	where     rowTest
	types     []string
}

// selectTerm is a column or a field of the input, and its name in the output.
type selectTerm struct{ from, to string }

// rowTest is a condition, in which %s stands for a column, and its result for a value in the form of feedValue.
type rowTest struct {
	column, text string
	holds        func(value string) bool
}

func numberTest(column, text string, holds func(float64) bool) rowTest {
	return rowTest{column, text, func(value string) bool {
		x, err := strconv.ParseFloat(value, 64)
		return err == nil && holds(x)
	}}
}

var rowTests = []rowTest{
	numberTest("price", "%s > 9.99", func(x float64) bool { return x > 9.99 }),
	numberTest("price", "%s between 7.5 and 1e30", func(x float64) bool { return x >= 7.5 }),
	numberTest("price", "%s not in (10, 8.25)", func(x float64) bool { return x != 10 && x != 8.25 }),
	numberTest("quantity", "not %s >= 2.5", func(x float64) bool { return x < 2.5 }),
	numberTest("user.age", "%s <= 30.5", func(x float64) bool { return x <= 30.5 }),
	{"price", "%s is null", func(v string) bool { return v == "" }},
	{"seen", "%s is not null", func(v string) bool { return v != "" }},
	{"seen", "%s >= '2024-07-01'", func(v string) bool { return v >= "2024-07-01" }},
	{"paid", "not %s", func(v string) bool { return v == "false" }},
	{"remark", "%s like 'o%%'", func(v string) bool { return v == `"ok"` }},
}

// quietKind is a column that has quiet days.
type quietKind struct {
	name, typ string // typ is for --type
	plain     cells
	// calm are values that show less than the plain ones: whole numbers, or a struct without the field lost.
	calm cells
	lost string
}

var quietKinds = []quietKind{
	{name: "price", typ: "double", calm: cells{int64Type, func(d dice) cell { return wholeCell(6 + d.IntN(8)) }},
		plain: cells{doubleType, func(d dice) cell { return centsCell(d.locale, 625+100*d.IntN(8)) }}},
	{name: "quantity", typ: "bigint", plain: cells{int64Type, func(d dice) cell { return wholeCell(d.IntN(6)) }}},
	{name: "seen", typ: "timestamp_ntz", plain: cells{stampType, func(d dice) cell { return d.moment(13, 28) }}},
	{name: "paid", typ: "boolean",
		plain: cells{arrow.FixedWidthTypes.Boolean, func(d dice) cell { return booleanCell(d.locale, d.row%2 == 0) }}},
	{name: "remark", typ: "string", plain: textsOf("ok", "late")},
	{name: "user", typ: "struct<age:bigint,name:string>", lost: "user.age",
		calm: cells{structType("name", stringType), func(d dice) cell { return nestedCell(`{"name":"n%d"}`, d.IntN(9)) }},
		plain: cells{structType("age name", int64Type, stringType),
			func(d dice) cell { return nestedCell(`{"age":%d,"name":"n%d"}`, 28+d.IntN(6), d.IntN(9)) }}},
}

var markKinds = []quietKind{
	{name: "deleted_at", typ: "timestamp_ntz", plain: cells{stampType, func(d dice) cell { return d.moment(13, 28) }}},
	{name: "deleted_by", typ: "string", plain: textsOf("anna", "ben")},
}

func newQuietFeed(r *rand.Rand) *quietFeed {
	f := &quietFeed{feed: &feed{format: oneOf(r, feedCSV, feedCSV, feedLines, feedLines, feedParquet)},
		quiet: map[string][]*feedFile{}, lacked: map[string][]*feedFile{}, upserts: r.IntN(2) == 0}
	source := isoLocale
	if f.format == feedCSV {
		source, f.null = oneOf(r, isoLocale, isoLocale, germanLocale), oneOf(r, "", "NULL", "NULL", quotedEmpty, `\N`)
	}
	f.addDays(r, source)
	busy := oneOf(r, f.files[0], f.files[0], oneOf(r, f.files...)) // no column is quiet on this day
	for _, k := range quietKinds {
		if k.lost == "" || f.format != feedCSV {
			f.addQuietColumn(r, k, busy)
		}
	}
	if f.upserts && r.IntN(4) > 0 {
		f.addMark(r, oneOf(r, markKinds...), busy)
	}
	f.drawSelection(r)
	if test := oneOf(r, rowTests...); r.IntN(3) > 0 && (test.column != "user.age" || f.format != feedCSV) {
		f.where = test
	}
	if r.IntN(4) == 0 {
		f.types = []string{oneOf(r, "price", "quantity", "seen")}
	}
	f.layout = oneOf(r, nil, []string{"--partition-by", "shop"}, []string{"--sort-within", "shop, id"})
	return f
}

// addDays adds files with the columns id, version and shop. The ids of an upsert return on later days.
func (f *quietFeed) addDays(r *rand.Rand, source locale) {
	for day := range 3 + r.IntN(2) {
		file := &feedFile{name: fmt.Sprintf("day%d.%s", day+1, f.format), locale: source, numRows: 3,
			columns: []feedColumn{{name: "id", stored: int64Type}, {name: "version", stored: int64Type},
				{name: "shop", stored: stringType}}}
		for _, id := range r.Perm(5)[:file.numRows] {
			if !f.upserts {
				id += 10 * day
			}
			for i, c := range []cell{wholeCell(id), wholeCell(day), textCell([]string{"north", "south"}[id%2])} {
				file.columns[i].cells = append(file.columns[i].cells, c)
			}
		}
		f.files = append(f.files, file)
	}
}

func (f *quietFeed) addQuietColumn(r *rand.Rand, k quietKind, busy *feedFile) {
	null := cell{text: f.null}
	if k.typ == "string" && f.null != `\N` { // the others stay texts there
		null = cell{}
	}
	for _, file := range f.files {
		values, n := k.plain, r.IntN(12)
		switch {
		case file == busy || n >= 6 || (n >= 3 && k.calm.next == nil):
			n = -1
		case n == 0:
			f.quiet[k.name], f.lacked[k.name] = append(f.quiet[k.name], file), append(f.lacked[k.name], file)
			continue
		case n < 3:
			values = cells{oneOf[arrow.DataType](r, k.plain.stored, arrow.Null), func(dice) cell { return null }}
		default:
			values = k.calm
		}
		if n >= 0 {
			f.quiet[k.name] = append(f.quiet[k.name], file)
		}
		c := feedColumn{name: k.name, stored: values.stored}
		for row := range file.numRows {
			c.cells = append(c.cells, values.next(dice{r, file.locale, row}))
		}
		if r.IntN(2) == 0 {
			c.cells[2] = null
		}
		file.columns = append(file.columns, c)
	}
}

// addMark adds the column that marks deletes. On a quiet night nobody is deleted.
func (f *quietFeed) addMark(r *rand.Rand, k quietKind, busy *feedFile) {
	f.mark = k.name
	for _, file := range f.files {
		c := feedColumn{name: k.name, stored: k.plain.stored, cells: slices.Repeat([]cell{{text: f.null}}, file.numRows)}
		if file == busy || r.IntN(2) == 0 {
			c.cells[2] = k.plain.next(dice{r, file.locale, 2})
		} else {
			f.quiet[k.name] = append(f.quiet[k.name], file)
		}
		file.columns = append(file.columns, c)
	}
}

// drawSelection keeps all columns, or lists some of them with fields and new names, or writes a term with *.
func (f *quietFeed) drawSelection(r *rand.Rand) {
	lists, star := r.IntN(3) > 0, r.IntN(2) == 0
	renames := (lists || star) && r.IntN(2) == 0
	names := []string{"id", "version", "shop", "price", "quantity", "seen", "paid", "remark"}
	if f.format != feedCSV && lists && r.IntN(4) > 0 {
		names = append(names, "user.name", "user.age")
	} else if f.format != feedCSV {
		names = append(names, "user")
	}
	var typed []string
	if !lists && star {
		typed = []string{"*"}
	}
	for i, from := range names {
		t := selectTerm{from, from[strings.IndexByte(from, '.')+1:]}
		switch {
		case i >= 3 && lists && r.IntN(4) == 0:
			continue
		case i >= 3 && renames && from != "user" && r.IntN(3) == 0:
			t.to = "my_" + t.to
			typed = append(typed, from+" as "+t.to)
		case lists:
			typed = append(typed, from)
		}
		f.terms = append(f.terms, t)
	}
	if f.mark != "" && !lists && star {
		typed[0] = "* exclude (" + f.mark + ")"
	} else if f.mark != "" && !lists {
		f.terms = append(f.terms, selectTerm{f.mark, f.mark})
	}
	f.selection = strings.Join(typed, oneOf(r, ",", ", ", ", "))
	if strings.Contains(f.selection, "user.") && r.IntN(2) == 0 { // as in 'id, user.name', only fields follow a space
		f.selection = strings.ReplaceAll(strings.Join(typed, ","), ",user.", ", user.")
	}
}

// nameOf returns the name that the options have for a column of the input.
func (f *quietFeed) nameOf(column string) string {
	if i := slices.IndexFunc(f.terms, func(t selectTerm) bool { return t.from == column }); i >= 0 {
		return f.terms[i].to
	}
	return column
}

// isQuiet reports whether a column is quiet in all of some files.
func (f *quietFeed) isQuiet(column string, files ...*feedFile) bool {
	return !slices.ContainsFunc(files, func(file *feedFile) bool { return !slices.Contains(f.quiet[column], file) })
}

// writes reports whether the output gets a column as a whole.
func (f *quietFeed) writes(column string) bool {
	return slices.ContainsFunc(f.terms, func(t selectTerm) bool { return t.from == column })
}

// options returns the options of all jobs, apart from those for the output and the mode.
func (f *quietFeed) options() []string {
	options := append([]string{"--merge-schema"}, f.layout...)
	deletes := f.mark + " is not null"
	if f.upserts {
		options = append(options, "--mode", "upsert", "--unique-by", "id", "--newest-by", "version")
	}
	if f.mark != "" {
		options = append(options, "--delete-where", deletes)
	}
	if f.selection != "" {
		options = append(options, "--select", f.selection)
	}
	if column := f.where.column; column != "" {
		if !strings.Contains(column, ".") {
			column = f.nameOf(column)
		}
		where := fmt.Sprintf(f.where.text, column)
		if f.mark != "" { // a filter must let the deletes pass
			where = "(" + where + ") or " + deletes
		}
		options = append(options, "--where", where)
	}
	for _, k := range slices.Concat(quietKinds, markKinds) {
		if slices.Contains(f.types, k.name) {
			options = append(options, "--type", f.nameOf(k.name)+"="+k.typ)
		}
	}
	return options
}

// truth returns the value of a column or a field in a row, in the form of feedValue.
func (file *feedFile) truth(path string, row int) string {
	name, field, _ := strings.Cut(path, ".")
	i := slices.IndexFunc(file.columns, func(c feedColumn) bool { return c.name == name })
	if i < 0 {
		return ""
	}
	value := file.columns[i].cells[row].truth
	if field != "" {
		_, value, _ = strings.Cut(value, strconv.Quote(field)+":")
		value, _, _ = strings.Cut(strings.TrimSuffix(value, "}"), ",")
	}
	return value
}

// wanted computes the rows of the output from the values of the generator.
func (f *quietFeed) wanted() feedRows {
	rows := feedRows{}
	for _, file := range f.files {
		for row := range file.numRows {
			id := file.truth("id", row)
			if file.truth(f.mark, row) != "" {
				delete(rows, id)
			} else if f.where.holds == nil || f.where.holds(file.truth(f.where.column, row)) {
				rows[id] = map[string]string{}
				for _, t := range f.terms {
					if value := file.truth(t.from, row); value != "" {
						rows[id][t.to] = value
					}
				}
			}
		}
	}
	return rows
}
