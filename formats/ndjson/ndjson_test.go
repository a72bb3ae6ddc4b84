package ndjson

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"pgregory.net/rapid"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/recordtest"
	"github.com/sluice-engine/sluice/formats/text/textfile"
	"github.com/sluice-engine/sluice/model"
)

var small = record.Limits{BatchRows: 2, ReadBytes: 16}

func read(t *testing.T, text, columns string, o Options) ([]string, record.Counts, error) {
	t.Helper()
	src := recordtest.Source("x.ndjson", []byte(text))
	return readRange(t, src, src.Whole(), recordtest.Schema(t, columns), o)
}

func readRange(t *testing.T, src record.Source, r record.Range, sc *arrow.Schema,
	o Options) ([]string, record.Counts, error) {
	t.Helper()
	rd, err := Open(context.Background(), src, r, sc, o, recordtest.Allocator(t))
	if err != nil {
		return nil, record.Counts{}, err
	}
	rows, err := recordtest.Collect(t, rd)
	return rows, rd.Counts(), err
}

func TestForms(t *testing.T) {
	for _, c := range []struct {
		name, text string
		o          Options
		columns    string
		want       []string
	}{
		{"plain", `{"a":1,"b":"x"}` + "\n" + `{"b":"y","a":-2}`, Options{}, "a int, b string", []string{"1|x", "-2|y"}},
		{"space, CRLF, empty lines, byte order mark", "\ufeff { \"a\" : 1 } \r\n\r\n  \n{\"b\":\"\"}\n", Options{},
			"a int, b string", []string{"1|-", "-|"}},
		{"null and missing", `{"a":null}` + "\n{}", Options{}, "a int, b string", []string{"-|-", "-|-"}},
		{"escapes", `{"a":"\"\\\/\b\f\n\r\t\u00e9\ud83d\ude00é\u0000"}`, Options{}, "a string",
			[]string{"\"\\/\b\f\n\r\té😀é\x00"}},
		{"names with escapes", `{"\u0061":1}`, Options{}, "a int", []string{"1"}},
		{"exact numbers", `{"a":9223372036854775807,"b":12345678901234567890123456789012345.678,"c":1.0,"d":1e3,"e":0.1}`,
			Options{}, "a bigint, b decimal(38,3), c int, d int, e float",
			[]string{"9223372036854775807|12345678901234567890123456789012345.678|1|1000|0.1"}},
		{"numbers in strings", `{"a":"5","b":"1.25","c":"true","d":"NaN"}`, Options{},
			"a int, b decimal(5,2), c boolean, d double", []string{"5|1.25|true|NaN"}},
		{"anything as a string", `{"a":1.50,"b":true,"c":{"x":[1, 2]},"d":[]}`, Options{},
			"a string, b string, c string, d string", []string{`1.50|true|{"x":[1, 2]}|[]`}},
		{"json", `{"a":{"x": 1},"b":"s","c":null}`, Options{}, "a json, b json, c json", []string{`{"x": 1}|"s"|-`}},
		{"times", `{"a":"2024-12-31","b":"2024-12-31T23:59:59.5Z","c":"2024-12-31 23:59","d":"23:59:59"}`, Options{},
			"a date, b timestamp, c timestamp_ntz, d time",
			[]string{"2024-12-31|2024-12-31T23:59:59.5Z|2024-12-31T23:59:00|23:59:59.000000"}},
		{"bytes", `{"a":"AAH/","b":"","c":"AAH/"}`, Options{}, "a binary, b binary, c fixed(3)", []string{"AAH/||AAH/"}},
		{"nested", `{"s":{"x":1,"l":[{"y":"a"},null,{}]},"m":{"k":1,"":null},"f":[1,2]}` + "\n" +
			`{"s":null,"m":null,"f":null}` + "\n" + `{"s":{},"m":{},"f":[null,null]}`, Options{},
			"s struct<x:int,l:array<struct<y:string>>>, m map<string,int>, f int[2]",
			[]string{`{"l":[{"y":"a"},null,{"y":null}],"x":1}|[{"key":"k","value":1},{"key":"","value":null}]|[1,2]`, "-|-|-",
				`{"l":null,"x":null}|[]|[null,null]`}},
		{"keys of other types", `{"m":{"-5":"a"},"d":{"2024-01-01":1}}`, Options{}, "m map<int,string>, d map<date,int>",
			[]string{`[{"key":-5,"value":"a"}]|[{"key":"2024-01-01","value":1}]`}},
		{"extra fields", `{"a":1,"z":{"y":[1,{"x":"\u0041"}]},"z":2}`, Options{IgnoreExtra: true}, "a int", []string{"1"}},
		{"unread columns", `{"a":"x","b":1}` + "\n" + `{"b":2}`, Options{Unread: []bool{true, false}},
			"a int not null, b int", []string{"-|1", "-|2"}},
		{"nothing", "", Options{}, "a int", nil},
		{"null", "{\"a\":1}\nnull\n{\"a\":2}", Options{}, "a int, b int", []string{"1|-", "-|-", "2|-"}},
		{"formats", `{"a":"31.12.2024"}`, Options{DateFormat: "dd.MM.yyyy"}, "a date", []string{"2024-12-31"}},
		{"void", `{"a":null}`, Options{}, "a void", []string{"-"}},
		{"uuid", `{"a":"6BA7B810-9dad-11d1-80b4-00c04fd430c8"}`, Options{}, "a uuid",
			[]string{"6ba7b810-9dad-11d1-80b4-00c04fd430c8"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, l := range []record.Limits{{}, small} {
				c.o.Limits = l
				got, _, err := read(t, c.text, c.columns, c.o)
				if err != nil || !slices.Equal(got, c.want) {
					t.Errorf("got %q, %v; want %q", got, err, c.want)
				}
			}
		})
	}
}

func TestErrorsNameThePlace(t *testing.T) {
	for _, c := range []struct {
		name, text string
		o          Options
		columns    string
		want       string
	}{
		{"value", "{}\n{\"a\":\"x\"}", Options{}, "a int",
			`x.ndjson: line 2, column "a": "x" is not a number: the column has the type int; correct the record, or give the column another type with --schema, or use --on-bad-record rescue`},
		{"nested", `{"a":{"b":[1,{"c":2}]}}`, Options{}, "a struct<b:array<int>>",
			`column "a.b[1]": "{\"c\":2}" is not a int`},
		{"in a map", `{"a":{"k\n":"x"}}`, Options{}, "a map<string,int>", `column "a[\"k\\n\"]": "x" is not a number`},
		{"key", `{"a":{"k":"x"}}`, Options{}, "a map<int,string>", `belongs to a key that is not a number`},
		{"kind", `{"a":[1]}`, Options{}, "a struct<b:int>", `"[1]" is not a struct<b:int>`},
		{"bool", `{"a":1}`, Options{}, "a boolean", `"1" is not a boolean`},
		{"number for a date", `{"a":20240101}`, Options{}, "a date", `"20240101" is not a date`},
		{"size", `{"a":[1,2,3]}`, Options{}, "a int[2]", `"[1,2,3]" has 3 elements instead of 2`},
		{"range", `{"a":2147483648}`, Options{}, "a int", "is outside the range"},
		{"fraction", `{"a":1.5}`, Options{}, "a int", "is not a whole number"},
		{"digits", `{"a":1.005}`, Options{}, "a decimal(5,2)", "more digits after the point"},
		{"null", `{"a":null}`, Options{}, "a int not null", `"null" stands where null is not allowed`},
		{"missing", `{}`, Options{}, "a int not null", `column "a": is missing, but the column is not nullable`},
		{"element", `{"a":[null]}`, Options{}, "a array<int not null>",
			`column "a[0]": "null" stands where null is not allowed`},
		{"extra", `{"a":1,"b":{"c":2}}`, Options{}, "a int",
			`column "b": "{\"c\":2}" is a field that the schema does not have`},
		{"extra, nested", `{"a":{"b":1,"x":2}}`, Options{}, "a struct<b:int>", `column "a.x": "2" is a field that`},
		{"twice", `{"a":1,"a":2}`, Options{}, "a int", `column "a": "2" is a second value of the same field`},
		{"syntax", "{}\n{\"a\":1", Options{}, "a int",
			`x.ndjson: line 2: "{\"a\":1" is not valid JSON: it ends where ',' or '}' is expected at byte 7 of the line`},
		{"behind", `{} x`, Options{}, "a int", "found 'x' where the end of the line is expected"},
		{"UTF-8", "{\"a\":\"caf\xe9\"}", Options{}, "a string", "is not UTF-8"},
		{"a value in a broken line", `{"a":"x"`, Options{}, "a int", `x.ndjson: line 1: "{\"a\":\"x\"" is not valid JSON`},
		{"pretty", "{\n  \"a\": 1\n}\n", Options{}, "a int", `x.ndjson: line 1: "{" is not valid JSON`},
		{"array", `[{"a":1}]`, Options{}, "a int", "is no object: every line must be one"},
		{"deep", `{"z":` + strings.Repeat("[", 99) + strings.Repeat("]", 99) + "}", Options{IgnoreExtra: true}, "a int",
			"nested too deep"},
		{"long", `{"a":"` + strings.Repeat("x", 200) + `"}`, Options{Limits: record.Limits{RecordBytes: 100}}, "a string",
			"x.ndjson: line 1: the record is longer than the limit of 100"},
		{"wide elements", `{"a":[` + strings.Repeat("null,", 200) + `null]}`,
			Options{Limits: record.Limits{RecordBytes: 1100}}, "a array<struct<x:int[100],y:int[100]>>",
			"x.ndjson: line 1: an object becomes more than 16 times larger"},
		{"wide type", "", Options{}, "a int[1048576][1048576]", `"a": array<array<int>> takes`},
		{"type", "", Options{}, "a map<array<int>,int>", "keys of type array<int> have no text"},
		{"deep type", "", Options{Limits: record.Limits{Depth: 2}}, "a array<array<array<int>>>",
			"deeper than the limit of 2"},
		{"columns", "", Options{Limits: record.Limits{Columns: 1}}, "a int, b int", "more than the limit of 1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, _, err := read(t, c.text, c.columns, c.o)
			var f *model.Failure
			if !errors.As(err, &f) || f.Reason.Retryable() || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v (%T), want a failure with %q", err, err, c.want)
			}
		})
	}
}

func TestBadRecordsAreSkippedOrMadeNullAndCounted(t *testing.T) {
	const columns = "a int, s struct<x:int,l:array<struct<y:int,z:int>>>, m map<string,int>, f int[2]"
	text := strings.Join([]string{
		`{"a":1,"s":{"x":2,"l":[{"y":3}]},"m":{"k":4},"f":[5,6]}`,
		`{"a":"x","s":{"x":2,"l":[{"y":3,"z":"bad"},{"y":1}]},"m":{"k":4,"l":"bad"},"f":[5,"bad"]}`,
		`{"s":{"l":[{"y":3,"z":4},{"y":5,"z":{}}],"x":1},"f":[5]}`,
		`{"a":7,"s":{"l":[{"y":1},{"y":`,
		`[1]`,
		`{"a":8,"b":9,"a":10}`,
		`{"a":9}`,
	}, "\n")
	for _, c := range []struct {
		policy model.OnBadRecord
		want   []string
		counts record.Counts
	}{
		{model.BadRecordSkip, []string{`1|{"l":[{"y":3,"z":null}],"x":2}|[{"key":"k","value":4}]|[5,6]`, "9|-|-|-"},
			record.Counts{Rows: 2, SkippedRecords: 5}},
		{model.BadRecordNull, []string{`1|{"l":[{"y":3,"z":null}],"x":2}|[{"key":"k","value":4}]|[5,6]`,
			`-|{"l":[{"y":3,"z":null},{"y":1,"z":null}],"x":2}|[{"key":"k","value":4},{"key":"l","value":null}]|[5,null]`,
			`-|{"l":[{"y":3,"z":4},{"y":5,"z":null}],"x":1}|-|-`, `7|{"l":[{"y":1,"z":null},{"y":null,"z":null}],"x":null}|-|-`,
			"-|-|-|-", "8|-|-|-", "9|-|-|-"},
			record.Counts{Rows: 7, NulledRecords: 5, NulledValues: 10}},
	} {
		for _, l := range []record.Limits{{}, {BatchRows: 1}, {BatchRows: 3, ReadBytes: 16}} {
			rows, counts, err := read(t, text, columns, Options{OnBad: c.policy, Limits: l})
			if err != nil || !slices.Equal(rows, c.want) {
				t.Fatalf("%s: %v, got\n%s\nwant\n%s", c.policy, err, strings.Join(rows, "\n"), strings.Join(c.want, "\n"))
			}
			if len(counts.First) != 5 ||
				counts.First[0].Error() != `x.ndjson: line 2, column "a": "x" is not a number: the column has the type int` {
				t.Errorf("%s: the first bad records are %v", c.policy, counts.First)
			}
			counts.First = nil
			if fmt.Sprint(counts) != fmt.Sprint(c.counts) {
				t.Errorf("%s: counted %+v, want %+v", c.policy, counts, c.counts)
			}
		}
	}
	for text, columns := range map[string]string{`{"a":"x"}`: "a int not null", `{}`: "a int not null",
		`{"a":`: "a int not null", `[]`: "a int not null", `{"s":{"a":"x"}}`: "s struct<a:int not null>",
		`{"l":[1,"x"]}`: "l array<int not null>"} {
		if _, _, err := read(t, text, columns, Options{OnBad: model.BadRecordNull}); err == nil ||
			!strings.Contains(err.Error(), "null") {
			t.Errorf("%s %s: %v, want an error about null", columns, text, err)
		}
		if rows, counts, err := read(t, text, columns, Options{OnBad: model.BadRecordSkip}); err != nil || len(rows) != 0 ||
			counts.SkippedRecords != 1 {
			t.Errorf("%s %s: %q, %+v, %v; want no row and 1 skipped record", columns, text, rows, counts, err)
		}
	}
}

func TestBadObjectLeavesTheOthersOfItsLine(t *testing.T) {
	text := `{"a":"x","b":1}{"a":2,"b":2}{"a":"x","b":3} {"a":4,"b":4}` + "\n" + `{"a":5,"b":5}{"a":"x","b":6,"c":`
	for _, c := range []struct {
		policy  model.OnBadRecord
		want    []string
		skipped int64
	}{
		{model.BadRecordSkip, []string{"2|2", "4|4", "5|5"}, 3},
		{model.BadRecordNull, []string{"-|1", "2|2", "-|3", "4|4", "5|5", "-|6"}, 0},
	} {
		for _, l := range []record.Limits{{}, small} {
			rows, counts, err := read(t, text, "a int, b int", Options{OnBad: c.policy, Limits: l})
			if err != nil || !slices.Equal(rows, c.want) || counts.SkippedRecords != c.skipped {
				t.Errorf("%s: got %q, %d skipped, %v; want %q, %d skipped", c.policy, rows, counts.SkippedRecords, err,
					c.want, c.skipped)
			}
		}
	}
}

// TestRangesReadEveryRecordOnce cuts random files anywhere.
func TestRangesReadEveryRecordOnce(t *testing.T) {
	sc := recordtest.Schema(t, "a string, b int")
	rapid.Check(t, func(rt *rapid.T) {
		line := rapid.SampledFrom([]string{"", " ", `{"a":"x\ny"}`, `{"a":"üü","b":1}` + "\r", `{"b":22}`, `{}`, `bad`})
		text := rapid.SampledFrom([]string{"", "\ufeff"}).Draw(rt, "bom") +
			strings.Join(rapid.SliceOfN(line, 0, 12).Draw(rt, "lines"), "\n") + rapid.SampledFrom([]string{"", "\n"}).Draw(rt,
			"end")
		src := recordtest.Source("x", []byte(text))
		o := Options{OnBad: model.BadRecordNull,
			Limits: record.Limits{BatchRows: 3, ReadBytes: rapid.IntRange(16, 40).Draw(rt, "read")}}
		want, _, err := readRange(t, src, src.Whole(), sc, o)
		if err != nil {
			rt.Fatal(err)
		}
		ranges, err := Splits(context.Background(), src, rapid.Int64Range(1, 40).Draw(rt, "size"), o)
		if err != nil {
			rt.Fatal(err)
		}
		var got []string
		for _, r := range ranges {
			rows, _, err := readRange(t, src, r, sc, o)
			if err != nil {
				rt.Fatalf("%v of %q: %v", r, text, err)
			}
			got = append(got, rows...)
		}
		if !slices.Equal(got, want) {
			rt.Fatalf("%q in %v:\n got %q\nwant %q", text, ranges, got, want)
		}
	})
}

func TestALineOfARangeIsThatOfTheFile(t *testing.T) {
	src := recordtest.Source("x", []byte("{}\n\n{}\n{}\nbad\n"))
	for at := int64(0); at <= 10; at++ {
		_, _, err := readRange(t, src, record.Range{Offset: at, Length: src.Size - at}, recordtest.Schema(t, "a int"),
			Options{})
		if err == nil || !strings.Contains(err.Error(), "x: line 5: ") {
			t.Errorf("from byte %d: %v", at, err)
		}
	}
}

func write(sc *arrow.Schema, o Options, c textfile.Compression,
	batches ...arrow.RecordBatch) (string, record.Totals, error) {
	var b bytes.Buffer
	w, err := NewWriter(&b, sc, o, c)
	if err != nil {
		return "", record.Totals{}, err
	}
	for _, rec := range batches {
		if err = w.Write(rec); err != nil {
			break
		}
	}
	totals, cerr := w.Close()
	return b.String(), totals, errors.Join(err, cerr)
}

func TestWrite(t *testing.T) {
	sc := recordtest.Schema(t,
		"`a\"` string, n double, d decimal(5,2), s struct<x:int,y:array<int>>, m map<int,string>, b binary, j json, u uuid")
	rec := recordtest.Batch(t, recordtest.Allocator(t), sc, `[{"a\"":"\"\\\n\u0001é","n":1.5,"d":"1.20","s":{"x":1,"y":[1,null]},"m":[{"key":-1,"value":"v"}],"b":"AAH/","j":"{\"k\":\n[1]}","u":"6ba7b810-9dad-11d1-80b4-00c04fd430c8"},
		{"s":{"x":null,"y":[]},"m":[]}]`)
	want := `{"a\"":"\"\\\n\u0001é","n":1.5,"d":1.20,"s":{"x":1,"y":[1,null]},"m":{"-1":"v"},"b":"AAH/","j":{"k":[1]},"u":"6ba7b810-9dad-11d1-80b4-00c04fd430c8"}` + "\n" +
		`{"a\"":null,"n":null,"d":null,"s":{"x":null,"y":[]},"m":{},"b":null,"j":null,"u":null}` + "\n"
	if got, totals, err := write(sc, Options{}, textfile.None, rec); err != nil || got != want ||
		totals != (record.Totals{Rows: 2, Bytes: int64(len(want))}) {
		t.Errorf("got\n%s%+v %v, want\n%s", got, totals, err, want)
	}
	if got, _, err := write(sc, Options{OmitNull: true}, textfile.None, rec); err != nil ||
		!strings.HasSuffix(got, "\n"+`{"s":{"y":[]},"m":{}}`+"\n") {
		t.Errorf("got %s, %v; want a last line without null fields", got, err)
	}
}

func TestWhatCannotBeReadBackIsNotWritten(t *testing.T) {
	for _, c := range []struct {
		dt   arrow.DataType
		want string
	}{
		{arrow.FixedWidthTypes.Duration_s, "has no text; write arrow or parquet"},
		{arrow.FixedWidthTypes.MonthDayNanoInterval, "has no text"},
		{arrow.SparseUnionOf([]arrow.Field{{Name: "x", Type: arrow.PrimitiveTypes.Int8}}, []arrow.UnionTypeCode{0}),
			"has no place in JSON"},
		{arrow.MapOf(arrow.ListOf(arrow.PrimitiveTypes.Int8), arrow.PrimitiveTypes.Int8), "the keys of a map"},
		{arrow.StructOf(arrow.Field{Name: "x", Type: arrow.PrimitiveTypes.Int8},
			arrow.Field{Name: "x", Type: arrow.PrimitiveTypes.Int8}), `two fields are named "x"`},
		{arrow.ListOf(arrow.FixedWidthTypes.Duration_s), "has no text"},
	} {
		_, _, err := write(arrow.NewSchema([]arrow.Field{{Name: "a", Type: c.dt}}, nil), Options{}, textfile.None)
		var f *model.Failure
		if !errors.As(err, &f) || f.Reason != model.ReasonUser || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.dt, err, c.want)
		}
	}
	mem := recordtest.Allocator(t)
	b := array.NewRecordBuilder(mem, recordtest.Schema(t, "a string"))
	defer b.Release()
	b.Field(0).(*array.StringBuilder).Append("\xff")
	rec := b.NewRecordBatch()
	defer rec.Release()
	if _, _, err := write(rec.Schema(), Options{}, textfile.None, rec); err == nil ||
		!strings.Contains(err.Error(), `row 1, column "a": the value "\xff" is not UTF-8`) {
		t.Error(err)
	}
}

func TestEveryFaultIsReported(t *testing.T) {
	sc := recordtest.Schema(t, "a string, b int")
	rec := recordtest.Batch(t, recordtest.Allocator(t), sc,
		"["+strings.Repeat(`{"a":"`+strings.Repeat("some text, ", 100)+`","b":7},`, 500)+`{"a":"x"}]`)
	for _, c := range []textfile.Compression{textfile.None, textfile.Gzip, textfile.Zstd} {
		recordtest.Sweep(t, func(to *recordtest.FailingWriter) error {
			w, err := NewWriter(to, sc, Options{}, c)
			if err != nil {
				return err
			}
			werr := errors.Join(w.Write(rec), w.Write(rec))
			_, cerr := w.Close()
			if werr != nil && cerr == nil {
				t.Errorf("Close forgot %v", werr)
			}
			return errors.Join(werr, cerr)
		})
		text, _, err := write(sc, Options{}, c, rec)
		if err != nil {
			t.Fatal(err)
		}
		recordtest.SweepReads(t, recordtest.Source("x", []byte(text)), func(src record.Source) error {
			rows, _, err := readRange(t, src, src.Whole(), sc, Options{Limits: record.Limits{ReadBytes: 100_000}})
			if err == nil && len(rows) != 501 {
				t.Errorf("%d rows", len(rows))
			}
			return err
		})
	}
}

// FuzzRead compares the reader with encoding/json, and ranges with the whole.
func FuzzRead(f *testing.F) {
	f.Add([]byte(`{"a":1,"s":{"x":[1.5,null]},"m":{"k":true}}`+"\n"+`{"a":"x"}`), uint8(5), uint8(0))
	f.Add([]byte(`{"a":1,"a":2}`+"\n{}\n[]\n{\"s\":{"), uint8(2), uint8(1))
	f.Add([]byte(`{"":1,"":2}{}`), uint8(1), uint8(11))
	f.Add([]byte("\ufeff{\"t\":\"\\u00e9\"}\r\n"), uint8(30), uint8(2))
	sc := recordtest.Schema(f, "a bigint, t string, s struct<x:array<double>>, m map<string,boolean>, f int[2], j json")
	f.Fuzz(func(t *testing.T, text []byte, size, bits uint8) {
		o := Options{OnBad: []model.OnBadRecord{model.BadRecordSkip, model.BadRecordNull, model.BadRecordFail}[bits%3],
			IgnoreExtra: bits&8 != 0,
			Limits:      record.Limits{BatchRows: 3, ReadBytes: 16, RecordBytes: 200, DecompressedBytes: 1 << 20}}
		src := recordtest.Source("x", text)
		want, counts, err := readRange(t, src, src.Whole(), sc, o)
		if err != nil {
			return
		}
		if o.OnBad == model.BadRecordFail && utf8Text(text) {
			for line := range bytes.Lines(bytes.TrimPrefix(text, []byte("\ufeff"))) {
				if len(bytes.TrimSpace(line)) == 0 {
					continue
				}
				if err := validValues(line); err != nil {
					t.Fatalf("%q was read, but is no JSON: %v", line, err)
				}
			}
		}
		ranges, err := Splits(context.Background(), src, 1+int64(size), o)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		var sum record.Counts
		for _, r := range ranges {
			rows, n, err := readRange(t, src, r, sc, o)
			if err != nil {
				t.Fatalf("%v: %v, want no error", r, err)
			}
			got = append(got, rows...)
			sum.Add(n)
		}
		if !slices.Equal(got, want) || sum.Rows != counts.Rows || sum.SkippedRecords != counts.SkippedRecords ||
			sum.NulledValues != counts.NulledValues {
			t.Fatalf("%q in %v:\n got %q %+v\nwant %q %+v", text, ranges, got, sum, want, counts)
		}
	})
}

// validValues checks the JSON values of a line, which can have several objects.
func validValues(line []byte) error {
	d := json.NewDecoder(bytes.NewReader(line))
	for {
		var value json.RawMessage
		if err := d.Decode(&value); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

func utf8Text(b []byte) bool {
	c, err := textfile.Detect(recordtest.Source("x", b))
	return err == nil && c == textfile.None
}
