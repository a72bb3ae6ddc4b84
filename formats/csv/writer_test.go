package csv

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/recordtest"
	"github.com/sluice-engine/sluice/formats/text/textfile"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
)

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

func TestOnlyWhatMustBeQuotedIsQuoted(t *testing.T) {
	sc := recordtest.Schema(t, "a string, `b,c` int")
	rec := recordtest.Batch(t, recordtest.Allocator(t), sc,
		`[{"a":"x","b,c":1},{"a":"","b,c":null},{"a":null,"b,c":-2},{"a":"x,y"},{"a":"\"q\""},{"a":"l\nm"},{"a":"c\r"},{"a":" s "},{"a":"\\N"}]`)
	for _, c := range []struct {
		o    Options
		want string
	}{
		{Options{}, "a,\"b,c\"\nx,1\n\"\",\n,-2\n\"x,y\",\n\"\"\"q\"\"\",\n\"l\nm\",\n\"c\r\",\n s ,\n\"\\N\",\n"},
		{Options{NoHeader: true, Delimiter: ";", Null: []string{`\N`}},
			"x;1\n;\\N\n\\N;-2\nx,y;\\N\n\"\"\"q\"\"\";\\N\n\"l\nm\";\\N\n\"c\r\";\\N\n s ;\\N\n\"\\N\";\\N\n"},
		{Options{NoHeader: true, Quote: "'", Escape: `\`},
			"x,1\n'',\n,-2\n'x,y',\n\"q\",\n'l\nm',\n'c\r',\n s ,\n'\\\\N',\n"},
	} {
		got, totals, err := write(sc, c.o, textfile.None, rec)
		if err != nil || got != c.want || totals != (record.Totals{Rows: 9, Bytes: int64(len(c.want))}) {
			t.Errorf("%+v:\n got %q %+v %v\nwant %q", c.o, got, totals, err, c.want)
		}
	}
}

// TestSpacesComeBack writes names and texts whose spaces a reader would otherwise remove.
func TestSpacesComeBack(t *testing.T) {
	sc := recordtest.Schema(t, "a string, ` b` string, `c ` string")
	rec := recordtest.Batch(t, recordtest.Allocator(t), sc,
		`[{"a":"x"," b":" y","c ":" z"},{"a":" x"," b":" y ","c ":" "}]`)
	for _, o := range []Options{{}, {NoHeader: true}} {
		text, _, err := write(sc, o, textfile.None, rec)
		if err != nil {
			t.Fatal(err)
		}
		columns, rows, err := inferred(t, "x.csv", text, o)
		wrongNames := !o.NoHeader && columns != "a utf8,  b utf8, c  utf8"
		if err != nil || wrongNames || !slices.Equal(rows, []string{"x| y| z", " x| y | "}) {
			t.Errorf("%q: got %s %q, %v; want the names and values with their spaces", text, columns, rows, err)
		}
	}
}

// TestOwnFilesComeBack writes texts that look like parts of a dialect, and reads them in the dialect that is found.
func TestOwnFilesComeBack(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	for seed := range uint64(3000) {
		rng := rand.New(rand.NewPCG(seed, 0))
		texts := []string{
			"a", "b c", " x", "y ", "a, b", "c; d", "a,b", "q;r", "t\tu", `say "hi"`, `"q"`, "it's", "'s'", "", "-", "---",
			"a|b", "| x |", "#c", `\N`, `a\`,
			"(3 rows)", "l\nm", "Total", "Miller, Anna",
		}
		rng.Shuffle(len(texts), func(i, j int) { texts[i], texts[j] = texts[j], texts[i] })
		texts = texts[:1+rng.IntN(len(texts))]
		var fields []arrow.Field
		for i := range 1 + rng.IntN(3) {
			name := fmt.Sprintf([]string{"n%d", "n %d", " n%d", "n,%d", "n%d "}[rng.IntN(5)], i)
			fields = append(fields, arrow.Field{Name: name, Type: arrow.BinaryTypes.String, Nullable: true})
		}
		b := array.NewRecordBuilder(memory.DefaultAllocator, arrow.NewSchema(fields, nil))
		var want []string
		for range 1 + rng.IntN(8) {
			row := make([]string, len(fields))
			for i := range row {
				row[i] = texts[rng.IntN(len(texts))]
				b.Field(i).(*array.StringBuilder).Append(row[i])
			}
			want = append(want, strings.Join(row, "|"))
		}
		text, _, err := write(b.Schema(), Options{}, textfile.None, b.NewRecordBatch())
		if err != nil {
			t.Fatal(err)
		}
		if _, got, err := inferred(t, "x.csv", text, Options{}); err != nil || !slices.Equal(got, want) {
			t.Errorf("seed %d, %q: got %q, %v", seed, text, got, err)
		}
	}
}

func TestDashesComeBack(t *testing.T) {
	sc := recordtest.Schema(t, "a string, b string")
	rec := recordtest.Batch(t, recordtest.Allocator(t), sc, `[{"a":"---","b":"---"},{"a":"x","b":"y"}]`)
	text, _, err := write(sc, Options{Delimiter: "|"}, textfile.None, rec)
	if err != nil {
		t.Fatal(err)
	}
	if _, rows, err := inferred(t, "x.csv", text, Options{}); err != nil ||
		!slices.Equal(rows, []string{"---|---", "x|y"}) {
		t.Errorf("%q: got %q, %v; want the rows ---|--- and x|y", text, rows, err)
	}
}

func TestWhatCannotBeReadBackIsNotWritten(t *testing.T) {
	for _, c := range []struct {
		columns, rows string
		o             Options
		want          string
	}{
		{"a string", `[{"a":"x,y"}]`, Options{Quote: NoQuote},
			`csv: row 1, column "a": the value "x,y" cannot be written without quotes`},
		{"a string", `[{"a":"x"},{"a":""}]`, Options{Quote: NoQuote},
			`row 2, column "a": the value "" cannot be written without quotes`},
		{"a string", `[{"a":"x\ny"}]`, Options{OneLine: true}, "holds a line end"},
		{"a int", `[{"a":-1}]`, Options{Null: []string{"-1"}}, "would be read as null"},
		{"a int", `[{"a":null}]`, Options{Null: []string{}}, "no text stands for it"},
		{"a date", `[{"a":"1999-01-01"}]`, Options{DateFormat: "dd.MM.yy"}, "without loss"},
		{"a map<array<int>,int>", `[]`, Options{}, `column "a" cannot be written: the keys of a map: array<int> has no text`},
		{"`` int", `[]`, Options{}, "a header needs names"},
		{"a int, b int", `[]`, Options{Delimiter: NoDelimiter}, "2 columns cannot be written without a delimiter"},
	} {
		sc := recordtest.Schema(t, c.columns)
		rec := recordtest.Batch(t, recordtest.Allocator(t), sc, c.rows)
		_, _, err := write(sc, c.o, textfile.None, rec)
		var f *model.Failure
		if !errors.As(err, &f) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want a failure with %q", c.columns, err, c.want)
		}
	}
	sc := arrow.NewSchema([]arrow.Field{{Name: "a", Type: arrow.PrimitiveTypes.Int8},
		{Name: "a", Type: arrow.PrimitiveTypes.Int8}}, nil)
	if _, _, err := write(sc, Options{}, textfile.None); err == nil || !strings.Contains(err.Error(), "each once") {
		t.Error(err)
	}
	if _, _, err := write(arrow.NewSchema(nil, nil), Options{}, textfile.None); err == nil {
		t.Error("a file without columns was written")
	}
	if _, _, err := write(sc, Options{NoHeader: true}, textfile.Bzip2); err == nil ||
		!strings.Contains(err.Error(), "want gzip, zstd or none") {
		t.Error(err)
	}
}

func TestABatchOfAnotherSchemaIsAnError(t *testing.T) {
	a, b := recordtest.Schema(t, "a int"), recordtest.Schema(t, "b int")
	rec := recordtest.Batch(t, recordtest.Allocator(t), b, `[{"b":1}]`)
	if _, _, err := write(a, Options{}, textfile.None, rec); err == nil ||
		!strings.Contains(err.Error(), "another schema") {
		t.Error(err)
	}
}

func TestEveryFailedWriteIsReported(t *testing.T) {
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
			written := to.Len()
			_, cerr := w.Close()
			if werr != nil {
				if cerr == nil || to.Len() != written {
					t.Errorf("after an error Close says %v, and %d bytes became %d", cerr, written, to.Len())
				}
			}
			if _, again := w.Close(); (again == nil) != (cerr == nil) {
				t.Errorf("Close says %v, then %v", cerr, again)
			}
			var f *model.Failure
			if err := errors.Join(werr, cerr); err != nil && (!errors.As(err, &f) || f.Reason != model.ReasonIO) {
				t.Errorf("a fault of the disk became %v", err)
			}
			return errors.Join(werr, cerr)
		})
	}
}

func TestTotalsAreThoseOfTheFile(t *testing.T) {
	sc := recordtest.Schema(t, "a string")
	rec := recordtest.Batch(t, recordtest.Allocator(t), sc, `[{"a":"x"},{"a":"\ufeffy"}]`)
	for _, c := range []textfile.Compression{textfile.None, textfile.Gzip, textfile.Zstd} {
		text, totals, err := write(sc, Options{NoHeader: true}, c, rec, rec)
		if err != nil || totals != (record.Totals{Rows: 4, Bytes: int64(len(text))}) {
			t.Errorf("%s: %+v for %d bytes, %v", c, totals, len(text), err)
		}
		rows, _, err := read(t, "x", text, "a string", Options{NoHeader: true})
		if err != nil || len(rows) != 4 || rows[1] != "\ufeffy" {
			t.Errorf("%s: read back as %q, %v", c, rows, err)
		}
	}
}

// FuzzWrite writes any texts in any form and reads them back.
func FuzzWrite(f *testing.F) {
	f.Add("x", "y,\"z\"\n", uint8(0))
	f.Add("", "\\", uint8(1))
	f.Add("\ufeff", "\r", uint8(2))
	f.Fuzz(func(t *testing.T, a, b string, form uint8) {
		o := []Options{{}, {Escape: `\`}, {Delimiter: "\t", Quote: "'", Null: []string{"x"}},
			{NoHeader: true, Null: []string{"N", ""}}, {Quote: NoQuote}}[form%5]
		sc := recordtest.Schema(t, "a string, b string")
		mem := recordtest.Allocator(t)
		rec := textBatch(mem, sc, []string{a, b}, []string{b, ""}, []string{"", a})
		defer rec.Release()
		text, _, err := write(sc, o, textfile.None, rec)
		if err != nil {
			return
		}
		src := recordtest.Source("x", []byte(text))
		r, err := Open(context.Background(), src, src.Whole(), sc, o, mem)
		if err != nil {
			t.Fatalf("%q: %v, want no error", text, err)
		}
		defer r.Close()
		if !r.Next() {
			t.Fatalf("%q: %v, want a batch", text, r.Err())
		}
		for i, want := range recordtest.Rows(rec) {
			if got := recordtest.Rows(r.RecordBatch()); i >= len(got) || got[i] != want {
				t.Fatalf("%q was read as %q, want %q", text, got, recordtest.Rows(rec))
			}
		}
	})
}

func textBatch(mem memory.Allocator, sc *arrow.Schema, rows ...[]string) arrow.RecordBatch {
	b := array.NewRecordBuilder(mem, sc)
	defer b.Release()
	for _, row := range rows {
		for i, v := range row {
			b.Field(i).(*array.StringBuilder).Append(v)
		}
	}
	return b.NewRecordBatch()
}
