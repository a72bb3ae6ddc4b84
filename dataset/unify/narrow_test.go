package unify

import (
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/formats/parquet"
)

// TestRowsGetTheTypesOfADataset reads files with the types of a dataset. Values that fit are those of a file that was
// written with these types; any other value is an error.
func TestRowsGetTheTypesOfADataset(t *testing.T) {
	half := arrow.FixedWidthTypes.Float16
	ms := arrow.FixedWidthTypes.Time32ms
	us := arrow.FixedWidthTypes.Time64us
	nanos, micros := &arrow.TimestampType{Unit: arrow.Nanosecond}, &arrow.TimestampType{Unit: arrow.Microsecond}
	date, bytes := arrow.FixedWidthTypes.Date32, arrow.BinaryTypes.Binary
	for _, c := range []struct {
		from, to arrow.DataType
		fit      string // values as JSON
		same     string // the values in the type of the dataset; empty if they are written in the same way
		not      string // values that do not fit
	}{
		{f64, i64, `3.0, -0.0, 1e18, null`, `3, 0, 1000000000000000000, null`, `2.5, 1e19, -1e19`},
		{f64, i32, `-2147483648, 2147483647`, ``, `2147483648, 0.1`},
		{f64, u64, `0, 3`, ``, `-1, 0.5, 1e20`},
		{f64, f32, `0.5, 16777216`, ``, `0.1, 16777217, 1e300`},
		{f64, half, `0.5, 2048`, ``, `0.1, 2049, 1e300`},
		{half, f64, `0.5, 2048`, ``, ``},
		{f64, decimalType(10, 2), `0.1, 19.99, -0.01, 3, 99999999.99`, `"0.10", "19.99", "-0.01", "3.00", "99999999.99"`,
			`0.125, 100000000, 1e-9, 0.30000000000000004`},
		{f32, decimalType(10, 2), `0.1, 19.99, 3`, `"0.10", "19.99", "3.00"`, `0.125, 100000000`},
		{f32, i8, `127, -128`, ``, `128, 0.5`},
		{i64, i8, `-128, 127, null`, ``, `128, -129`},
		{i64, u64, `0, 9223372036854775807`, ``, `-1`},
		{u64, i64, `9223372036854775807`, ``, `9223372036854775808`},
		{i64, f32, `16777216, -16777216`, ``, `16777217, 9223372036854775807`},
		{i64, decimalType(5, 2), `999, -999`, `"999.00", "-999.00"`, `1000`},
		{i64, decimalType(38, 30), `99999999`, `"99999999.000000000000000000000000000000"`, `100000000`},
		{decimalType(10, 2), decimalType(10, 1), `"2.50", "-2.50", "0.00"`, `"2.5", "-2.5", "0.0"`, `"2.55", "0.01"`},
		{decimalType(10, 2), decimalType(5, 2), `"999.99"`, ``, `"1000.00"`},
		{decimalType(38, 20), decimalType(10, 1), `"2.50000000000000000000", "-999999999.90000000000000000000"`,
			`"2.5", "-999999999.9"`,
			`"2.55000000000000000000", "1000000000.00000000000000000000", "0.00000000000000000001"`},
		{decimalType(38, 2), decimalType(18, 2), `"9999999999999999.99"`, ``, `"10000000000000000.00"`},
		{decimalType(10, 2), i64, `"3.00", "-99999999.00"`, `3, -99999999`, `"0.01"`},
		{decimalType(38, 0), u64, `"18446744073709551615", "0"`, `18446744073709551615, 0`, `"18446744073709551616", "-1"`},
		{decimalType(38, 0), i64, `"-9223372036854775808"`, `-9223372036854775808`, `"9223372036854775808"`},
		{decimalType(10, 2), f64, `"0.10", "19.99", "-3.00"`, `0.1, 19.99, -3`, ``},
		{decimalType(38, 18), f64, `"12.500000000000000000", "9007199254740992.000000000000000000"`, `12.5, 9007199254740992`,
			`"0.123456789012345678", "9007199254740993.000000000000000000"`},
		{decimalType(10, 2), f32, `"0.10", "19.99"`, `0.1, 19.99`, `"1234567.89"`},
		{nanos, micros, `"2024-01-02 03:04:05.123456", "1969-12-31 23:59:59.999999"`, ``, `"2024-01-02 03:04:05.123456789"`},
		{micros, date, `"2024-01-02", "1900-01-01"`, ``, `"2024-01-02 00:00:01"`},
		{us, ms, `"01:02:03.004"`, ``, `"01:02:03.004005"`},
		{text, bytes, `"abc"`, `"YWJj"`, ``},
		{text, i64, `null`, ``, `"3"`},
	} {
		t.Run(fmt.Sprintf("%s as %s", c.from, c.to), func(t *testing.T) {
			if c.same == "" {
				c.same = c.fit
			}
			want := write(t, rowsOf(c.same), field("v", c.to))
			added := write(t, rowsOf(c.fit), field("v", c.from))
			fitted, err := Fit(want.Schema(), Input{Schema: added.Schema(), Empty: []bool{true}})
			if err != nil || parquet.Compatible(fitted, want.Schema()) != nil {
				t.Fatalf("%v, %v; want the schema of the dataset", fitted, err)
			}
			as, err := NewFile(added, fitted, "")
			if err != nil {
				t.Fatal(err)
			}
			whole, err := NewFile(want, fitted, "")
			if err != nil {
				t.Fatal(err)
			}
			if got, want := content(t, as, 1)[0], content(t, whole, 1)[0]; got != want {
				t.Errorf("%s is %s, want %s", c.fit, got, want)
			}
			if c.not == "" {
				return
			}
			for v := range strings.SplitSeq(c.not, ", ") {
				as, err := NewFile(write(t, rowsOf(v), field("v", c.from)), fitted, "")
				if err != nil {
					t.Fatal(err)
				}
				if _, err := ReadAll(as, 0, nil); err == nil || !strings.Contains(err.Error(), `column "v"`) {
					t.Errorf("%s: %v, want an error that names the column v", v, err)
				}
			}
		})
	}
}

// rowsOf returns rows with one column, v.
func rowsOf(values string) string {
	var rows []string
	for v := range strings.SplitSeq(values, ", ") {
		rows = append(rows, `{"v": `+v+`}`)
	}
	return "[" + strings.Join(rows, ", ") + "]"
}
