package main

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
)

// This file makes the values of the feeds of TestFeeds.

// locale is how a program writes CSV files.
type locale struct {
	name               string
	delimiter          string
	decimal, thousands string
	layout, pattern    string // of dates: for Go, and for --date-format
	yes, no            string
}

var (
	isoLocale    = locale{"ISO", ",", ".", "", "2006-01-02", "yyyy-MM-dd", "true", "false"}
	usLocale     = locale{"US", ",", ".", ",", "01/02/2006", "MM/dd/yyyy", "TRUE", "FALSE"}
	germanLocale = locale{"German", ";", ",", ".", "02.01.2006", "dd.MM.yyyy", "WAHR", "FALSCH"}
	// With tabs, nothing but the values shows the decimal comma.
	spanishLocale = locale{"Spanish", "\t", ",", ".", "02/01/2006", "dd/MM/yyyy", "true", "false"}
)

// cell is a value of a feed. The zero value is null.
type cell struct {
	text  string // in a CSV file
	json  string // in a JSON file; Parquet files are made from it, too
	truth string // in the form of feedValue
	// guess is what Sluice documents for the text if no file shows its form; "" if that is the truth or the text.
	guess string
}

func textCell(s string) cell { return cell{text: s, json: strconv.Quote(s), truth: strconv.Quote(s)} }

func wholeCell(n int) cell {
	s := strconv.Itoa(n)
	return cell{text: s, json: s, truth: s}
}

// centsCell has two digits after the decimal sign.
func centsCell(l locale, cents int) cell {
	whole := strconv.Itoa(cents / 100)
	if cents >= 100_000 {
		whole = fmt.Sprintf("%d%s%03d", cents/100_000, l.thousands, cents/100%1000)
	}
	return cell{text: fmt.Sprintf("%s%s%02d", whole, l.decimal, cents%100),
		json: fmt.Sprintf("%d.%02d", cents/100, cents%100), truth: numberValue(float64(cents) / 100)}
}

// thousandsCell has one separator, which can be a decimal sign as well.
func thousandsCell(l locale, n int) cell {
	c := wholeCell(n)
	c.text = fmt.Sprintf("%d%s%03d", n/1000, l.thousands, n%1000)
	if l.thousands == "." && l.delimiter != ";" {
		c.guess = numberValue(float64(n) / 1000)
	}
	return c
}

func timeCell(t time.Time, layout, jsonLayout string) cell {
	return cell{text: t.Format(layout), json: strconv.Quote(t.Format(jsonLayout)), truth: timeValue(t)}
}

func booleanCell(l locale, b bool) cell {
	c := cell{text: l.no, json: strconv.FormatBool(b), truth: strconv.FormatBool(b)}
	if b {
		c.text = l.yes
	}
	return c
}

// nestedCell is a JSON value whose fields are in the order of their names.
func nestedCell(format string, a ...any) cell {
	s := fmt.Sprintf(format, a...)
	return cell{json: s, truth: s}
}

// dice are the arguments of a function that makes a cell.
type dice struct {
	*rand.Rand
	locale
	row int // in the file
}

func oneOf[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }

// day returns a date whose day is from a range.
func (d dice) day(from, to int) time.Time {
	return time.Date(2024, time.Month(1+d.IntN(12)), from+d.IntN(to-from+1), 0, 0, 0, 0, time.UTC)
}

func (d dice) moment(from, to int) cell {
	t := d.day(from, to).Add(time.Duration(1+d.IntN(86_399)) * time.Second)
	return timeCell(t, d.layout+" 15:04:05", "2006-01-02T15:04:05")
}

// cells makes the values of a column in one file, and has their type in Parquet files.
type cells struct {
	stored arrow.DataType
	next   func(dice) cell
}

// columnKind is a kind of column, such as postcodes.
type columnKind struct {
	name string
	// plain values show their type and form, if a file has two of them.
	plain cells
	// vague values belong to the same column, and have another type or form if they are alone in a file.
	vague func(dice) cell
	// odd values are drift: they need another type than plain ones.
	odd []cells
	// nested kinds are not in CSV files. Their first odd values only have more fields, which is no drift.
	nested bool
}

var (
	int32Type  = arrow.PrimitiveTypes.Int32
	int64Type  = arrow.PrimitiveTypes.Int64
	doubleType = arrow.PrimitiveTypes.Float64
	stringType = arrow.BinaryTypes.String
	stampType  = &arrow.TimestampType{Unit: arrow.Microsecond}
)

func textsOf(values ...string) cells {
	return cells{stringType, func(d dice) cell { return textCell(oneOf(d.Rand, values...)) }}
}

func structType(names string, types ...arrow.DataType) arrow.DataType {
	var fields []arrow.Field
	for i, name := range strings.Fields(names) {
		fields = append(fields, arrow.Field{Name: name, Type: types[i], Nullable: true})
	}
	return arrow.StructOf(fields...)
}

var fractions = cells{doubleType, func(d dice) cell { return centsCell(d.locale, 100*d.IntN(3000)+25*(1+d.IntN(3))) }}

var columnKinds = []columnKind{
	{name: "amount", plain: fractions, odd: []cells{textsOf("free", "on request")},
		vague: func(d dice) cell {
			if d.IntN(3) == 0 {
				return wholeCell(d.IntN(900))
			}
			return thousandsCell(d.locale, 1000*(1+d.IntN(9))+125*(1+d.IntN(7)))
		}},
	{name: "quantity", plain: cells{int32Type, func(d dice) cell { return wholeCell(d.IntN(500) - 20) }},
		odd: []cells{fractions, textsOf("many", "12e3", "+4930"),
			{doubleType, func(d dice) cell { return centsCell(d.locale, 100*d.IntN(50)) }},
			{int64Type, func(d dice) cell { return wholeCell(5_000_000_000 + d.IntN(9)) }}}},
	{name: "weight", vague: func(dice) cell { return cell{text: "NA"} },
		plain: cells{doubleType, func(d dice) cell {
			if d.row == 1 {
				return cell{text: "NA"}
			}
			return fractions.next(d)
		}}},
	{name: "postcode", plain: textsOf("01067", "04109", "09111"),
		vague: func(d dice) cell {
			c := textCell(strconv.Itoa(10_000 + d.IntN(80_000)))
			c.guess = c.text
			return c
		}},
	{name: "account", plain: cells{int64Type, func(d dice) cell { return wholeCell(10_000 + d.IntN(80_000)) }},
		odd: []cells{textsOf("00417", "01067"), textsOf("A-17", "B-4"), textsOf("4711", "815")}},
	{name: "due", odd: []cells{textsOf("open", "soon"), {stampType, func(d dice) cell { return d.moment(13, 28) }}},
		plain: cells{arrow.FixedWidthTypes.Date32,
			func(d dice) cell { return timeCell(d.day(13, 28), d.layout, time.DateOnly) }},
		vague: func(d dice) cell { return timeCell(d.day(1, 12), d.layout, time.DateOnly) }},
	{name: "seen", plain: cells{stampType, func(d dice) cell { return d.moment(13, 28) }}, odd: []cells{textsOf("never")},
		vague: func(d dice) cell { return d.moment(1, 12) }},
	{name: "paid", odd: []cells{textsOf("partly")},
		plain: cells{arrow.FixedWidthTypes.Boolean, func(d dice) cell { return booleanCell(d.locale, d.row%2 == 0) }},
		vague: func(d dice) cell { return booleanCell(d.locale, true) }},
	{name: "remark", plain: textsOf("ok", "Köln", "late; again", "a, b", `5" disk`),
		odd: []cells{{int64Type, func(d dice) cell { return wholeCell(d.IntN(99)) }}, fractions}},
	{name: "device", nested: true,
		plain: cells{structType("os", stringType), func(d dice) cell { return nestedCell(`{"os":"v%d"}`, d.IntN(9)) }},
		odd: []cells{{structType("cores os", int64Type, stringType),
			func(d dice) cell { return nestedCell(`{"cores":%d,"os":"x"}`, d.IntN(9)) }}}},
	{name: "items", nested: true,
		plain: cells{arrow.ListOf(structType("n", int64Type)),
			func(d dice) cell { return nestedCell(`[{"n":%d},{"n":1}]`, d.IntN(9)) }},
		vague: func(dice) cell { return nestedCell(`[]`) },
		odd: []cells{
			{arrow.ListOf(structType("n price", int64Type, doubleType)),
				func(d dice) cell { return nestedCell(`[{"n":2,"price":%d.5}]`, d.IntN(9)) }},
			{arrow.ListOf(structType("n", doubleType)), func(d dice) cell { return nestedCell(`[{"n":%d.5}]`, d.IntN(9)) }}}},
}

// shopKinds are the kinds of the column by which feeds are partitioned.
var shopKinds = []columnKind{
	{name: "shop", plain: textsOf("north", "south")},
	{name: "shop", plain: textsOf("09", "10", "11")},
	{name: "shop", plain: cells{int64Type, func(d dice) cell { return wholeCell(1 + d.IntN(2)) }},
		odd: []cells{textsOf("01", "x")}},
}

// createdKind is the column by whose day feeds are partitioned.
var createdKind = columnKind{name: "created", plain: cells{stampType, func(d dice) cell {
	t := time.Date(2024, 5, 20+d.IntN(2), d.IntN(24), 30, 0, 0, time.UTC)
	return timeCell(t, d.layout+" 15:04:05", "2006-01-02T15:04:05")
}}}
