package csv

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/recordtest"
	"github.com/sluice-engine/sluice/formats/sqltype"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	_ "github.com/sluice-engine/sluice/internal/propertyseed"
	"github.com/sluice-engine/sluice/model"
)

func TestInfer(t *testing.T) {
	for _, c := range []struct {
		name  string
		files []string
		o     Options
		want  string
	}{
		{"types", []string{"id,zip,price,ok,day,ts,note\n1,00501,1.50,true,2024-01-01,2024-01-01T10:00:00Z,\n,10001,2,false,,2024-01-01 10:00:00Z,\n"}, Options{},
			"id bigint, zip string, price double, ok boolean, day date, ts timestamp, note string"},
		{"two files", []string{"a,b\n1,x\n", "a,b\n1.5,\n"}, Options{}, "a double, b string"},
		{"no header", []string{"1,x\n2,y\n", "3,z"}, Options{NoHeader: true}, "_c0 bigint, _c1 string"},
		{"null text", []string{"a,b\nNA,1\n2,NA\n"}, Options{Null: []string{"NA"}}, "a bigint, b bigint"},
		{"everything quoted", []string{"\"a\",\"b\"\n\"1\",\"x\"\n\"\",\"\"\n"}, Options{}, "a bigint, b string"},
		{"bad records are left out", []string{"a,b\n1,2\nx\n3,\"4\"x\n5,6\n"}, Options{}, "a bigint, b bigint"},
		{"joined by name", []string{"a,b\n1,2\n", "b,c\n3.5,x\n"}, Options{MissingNull: true},
			"a bigint, b double, c string"},
		{"formats", []string{"a,b\n31.12.2024,31.12.2024 10:00\n"},
			Options{DateFormat: "dd.MM.yyyy", TimestampFormat: "dd.MM.yyyy HH:mm"}, "a date, b timestamp_ntz"},
		{"an empty file among others", []string{"", "a\n1\n"}, Options{}, "a bigint"},
		{"one column that is named like more", []string{"a;b\n1\n"}, Options{Delimiter: ","}, "`a;b` bigint"},
		{"a quoted name", []string{"\"a;b\"\n1\n"}, Options{}, "`a;b` bigint"},
		{"only a header", []string{"a,b\n"}, Options{}, "a string, b string"},
		{"another order", []string{"a,b\n1,x\n", "b,a\ny,2\n"}, Options{}, "a bigint, b string"},
		{"a name twice", []string{"a,a,a_1\n1,x,y\n"}, Options{}, "a bigint, a_2 string, a_1 string"},
		{"a header that looks like data", []string{"2023,2024\n1,2\n"}, Options{Header: true},
			"`2023` bigint, `2024` bigint"},
		{"semicolons", []string{"a;b\n1;2\n"}, Options{}, "a bigint, b bigint"},
		{"tabs", []string{"a\tb\n1\t2\n"}, Options{}, "a bigint, b bigint"},
		{"carriage returns", []string{"a,b\r1,2\r"}, Options{}, "a bigint, b bigint"},
	} {
		files := make([]record.Source, len(c.files))
		for i, f := range c.files {
			files[i] = recordtest.Source(fmt.Sprintf("%d.csv", i), []byte(f))
		}
		got, err := Infer(context.Background(), files, c.o, textinfer.Limits{})
		if err != nil {
			t.Errorf("%s: %v, want a schema", c.name, err)
			continue
		}
		if want := recordtest.Schema(t, c.want); !got.Schema.Equal(want) || !got.Whole || got.Files != len(files) {
			t.Errorf("%s: got %+v\n%s\nwant %s from all of every file", c.name, got, sqltype.FormatColumns(got.Schema), c.want)
		}
	}
	for _, c := range []struct {
		files []string
		want  string
	}{
		{[]string{"a,b\n", "a,c\n"},
			`1.csv: its columns are "a", "c", but the columns of 0.csv are "a", "b"; use --merge-schema`},
		{[]string{""}, "no column was found in 0.csv"}, {nil, "no column was found in no file"},
		{[]string{"{\"a\":1}\n{\"a\":2}\n"}, "0.csv: it contains JSON and not CSV: use --input-format ndjson"},
		{[]string{"PK\x03\x04"}, "0.csv: its zip archive is damaged"},
		{[]string{"a,b\n1,\xcc\xee\xf1\xea\xe2\xe0\n"}, "line 2 is not UTF-8: load it alone with its encoding"},
	} {
		var files []record.Source
		for i, f := range c.files {
			files = append(files, recordtest.Source(fmt.Sprintf("%d.csv", i), []byte(f)))
		}
		if got, err := Infer(context.Background(), files, Options{}, textinfer.Limits{}); err == nil ||
			!strings.Contains(err.Error(), c.want) {
			t.Errorf("got %+v, %v; want %q", got, err, c.want)
		}
	}
}

func TestASampleIsBounded(t *testing.T) {
	src := recordtest.Source("x.csv", []byte("a\n"+strings.Repeat("1\n", 1000)+"x\n"))
	for _, l := range []textinfer.Limits{{Records: 10}, {Bytes: 22}} {
		got, err := Infer(context.Background(), []record.Source{src, src, src}, Options{}, l)
		if err != nil || got.Whole || got.Records != 30 || got.Bytes != 60 ||
			sqltype.FormatColumns(got.Schema) != "a bigint\n" {
			t.Errorf("%+v: %+v, %v; want a bigint from a partial sample of 30 records and 60 bytes", l, got, err)
		}
	}
}

// TestWhatWasInferredFits reads random files with the schema that was inferred from all of them.
func TestWhatWasInferredFits(t *testing.T) {
	value := rapid.SampledFrom([]string{"", "1", "-5", "007", "1.50", "9223372036854775808", "1e5", "true", "TRUE",
		"2024-01-01", "2024-01-01 10:00", "2024-01-01T10:00:00.5Z", "2024-01-01T10:00:00.123456789", "x", `"1"`, `""`,
		`"a,b"`, "NaN"})
	rapid.Check(t, func(rt *rapid.T) {
		text := "a,b\n"
		for range rapid.IntRange(0, 5).Draw(rt, "rows") {
			text += value.Draw(rt, "a") + "," + value.Draw(rt, "b") + "\n"
		}
		src := recordtest.Source("x.csv", []byte(text))
		in, err := Infer(context.Background(), []record.Source{src}, Options{}, textinfer.Limits{})
		if err != nil {
			rt.Fatal(err)
		}
		if _, _, err := readRange(t, src, src.Whole(), in.Schema, Options{}); err != nil {
			rt.Fatalf("%q as %s: %v", text, in.Schema, err)
		}
	})
}

func FuzzInfer(f *testing.F) {
	f.Add([]byte("a,b\n1,x\n2.5,\"y\n\"\n"))
	f.Add([]byte("#Fields: id b\n1 x\n#Fields: id b\n2 -\n"))
	f.Add([]byte("::1 - - [10/Oct/2024:13:55:36 +0000] \"GET /\" 200 -\n" +
		"::1 - a [10/Oct/2024:13:55:37 +0000] \"\" 408 5\n"))
	f.Add([]byte("2024-01-01 10:00:00,123 - INFO - a\n\"b\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		src := recordtest.Source("x.csv", text)
		o := Options{Limits: record.Limits{Columns: 50, RecordBytes: 1000}}
		in, err := Infer(context.Background(), []record.Source{src}, o, textinfer.Limits{})
		if err != nil {
			return
		}
		if len(in.Dialects) > 0 {
			o = o.With(&in.Dialects[0])
		}
		o.OnBad = model.BadRecordSkip
		_, counts, err := readRange(t, src, src.Whole(), in.Schema, o)
		if err != nil && !sparesGoodLines(err) {
			t.Fatal(err)
		}
		for _, b := range counts.First { // what was in the sample fits
			if b.Column != "" && !strings.Contains(b.Problem, "UTF-8") {
				t.Fatalf("got %s, want every value of the sample to fit", b.Error())
			}
		}
	})
}
