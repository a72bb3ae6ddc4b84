package csv

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/klauspost/compress/zstd"
	"pgregory.net/rapid"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/recordtest"
	"github.com/sluice-engine/sluice/model"
)

// small are limits that make every border come soon.
var small = record.Limits{BatchRows: 2, ReadBytes: 16}

func read(t *testing.T, name, text, columns string, o Options) ([]string, record.Counts, error) {
	t.Helper()
	src := recordtest.Source(name, []byte(text))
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
		{"plain", "a,b\n1,x\n2,y\n", Options{}, "a int, b string", []string{"1|x", "2|y"}},
		{"no line end at the end", "a,b\n1,x\n2,y", Options{}, "a int, b string", []string{"1|x", "2|y"}},
		{"CRLF", "a,b\r\n1,x\r\n2,y\r\n", Options{}, "a int, b string", []string{"1|x", "2|y"}},
		{"byte order mark", "\ufeffa,b\n1,x\n", Options{}, "a int, b string", []string{"1|x"}},
		{"byte order mark before a quote", "\ufeff\"a\",b\n1,x\n", Options{}, "a int, b string", []string{"1|x"}},
		{"quotes", "a,b\n\"1\",\"x,\"\"y\"\"\"\n2,\"\"\n", Options{}, "a int, b string", []string{`1|x,"y"`, "2|"}},
		{"line ends in quotes", "a,b\r\n1,\"x\r\ny\nz\"\r\n2,\n", Options{}, "a int, b string",
			[]string{"1|x\r\ny\nz", "2|-"}},
		{"quote in the middle", "a,b\n1,5\" disk\n2,it's \"so\"\n", Options{}, "a int, b string",
			[]string{`1|5" disk`, `2|it's "so"`}},
		{"null and empty", "a,b,c\n,,\n\"\",\"\",\"\"\n", Options{}, "a int, b string, c binary", []string{"-|-|-", "-||"}},
		{"null texts", "a,b\nNA,NA\n\\N,\"NA\"\n1,\n", Options{Null: []string{"NA", `\N`}}, "a int, b string",
			[]string{"-|-", "-|NA", "1|"}},
		{"no null text", "a,b\n1,\n", Options{Null: []string{}}, "a int, b string", []string{"1|"}},
		{"by name", "b,a\nx,1\n", Options{}, "a int, b string", []string{"1|x"}},
		{"no header", "1,x\n2,y\n", Options{NoHeader: true}, "a int, b string", []string{"1|x", "2|y"}},
		{"delimiter and quote", "a;b\n1;'x;''y'\n", Options{Delimiter: ";", Quote: "'"}, "a int, b string",
			[]string{"1|x;'y"}},
		{"escape", "a,b\n1,\"x\\\"y\\\\ \\n\"\n2,\"a\"\"b\"\n", Options{Escape: `\`}, "a int, b string",
			[]string{`1|x"y\ \n`, `2|a"b`}},
		{"no quotes", "a\tb\n1\t\"x\n", Options{Delimiter: "\t", Quote: NoQuote}, "a int, b string", []string{`1|"x`}},
		{"empty lines", "a,b\n\n1,x\n\r\n2,y\n\n", Options{}, "a int, b string", []string{"1|x", "2|y"}},
		{"empty lines of one column", "a\n1\n\n2\n", Options{}, "a int", []string{"1", "-", "2"}},
		{"missing column", "a\n1\n", Options{MissingNull: true}, "a int, b string", []string{"1|-"}},
		{"extra column", "a,x,b\n1,y,z\n", Options{IgnoreExtra: true}, "b string, a int", []string{"z|1"}},
		{"unread column", "a,b\n1,x\ny,\"z\"\n", Options{Unread: []bool{true, false}}, "a int not null, b string",
			[]string{"-|x", "-|z"}},
		{"header without names", "a,\n1,2\n", Options{}, "a int, _c1 int", []string{"1|2"}},
		{"only a header", "a,b\n", Options{}, "a int, b string", nil},
		{"nothing", "", Options{}, "a int, b string", nil},
		{"formats", "a,b\n31.12.2024,31.12.2024 23:59\n",
			Options{DateFormat: "dd.MM.yyyy", TimestampFormat: "dd.MM.yyyy HH:mm"}, "a date, b timestamp_ntz",
			[]string{"2024-12-31|2024-12-31T23:59:00"}},
		{"NUL and friends", "a,b\n1,x\x00\x01\u2028y\n", Options{}, "a int, b string", []string{"1|x\x00\x01\u2028y"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, l := range []record.Limits{{}, small} {
				c.o.Limits = l
				got, _, err := read(t, "x.csv", c.text, c.columns, c.o)
				if err != nil || !slices.Equal(got, c.want) {
					t.Errorf("got %q, %v; want %q", got, err, c.want)
				}
			}
		})
	}
}

func TestErrorsNameThePlaceAndSayWhatToDo(t *testing.T) {
	for _, c := range []struct {
		name, text string
		o          Options
		columns    string
		want       string
	}{
		{"value", "a,b\n1,x\n\"multi\nline\",y\n", Options{}, "a int, b string",
			`x.csv: line 3, column "a" (field 1): "multi\nline" is not a number: the column has the type int; correct the record, or give the column another type with --schema, or use --on-bad-record rescue`},
		{"value after line ends in quotes", "a,b\n\"1\",\"\n\n\"\n2,\nx,\n", Options{}, "a int, b string",
			`line 6, column "a"`},
		{"too few", "a,b\n1\n", Options{}, "a int, b string", `x.csv: line 2: "1" has 1 field instead of 2`},
		{"too many", "a,b\n1,2,3\n", Options{}, "a int, b string", `"1,2,3" has 3 fields instead of 2`},
		{"tail", "a,b\n\"1\"x,2\n", Options{}, "a int, b string", "has text after a closing quote"},
		{"open", "a,b\n1,\"2\n3,4\n", Options{}, "a int, b string",
			"x.csv: line 2: \"1,\\\"2\\n3,4\\n\" has a quote that is not closed"},
		{"open, one line", "a,b\n1,\"2\n3,4\n", Options{OneLine: true}, "a int, b string",
			"x.csv: line 2: \"1,\\\"2\" has a quote that is not closed"},
		{"UTF-8", "a,b\n1,caf\xe9\n", Options{}, "a int, b string",
			"is not UTF-8 (if the whole file is not, load it alone with its encoding, as in --encoding windows-1252, " +
				"which applies to all files of a job)"},
		{"null", "a,b\n1,\n", Options{}, "a int, b string not null",
			`column "b" (field 2): means null, but the column is not nullable`},
		{"lacking", "a,b\n1,2\n", Options{}, "a int, c string", `x.csv: its header lacks "c"; the header is "a", "b"`},
		{"lacking, not nullable", "a,b\n1,2\n", Options{MissingNull: true, IgnoreExtra: true}, "a int, c string not null",
			`lacks "c"`},
		{"extra", "a,b\n1,2\n", Options{}, "a int", `its header names "b", which the schema does not have`},
		{"twice", "a,a\n1,2\n", Options{}, "a int", `names "a_1", which the schema does not have`},
		{"bad header", "\"a,b\n1,2\n", Options{}, "a int", `the header has a quote that is not closed`},
		{"header no UTF-8", "\xe9,b\n1,2\n", Options{}, "a int", "header is not UTF-8"},
		{"UTF-16", "\xff\xfea\x00\n\x00", Options{}, "a int", "x.csv: line 1: the header is not UTF-8"},
		{"Parquet", "PAR1....", Options{}, "a int", "it looks like Parquet"},
		{"long", "a,b\n1," + strings.Repeat("x", 200) + "\n", Options{Limits: record.Limits{RecordBytes: 100}},
			"a int, b string", "x.csv: line 2: the record is longer than the limit of 100 bytes"},
		{"long, behind quotes", "a,b\n1,\"x\ny\n\"\n2," + strings.Repeat("x", 200) + "\n",
			Options{Limits: record.Limits{RecordBytes: 100, ReadBytes: 16}}, "a int, b string",
			"x.csv: line 5: the record is longer"},
		{"delimiter", "", Options{Delimiter: "ab"}, "a int", `the delimiter of CSV is "ab"`},
		{"same", "", Options{Delimiter: `"`}, "a int", "the quote or the escape too"},
		{"policy", "", Options{OnBad: "drop"}, "a int", `cannot be treated as "drop"`},
		{"null text", "", Options{Null: []string{"a,b"}}, "a int", "can hold no delimiter"},
		{"pattern", "", Options{DateFormat: "QQ"}, "a int", `format "QQ"`},
		{"type", "", Options{}, "a array<int>", `column "a": values of type array<int> cannot be read from text`},
		{"columns", "", Options{Limits: record.Limits{Columns: 1}}, "a int, b int", "more than the limit of 1"},
		{"columns of the header", "a,b\n", Options{Limits: record.Limits{Columns: 1}}, "a int", "its header has 2 columns"},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, _, err := read(t, "x.csv", c.text, c.columns, c.o)
			var f *model.Failure
			if !errors.As(err, &f) || f.Reason.Retryable() || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v (%T), want a failure with %q", err, err, c.want)
			} else if n := strings.Count(err.Error(), "x.csv"); n > 1 {
				t.Errorf("the file is named %d times: %v", n, err)
			}
		})
	}
}

func TestBadRecordsAreSkippedOrMadeNullAndCounted(t *testing.T) {
	const text = "a,b,c\n1,x,1.5\nbad,y,2.5\n3\n4,z,bad\n5,v,5.5,6\nworse,w,worse\n\"7\"x,u,7\n8,t,8\n"
	for _, c := range []struct {
		policy model.OnBadRecord
		want   []string
		counts record.Counts
	}{
		{model.BadRecordSkip, []string{"1|x|1.5", "8|t|8"}, record.Counts{Rows: 2, SkippedRecords: 6}},
		{model.BadRecordNull, []string{"1|x|1.5", "-|y|2.5", "3|-|-", "4|z|-", "5|v|5.5", "-|w|-", "7|u|7", "8|t|8"},
			record.Counts{Rows: 8, NulledRecords: 6, NulledValues: 7}},
	} {
		for _, l := range []record.Limits{{}, {BatchRows: 1, ReadBytes: 16}, {BatchRows: 3}} {
			rows, counts, err := read(t, "x.csv", text, "a int, b string, c double", Options{OnBad: c.policy, Limits: l})
			if err != nil || !slices.Equal(rows, c.want) {
				t.Fatalf("%s: got %q, %v; want %q", c.policy, rows, err, c.want)
			}
			if len(counts.First) != 5 ||
				counts.First[0].Error() != `x.csv: line 3, column "a" (field 1): "bad" is not a number: the column has the type int` {
				t.Errorf("%s: the first bad records are %v", c.policy, counts.First)
			}
			counts.First = nil
			if fmt.Sprint(counts) != fmt.Sprint(c.counts) {
				t.Errorf("%s: counted %+v, want %+v", c.policy, counts, c.counts)
			}
		}
	}
	if _, _, err := read(t, "x.csv", "a\nx\n", "a int not null", Options{OnBad: model.BadRecordNull}); err == nil ||
		!strings.Contains(err.Error(), "cannot become null") {
		t.Errorf("got %v, want an error that the value cannot become null", err)
	}
	rows, counts, err := read(t, "x.csv", "a\nx\n1\n", "a int not null", Options{OnBad: model.BadRecordSkip})
	if err != nil || len(rows) != 1 || counts.SkippedRecords != 1 {
		t.Errorf("got %q, %+v, %v; want 1 row and 1 skipped record", rows, counts, err)
	}
	if rows, counts, err = read(t, "x.csv", "a\nx\ny\n", "a int", Options{OnBad: model.BadRecordSkip}); err != nil ||
		len(rows) != 0 || counts.SkippedRecords != 2 {
		t.Errorf("got %q, %+v, %v; want no row and 2 skipped records", rows, counts, err)
	}
}

func TestBatchesAreBounded(t *testing.T) {
	var b strings.Builder
	b.WriteString("a\n")
	for range 1000 {
		b.WriteString(strings.Repeat("x", 99) + "\n")
	}
	src := recordtest.Source("x.csv", []byte(b.String()))
	for _, c := range []struct {
		l    record.Limits
		most int64
	}{{record.Limits{BatchRows: 7}, 7}, {record.Limits{BatchBytes: 950}, 10}, {record.Limits{BatchBytes: 1}, 1}} {
		r, err := Open(context.Background(), src, src.Whole(), recordtest.Schema(t, "a string"), Options{Limits: c.l},
			recordtest.Allocator(t))
		if err != nil {
			t.Fatal(err)
		}
		n, most := int64(0), int64(0)
		for r.Next() {
			most = max(most, r.RecordBatch().NumRows())
			n += r.RecordBatch().NumRows()
		}
		if err := errors.Join(r.Err(), r.Close()); err != nil || n != 1000 || most != c.most {
			t.Errorf("%+v: %d rows, %d in a batch, %v", c.l, n, most, err)
		}
	}
}

// drawText makes a file of three columns with everything that may stand in one.
func drawText(t *rapid.T, oneLine bool) string {
	field := rapid.SampledFrom([]string{"", "1", "22", "x y", `"q"`, `"a""b"`, `5" x`, `"c,d"`, `"e\f"`, "ü"})
	if !oneLine {
		field = rapid.SampledFrom([]string{"", "1", "x y", `"a""b"`, `5" x`, "\"l\nm\"", "\"\r\n\"", "\"\n,\n\""})
	}
	var b strings.Builder
	b.WriteString(rapid.SampledFrom([]string{"", "\ufeff", "\n\n", "\ufeff\r\n\r\n"}).Draw(t, "before") + "a,b,c\n")
	for range rapid.IntRange(0, 12).Draw(t, "records") {
		if rapid.IntRange(0, 5).Draw(t, "empty") == 0 {
			b.WriteString("\n")
			continue
		}
		for i := range 3 {
			if i > 0 {
				b.WriteByte(',')
			}
			b.WriteString(field.Draw(t, "field"))
		}
		b.WriteString(rapid.SampledFrom([]string{"\n", "\r\n"}).Draw(t, "end"))
	}
	return strings.TrimSuffix(b.String(), rapid.SampledFrom([]string{"", "\n"}).Draw(t, "last"))
}

// TestRangesReadEveryRecordOnce cuts random files in every way and joins what the ranges hold.
func TestRangesReadEveryRecordOnce(t *testing.T) {
	sc := recordtest.Schema(t, "a string, b string, c string")
	rapid.Check(t, func(rt *rapid.T) {
		oneLine := rapid.Bool().Draw(rt, "one line")
		text := drawText(rt, oneLine)
		src := recordtest.Source("x.csv", []byte(text))
		o := Options{OneLine: oneLine,
			Limits: record.Limits{BatchRows: 3, ReadBytes: rapid.IntRange(16, 40).Draw(rt, "read")}}
		want, _, err := readRange(t, src, src.Whole(), sc, o)
		if err != nil {
			rt.Fatal(err)
		}
		size := rapid.Int64Range(1, int64(len(text))+5).Draw(rt, "size")
		ranges, err := Splits(context.Background(), src, size, o)
		if err != nil {
			rt.Fatal(err)
		}
		var got []string
		at := int64(0)
		for _, r := range ranges {
			if r.Offset != at {
				rt.Fatalf("%v does not begin where the range before ends", r)
			}
			at = r.End()
			rows, _, err := readRange(t, src, r, sc, o)
			if err != nil {
				rt.Fatalf("%v of %q: %v", r, text, err)
			}
			got = append(got, rows...)
		}
		if at != src.Size || !slices.Equal(got, want) {
			rt.Fatalf("%q in %v:\n got %q\nwant %q", text, ranges, got, want)
		}
	})
}

func TestLinesOfARangeAreThoseOfTheFile(t *testing.T) {
	text := "a,b\n1,\"x\n\n\"\n2,y\n3,z\nbad,z\n"
	src := recordtest.Source("x.csv", []byte(text))
	sc := recordtest.Schema(t, "a int, b string")
	ranges, err := Splits(context.Background(), src, 10, Options{})
	if err != nil || len(ranges) < 2 {
		t.Fatalf("got %v, %v; want at least 2 ranges", ranges, err)
	}
	last := ranges[len(ranges)-1]
	if _, _, err := readRange(t, src, last, sc, Options{}); err == nil ||
		!strings.Contains(err.Error(), "x.csv: line 7, ") {
		t.Errorf("%v: %v, want an error in line 7", last, err)
	}
	text = "a,b\n1,x\n2,y\n3,z\nbad,z\n"
	src = recordtest.Source("x.csv", []byte(text))
	for at := int64(5); at <= 16; at++ {
		r := record.Range{Offset: at, Length: src.Size - at}
		if _, _, err := readRange(t, src, r, sc, Options{OneLine: true}); err == nil ||
			!strings.Contains(err.Error(), "x.csv: line 5, ") {
			t.Errorf("%v: %v, want an error in line 5", r, err)
		}
	}
	if _, _, err := readRange(t, src, record.Range{Offset: 5, Length: 3}, sc, Options{}); err == nil ||
		!strings.Contains(err.Error(), "begin within a record") {
		t.Errorf("a range that begins anywhere: %v", err)
	}
}

func pack(t *testing.T, codec, text string) []byte {
	t.Helper()
	var b bytes.Buffer
	switch codec {
	case "gzip": // in two members
		for _, part := range []string{text[:len(text)/2], text[len(text)/2:]} {
			z := gzip.NewWriter(&b)
			if _, err := z.Write([]byte(part)); err != nil {
				t.Fatal(err)
			}
			if err := z.Close(); err != nil {
				t.Fatal(err)
			}
		}
	case "zstd":
		z, err := zstd.NewWriter(nil)
		if err != nil {
			t.Fatal(err)
		}
		b.Write(z.EncodeAll([]byte(text), nil))
		b.Write(z.EncodeAll(nil, nil))
	}
	return b.Bytes()
}

func TestCompressedFilesAreReadAsAWhole(t *testing.T) {
	const columns = "a int, b string"
	text := "a,b\n" + strings.Repeat("1,x\n", 5000)
	for _, c := range []struct{ codec, name string }{{"gzip", "x.csv.gz"}, {"gzip", "x.csv"}, {"zstd", "x.csv.zst"},
		{"zstd", "x"}} {
		packed := pack(t, c.codec, text)
		src := recordtest.Source(c.name, packed)
		ranges, err := Splits(context.Background(), src, 20, Options{})
		if err != nil || len(ranges) != 1 {
			t.Fatalf("got %v, %v; want 1 range", ranges, err)
		}
		for _, l := range []record.Limits{{}, small} {
			rows, _, err := readRange(t, src, ranges[0], recordtest.Schema(t, columns), Options{Limits: l})
			if err != nil || len(rows) != 5000 {
				t.Errorf("%s: %d rows, %v", c.name, len(rows), err)
			}
		}
		if _, _, err := readRange(t, src, record.Range{Offset: 0, Length: 10}, recordtest.Schema(t, columns),
			Options{}); err == nil || !strings.Contains(err.Error(), "can only be read as a whole") {
			t.Errorf("a part of %s: %v", c.name, err)
		}
		for n := 4; n < len(packed); n++ {
			if c.codec == "zstd" && n >= len(packed)-13 {
				break // a cut between two frames cannot be detected
			}
			if _, _, err := read(t, c.name, string(packed[:n]), columns, Options{}); err == nil {
				if c.codec == "gzip" && bytes.HasPrefix(packed[n:], []byte("\x1f\x8b")) {
					continue // and neither between two members
				}
				t.Fatalf("%s cut at %d of %d bytes was read", c.name, n, len(packed))
			}
		}
	}
	for name, want := range map[string]string{"x.csv.gz": "its content is not gzip",
		"x.csv.ZST": "its content is not zstd", "x.bz2": "its content is not bzip2"} {
		if _, _, err := read(t, name, text, columns, Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", name, err, want)
		}
	}
	if _, _, err := read(t, "x.csv.gz", string(pack(t, "zstd", text)), columns, Options{}); err == nil ||
		!strings.Contains(err.Error(), "its content is zstd") {
		t.Error(err)
	}
	l := record.Limits{DecompressedBytes: 1000}
	if _, _, err := read(t, "x.csv.gz", string(pack(t, "gzip", text)), columns, Options{Limits: l}); err == nil ||
		!strings.Contains(err.Error(), "became more than 1000 bytes") {
		t.Error(err)
	}
}

func TestEveryFailedReadIsReported(t *testing.T) {
	text := "a,b\n" + strings.Repeat("1,\"x\ny\"\n", 30)
	sc := recordtest.Schema(t, "a int, b string")
	for _, packed := range [][]byte{[]byte(text), pack(t, "gzip", text), pack(t, "zstd", text)} {
		recordtest.SweepReads(t, recordtest.Source("x", packed), func(src record.Source) error {
			ranges, err := Splits(context.Background(), src, 100, Options{Limits: small})
			if err != nil {
				return err
			}
			n := 0
			for _, r := range ranges {
				rows, _, err := readRange(t, src, r, sc, Options{Limits: small})
				if err != nil {
					var f *model.Failure
					if !errors.As(err, &f) || f.Reason != model.ReasonIO {
						t.Errorf("a fault of the disk became %v (%v)", f.Reason, err)
					}
					return err
				}
				n += len(rows)
			}
			if n != 30 {
				t.Errorf("%d rows", n)
			}
			return nil
		})
	}
}

func TestAFileThatBecameShorterIsReported(t *testing.T) {
	src := recordtest.Source("x.csv", []byte("a\n1\n2\n"))
	src.Size = 100
	if _, _, err := readRange(t, src, src.Whole(), recordtest.Schema(t, "a int"), Options{}); err == nil ||
		!strings.Contains(err.Error(), "it was changed") {
		t.Error(err)
	}
}

func TestACancelledReadEnds(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	src := recordtest.Source("x.csv", []byte("a\n"+strings.Repeat("1\n", 1000)))
	r, err := Open(ctx, src, src.Whole(), recordtest.Schema(t, "a int"), Options{Limits: small}, recordtest.Allocator(t))
	if err != nil {
		t.Fatal(err)
	}
	if !r.Next() {
		t.Fatal(r.Err())
	}
	cancel()
	for r.Next() {
	}
	var f *model.Failure
	if !errors.As(r.Err(), &f) || f.Reason != model.ReasonKilled || !errors.Is(f, context.Canceled) {
		t.Errorf("got %v, want ReasonKilled with context.Canceled", r.Err())
	}
	if err := r.Close(); err != nil {
		t.Error(err)
	}
}

func FuzzRead(f *testing.F) {
	f.Add([]byte("a,b,c\n1,x,2.5\n\"2\",\"y\n\",\n"), uint8(5), uint8(0))
	f.Add([]byte("\ufeffa,b,c\r\n1,\"x\"\"\",2.5\r\n"), uint8(30), uint8(3))
	f.Add([]byte("a,b,c\n1,x\n\"x\"y,,,\n"), uint8(7), uint8(6))
	f.Add([]byte("\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\xff"), uint8(7), uint8(1))
	sc := recordtest.Schema(f, "a int, b string, c double")
	f.Fuzz(func(t *testing.T, text []byte, size, bits uint8) {
		o := Options{OneLine: bits&1 != 0, NoHeader: bits&2 != 0, MissingNull: true, IgnoreExtra: true,
			OnBad:  []model.OnBadRecord{model.BadRecordSkip, model.BadRecordNull, model.BadRecordFail}[int(bits>>2)%3],
			Limits: record.Limits{BatchRows: 3, ReadBytes: 16, RecordBytes: 64, DecompressedBytes: 1 << 20}}
		src := recordtest.Source("x.csv", text)
		want, counts, err := readRange(t, src, src.Whole(), sc, o)
		if err != nil {
			return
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

// sparesGoodLines reports whether an error is the only one that a policy for bad records does not prevent.
func sparesGoodLines(err error) bool {
	return err != nil && strings.Contains(err.Error(), "would be lost with it")
}

func TestRandomBytesNeverPanic(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 6))
	sc := recordtest.Schema(t, "a int, b string, c timestamp")
	for range 2000 {
		text := make([]byte, rng.IntN(200))
		for i := range text {
			const alphabet = ",\"\n\r\\abc 123-:.TZ\xff\x00"
			text[i] = alphabet[rng.IntN(len(alphabet))]
		}
		src := recordtest.Source("x", text)
		rows, counts, err := readRange(t, src, src.Whole(), sc,
			Options{NoHeader: true, OnBad: model.BadRecordNull, Limits: small})
		if sparesGoodLines(err) {
			continue
		}
		if err != nil {
			t.Fatalf("%q: %v, want no error", text, err)
		}
		if int64(len(rows)) != counts.Rows {
			t.Fatalf("%q: %d rows, %+v", text, len(rows), counts)
		}
	}
}

// TestCarriageReturns divides a file whose lines end with a carriage return alone. A bad value is reported with its
// line in the file, not in the range.
func TestCarriageReturns(t *testing.T) {
	src := recordtest.Source("x.csv", []byte("a,b\r1,\"x\r\r\"\r2,y\r3,z\rx,z\r"))
	o := Options{LineEnd: "\r", OnBad: model.BadRecordSkip}
	cuts, err := Splits(t.Context(), src, 8, o)
	if err != nil || len(cuts) < 2 {
		t.Fatalf("got %v, %v; want at least 2 ranges", cuts, err)
	}
	var rows []string
	var bad []record.BadRecord
	for _, c := range cuts {
		got, counts, err := readRange(t, src, c, recordtest.Schema(t, "a bigint, b string"), o)
		if err != nil {
			t.Fatal(err)
		}
		rows, bad = append(rows, got...), append(bad, counts.First...)
	}
	if len(rows) != 3 || len(bad) != 1 || bad[0].Line != 7 {
		t.Errorf("got %q and %+v, want 3 rows and a bad record in line 7", rows, bad)
	}
}
