package arrowipc

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/recordtest"
	"github.com/sluice-engine/sluice/internal/pythontest"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
)

func write(t testing.TB, o WriterOptions, batches ...arrow.RecordBatch) ([]byte, record.Totals, error) {
	t.Helper()
	var b bytes.Buffer
	w, err := NewWriter(&b, batches[0].Schema(), o, recordtest.Allocator(t))
	if err != nil {
		return nil, record.Totals{}, err
	}
	for _, rec := range batches {
		if err = w.Write(rec); err != nil {
			break
		}
	}
	totals, cerr := w.Close()
	return b.Bytes(), totals, errors.Join(err, cerr)
}

func mustWrite(t testing.TB, o WriterOptions, batches ...arrow.RecordBatch) []byte {
	t.Helper()
	b, _, err := write(t, o, batches...)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// read returns the batches of a range; they are given back when the test ends.
func read(t testing.TB, src record.Source, r record.Range, sc *arrow.Schema, o Options,
	mem memory.Allocator) (out []arrow.RecordBatch, err error) {
	t.Helper()
	rd, err := Open(context.Background(), src, r, sc, o, mem)
	if err != nil {
		return nil, err
	}
	for rd.Next() {
		rd.RecordBatch().Retain()
		out = append(out, rd.RecordBatch())
	}
	err = errors.Join(rd.Err(), rd.Close(), rd.Close())
	t.Cleanup(func() {
		for _, b := range out {
			b.Release()
		}
	})
	return out, err
}

var forms = []WriterOptions{{}, {Stream: true}, {Compression: LZ4}, {Compression: Zstd, Stream: true},
	{Compression: Zstd}}

func TestEveryTypeComesBack(t *testing.T) {
	for _, s := range recordtest.Samples() {
		t.Run(s.Name, func(t *testing.T) {
			rec := s.Batch(t, recordtest.Allocator(t))
			for _, o := range forms {
				o.KeepDictionaries = true
				src := recordtest.Source("x", mustWrite(t, o, rec, rec))
				got, err := read(t, src, src.Whole(), nil, Options{}, recordtest.Allocator(t))
				if err != nil || len(got) != 2 {
					t.Fatalf("%+v: %d batches, %v", o, len(got), err)
				}
				for _, g := range got {
					if !recordtest.Equal(g, rec) {
						t.Errorf("%+v: got\n%s, want\n%s", o, g, rec)
					}
				}
			}
		})
	}
}

// TestSlicesAreWrittenAsWhatTheyShow: arrays that begin within others are where offsets go wrong.
func TestSlicesAreWrittenAsWhatTheyShow(t *testing.T) {
	for _, s := range recordtest.Samples() {
		rec := s.Batch(t, recordtest.Allocator(t))
		part := rec.NewSlice(1, rec.NumRows())
		defer part.Release()
		b, _, err := write(t, WriterOptions{Compression: LZ4, KeepDictionaries: true}, part)
		if err != nil {
			t.Errorf("%s: %v, want no error", s.Name, err)
			continue
		}
		src := recordtest.Source("x", b)
		got, err := read(t, src, src.Whole(), nil, Options{}, recordtest.Allocator(t))
		if err != nil || len(got) != 1 || !recordtest.Equal(got[0], part) {
			t.Errorf("%s: %v, got %v, want %v", s.Name, err, got, part)
		}
	}
}

func textBatch(t testing.TB, mem memory.Allocator, texts ...string) arrow.RecordBatch {
	t.Helper()
	b := array.NewRecordBuilder(mem, recordtest.Schema(t, "n bigint, s string"))
	defer b.Release()
	for i, s := range texts {
		b.Field(0).(*array.Int64Builder).Append(int64(i))
		b.Field(1).(*array.StringBuilder).Append(s)
	}
	rec := b.NewRecordBatch()
	t.Cleanup(rec.Release)
	return rec
}

func rowsOf(batches []arrow.RecordBatch) (out []string) {
	for _, b := range batches {
		out = append(out, recordtest.Rows(b)...)
	}
	return out
}

func TestRangesOfAFileReadEveryBatchOnce(t *testing.T) {
	mem := recordtest.Allocator(t)
	var batches []arrow.RecordBatch
	for i := range 9 {
		batches = append(batches, textBatch(t, mem, fmt.Sprintf("a%d", i), fmt.Sprintf("b%d", i)))
	}
	src := recordtest.Source("x.arrow", mustWrite(t, WriterOptions{}, batches...))
	want := rowsOf(batches)
	for size := int64(1); size < src.Size+100; size += 97 {
		ranges, err := Splits(context.Background(), src, size, Options{})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, r := range ranges {
			batches, err := read(t, src, r, nil, Options{}, mem)
			if err != nil {
				t.Fatal(err)
			}
			got = append(got, rowsOf(batches)...)
		}
		if !slices.Equal(got, want) {
			t.Fatalf("ranges of %d bytes: got %q, want %q", size, got, want)
		}
	}
	stream := recordtest.Source("x.arrows", mustWrite(t, WriterOptions{Stream: true}, batches...))
	if ranges, err := Splits(context.Background(), stream, 10, Options{}); err != nil || len(ranges) != 1 {
		t.Errorf("a stream in %v, %v", ranges, err)
	}
	if _, err := read(t, stream, record.Range{Length: 100}, nil, Options{}, mem); err == nil ||
		!strings.Contains(err.Error(), "x.arrows: bytes 0 to 100 of it were asked for, but it is a stream") {
		t.Error(err)
	}
}

func TestBatchesAreBounded(t *testing.T) {
	rec := textBatch(t, recordtest.Allocator(t), strings.Fields(strings.Repeat("x y z ", 100))...)
	src := recordtest.Source("x", mustWrite(t, WriterOptions{BatchRows: 128}, rec))
	got, err := read(t, src, src.Whole(), nil, Options{Limits: record.Limits{BatchRows: 50}}, recordtest.Allocator(t))
	if err != nil || len(got) != 2*3+1 || got[0].NumRows() != 50 || got[2].NumRows() != 28 ||
		!slices.Equal(rowsOf(got), rowsOf([]arrow.RecordBatch{rec})) {
		t.Errorf("%d batches, %v", len(got), err)
	}
	for _, o := range []WriterOptions{{}, {Stream: true}, {Compression: Zstd}} {
		src := recordtest.Source("x.arrow", mustWrite(t, o, rec))
		_, err := read(t, src, src.Whole(), nil, Options{Limits: record.Limits{RecordBytes: 32}}, recordtest.Allocator(t))
		refused := err != nil && (strings.Contains(err.Error(), "larger than the limit of 2048 bytes") ||
			strings.Contains(err.Error(), "damaged, or malicious"))
		if !refused {
			t.Errorf("%+v: %v, want an error about the size of the batch", o, err)
		}
	}
}

func TestColumnsAreFoundByName(t *testing.T) {
	rec := textBatch(t, recordtest.Allocator(t), "x")
	src := recordtest.Source("x.arrow", mustWrite(t, WriterOptions{}, rec))
	for _, c := range []struct {
		columns string
		o       Options
		want    string // rows, or an error after !
	}{
		{"n bigint, s string", Options{}, "0|x"}, {"s string, n bigint", Options{}, "x|0"},
		{"s string", Options{IgnoreExtra: true}, "x"}, {"s string, z date, n bigint", Options{MissingNull: true}, "x|-|0"},
		{"s string", Options{}, `!x.arrow: it has column "n", which the schema does not have`},
		{"n bigint, s string, z date", Options{}, `!it lacks column "z"`},
		{"n bigint, s string, z date not null", Options{MissingNull: true}, `!it lacks column "z"`},
		{"n int, s string", Options{}, `!column "n" is bigint in it, but int in the schema`},
	} {
		got, err := read(t, src, src.Whole(), recordtest.Schema(t, c.columns), c.o, recordtest.Allocator(t))
		if want, bad := strings.CutPrefix(c.want, "!"); bad {
			var f *model.Failure
			if !errors.As(err, &f) || f.Reason != model.ReasonInput || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v, want %q", c.columns, err, want)
			}
		} else if err != nil || strings.Join(rowsOf(got), ";") != c.want {
			t.Errorf("%s: got %q, %v; want %q", c.columns, rowsOf(got), err, c.want)
		}
	}
	null := recordtest.Batch(t, recordtest.Allocator(t), recordtest.Schema(t, "n bigint"), `[{"n":1},{"n":null}]`)
	src = recordtest.Source("x", mustWrite(t, WriterOptions{}, null))
	if _, err := read(t, src, src.Whole(), recordtest.Schema(t, "n bigint not null"), Options{},
		recordtest.Allocator(t)); err == nil ||
		!strings.Contains(err.Error(), `record batch 1: column "n" has nulls, but is not nullable`) {
		t.Error(err)
	}
	if sc, err := ReadSchema(context.Background(), src, Options{}); err != nil || !sc.Equal(null.Schema()) {
		t.Errorf("got %v, %v; want %v", sc, err, null.Schema())
	}
}

func TestAStreamNeedsItsEnd(t *testing.T) {
	rec := textBatch(t, recordtest.Allocator(t), "x", "y")
	whole := mustWrite(t, WriterOptions{Stream: true}, rec, rec)
	for n := range whole {
		src := recordtest.Source("x", whole[:n])
		if _, err := read(t, src, src.Whole(), nil, Options{}, recordtest.Allocator(t)); err == nil ||
			!strings.Contains(err.Error(), "truncated") {
			t.Fatalf("a stream cut at %d of %d bytes: %v", n, len(whole), err)
		}
	}
	src := recordtest.Source("x", slices.Concat(whole, whole))
	if _, err := read(t, src, src.Whole(), nil, Options{}, recordtest.Allocator(t)); err == nil ||
		!strings.Contains(err.Error(), "follow its end mark") {
		t.Errorf("two streams in one file: %v", err)
	}
	src = recordtest.Source("x", slices.Concat(whole[:len(whole)-8], whole))
	if _, err := read(t, src, src.Whole(), nil, Options{}, recordtest.Allocator(t)); err == nil ||
		!strings.Contains(err.Error(), "a second schema") {
		t.Errorf("two streams in one file, the first without end: %v", err)
	}
}

func TestACutFileIsAnError(t *testing.T) {
	rec := textBatch(t, recordtest.Allocator(t), "x", "y")
	whole := mustWrite(t, WriterOptions{Compression: LZ4}, rec, rec)
	for n := range whole {
		src := recordtest.Source("x", whole[:n])
		if _, err := read(t, src, src.Whole(), nil, Options{}, recordtest.Allocator(t)); err == nil {
			t.Fatalf("a file cut at %d of %d bytes was read", n, len(whole))
		}
	}
}

func TestOtherFormatsAreNamed(t *testing.T) {
	for text, want := range map[string]string{"": "too few", "FEA1....": "first version of Feather",
		"PAR1....": "a Parquet file", "\x1f\x8b......": "compressed as a whole", "some text": "truncated"} {
		src := recordtest.Source("x.arrow", []byte(text))
		if _, err := read(t, src, src.Whole(), nil, Options{}, recordtest.Allocator(t)); err == nil ||
			!strings.Contains(err.Error(), want) || !strings.HasPrefix(err.Error(), "x.arrow: ") {
			t.Errorf("%q: %v, want an error with the file name and %q", text, err, want)
		}
		if text != "some text" {
			if _, err := Splits(context.Background(), src, 10, Options{}); err == nil {
				t.Errorf("%q was divided", text)
			}
		}
	}
}

// limited fails a test that asks for more memory than anything in it can need.
type limited struct {
	memory.Allocator
	t    testing.TB
	most int
}

func (l limited) Allocate(n int) []byte {
	if n > l.most {
		l.t.Errorf("%d bytes were asked for", n)
	}
	return l.Allocator.Allocate(n)
}

func (l limited) Reallocate(n int, b []byte) []byte {
	if n > l.most {
		l.t.Errorf("%d bytes were asked for", n)
	}
	return l.Allocator.Reallocate(n, b)
}

// damaged reads arbitrary bytes. The read must end, without a panic that leaks memory.
func damaged(t testing.TB, b []byte) ([]arrow.RecordBatch, error) {
	mem := limited{recordtest.Allocator(t), t, 1 << 20}
	src := recordtest.Source("x", b)
	got, err := read(t, src, src.Whole(), nil, Options{Limits: record.Limits{RecordBytes: 1 << 12, Columns: 200}}, mem)
	for _, rec := range got {
		for c := range int(rec.NumCols()) { // what came out can be looked at
			for i := range int(min(rec.NumRows(), 50)) {
				_ = rec.Column(c).ValueStr(i)
			}
		}
	}
	return got, err
}

// TestEveryFlippedBitIsSurvived goes through small files of every type.
func TestEveryFlippedBitIsSurvived(t *testing.T) {
	testpart.Only(t, "slow", "platforms")
	for n, s := range recordtest.Samples() {
		rec := s.Batch(t, recordtest.Allocator(t))
		o := forms[n%len(forms)]
		o.KeepDictionaries = true
		whole := mustWrite(t, o, rec)
		errs := 0
		t.Run(s.Name, func(t *testing.T) {
			step := 1 + len(whole)/300
			for i := 0; i < len(whole); i += step {
				b := bytes.Clone(whole)
				b[i] ^= 1 << (i % 8)
				if _, err := damaged(t, b); err != nil {
					errs++
				}
				b[i] = 0xff
				if _, err := damaged(t, b); err != nil {
					errs++
				}
			}
		})
		if errs < 40 { // what is not noticed is a value, or padding
			t.Errorf("%s: only %d flips were noticed", s.Name, errs)
		}
	}
}

func TestEveryFaultIsReported(t *testing.T) {
	rec := textBatch(t, recordtest.Allocator(t), strings.Fields(strings.Repeat("some text ", 300))...)
	dict := recordtest.Samples()
	at := slices.IndexFunc(dict, func(s recordtest.Sample) bool { return s.Type.ID() == arrow.DICTIONARY })
	for _, rec := range []arrow.RecordBatch{rec, dict[at].Batch(t, recordtest.Allocator(t))} {
		for _, o := range forms {
			o.KeepDictionaries = true
			recordtest.Sweep(t, func(to *recordtest.FailingWriter) error {
				w, err := NewWriter(to, rec.Schema(), o, recordtest.Allocator(t))
				if err != nil {
					return err
				}
				werr := w.Write(rec)
				written := to.Len()
				if again := w.Write(rec); werr != nil && again == nil {
					t.Error("a write after an error went well")
				} else if werr == nil {
					werr = again
				}
				if werr != nil && to.Len() != written {
					written = to.Len() // the second write failed
				}
				_, cerr := w.Close()
				if werr != nil && (cerr == nil || to.Len() != written) {
					t.Errorf("after %v Close says %v and %d bytes became %d", werr, cerr, written, to.Len())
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
			src := recordtest.Source("x", mustWrite(t, o, rec, rec))
			recordtest.SweepReads(t, src, func(src record.Source) error {
				got, err := read(t, src, src.Whole(), nil, Options{Limits: record.Limits{ReadBytes: 1000}}, recordtest.Allocator(t))
				var f *model.Failure
				if err != nil && (!errors.As(err, &f) || f.Reason != model.ReasonIO) {
					t.Errorf("a fault of the disk became %v", err)
				}
				if err == nil && len(got) != 2 {
					t.Errorf("%d batches", len(got))
				}
				return err
			})
		}
	}
}

func TestDictionaries(t *testing.T) {
	mem := recordtest.Allocator(t)
	dt := &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int8, ValueType: arrow.BinaryTypes.String}
	sc := arrow.NewSchema([]arrow.Field{{Name: "d", Type: dt, Nullable: true}}, nil)
	a := recordtest.Batch(t, mem, sc, `[{"d":"x"},{"d":null}]`)
	b := recordtest.Batch(t, mem, sc, `[{"d":"y"},{"d":"x"}]`)
	src := recordtest.Source("x", mustWrite(t, WriterOptions{}, a, b))
	got, err := read(t, src, src.Whole(), nil, Options{}, mem)
	if err != nil || strings.Join(rowsOf(got), ";") != "x;-;y;x" || got[0].Schema().Field(0).Type.ID() != arrow.STRING {
		t.Errorf("got %q, %v; want x;-;y;x as strings", rowsOf(got), err)
	}
	if _, _, err := write(t, WriterOptions{KeepDictionaries: true}, a, b); err == nil ||
		!strings.Contains(err.Error(), `column "d": its dictionary changes between batches`) {
		t.Error(err)
	}
	floats := &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int8, ValueType: arrow.PrimitiveTypes.Float64}
	fsc := arrow.NewSchema([]arrow.Field{{Name: "d", Type: floats, Nullable: true}}, nil)
	c, d := recordtest.Batch(t, mem, fsc, `[{"d":1}]`), recordtest.Batch(t, mem, fsc, `[{"d":1.000000001}]`)
	if _, _, err := write(t, WriterOptions{KeepDictionaries: true}, c, d); err == nil ||
		!strings.Contains(err.Error(), "changes between batches") {
		t.Errorf("floats that nearly agree: %v", err)
	}
	nested := arrow.NewSchema([]arrow.Field{{Name: "l", Type: arrow.ListOf(dt)}}, nil)
	if _, err := NewWriter(&bytes.Buffer{}, nested, WriterOptions{}, mem); err == nil ||
		!strings.Contains(err.Error(), "dictionary within another type") {
		t.Error(err)
	}
	if _, err := NewWriter(&bytes.Buffer{}, sc, WriterOptions{Compression: "gzip"}, mem); err == nil ||
		!strings.Contains(err.Error(), "want lz4, zstd or none") {
		t.Error(err)
	}
	if _, err := NewWriter(&bytes.Buffer{}, arrow.NewSchema(nil, nil), WriterOptions{}, mem); err == nil {
		t.Error("a file without columns was written")
	}
}

func TestTotalsAreThoseOfTheFile(t *testing.T) {
	rec := textBatch(t, recordtest.Allocator(t), "x", "y")
	for _, o := range forms {
		b, totals, err := write(t, o, rec, rec)
		if err != nil || totals != (record.Totals{Rows: 4, Bytes: int64(len(b))}) {
			t.Errorf("%+v: %+v for %d bytes, %v", o, totals, len(b), err)
		}
	}
}

// TestFilesOfOthers reads what pyarrow and Polars wrote (testdata/make.py).
func TestFilesOfOthers(t *testing.T) {
	files, err := os.ReadDir("testdata")
	if err != nil {
		t.Fatal(err)
	}
	n := 0
	for _, f := range files {
		name, ok := strings.CutSuffix(f.Name(), ".arrow")
		if !ok {
			continue
		}
		n++
		b, err := os.ReadFile("testdata/" + f.Name())
		if err != nil {
			t.Fatal(err)
		}
		src := recordtest.Source(f.Name(), b)
		got, err := read(t, src, src.Whole(), nil, Options{}, recordtest.Allocator(t))
		want, rerr := os.ReadFile("testdata/" + name + ".txt")
		if err != nil || rerr != nil {
			t.Errorf("%s: %v, %v; want both files to be readable", f.Name(), err, rerr)
			continue
		}
		text := ""
		for _, row := range rowsOf(got) {
			text += row + "\n"
		}
		if text != string(want) {
			t.Errorf("%s: got\n%swant\n%s", f.Name(), text, want)
		}
	}
	if n < 6 {
		t.Errorf("only %d files", n)
	}
}

func TestPyarrowReadsWhatWeWrite(t *testing.T) {
	testpart.Only(t, "python")
	python := pythontest.Program(t, "pyarrow")
	dir := t.TempDir()
	args := []string{"testdata/check.py"}
	want := ""
	for _, s := range recordtest.Samples() {
		switch s.Type.ID() {
		case arrow.INTERVAL_MONTHS, arrow.INTERVAL_DAY_TIME: // which pyarrow does not have
			continue
		}
		rec := s.Batch(t, recordtest.Allocator(t))
		for i, o := range forms {
			o.KeepDictionaries = true
			path := fmt.Sprintf("%s/%d-%d", dir, len(args), i)
			if err := os.WriteFile(path, mustWrite(t, o, rec, rec), 0o666); err != nil {
				t.Fatal(err)
			}
			args = append(args, path)
			want += fmt.Sprintf("%d %s\n", 2*rec.NumRows(), s.Name)
		}
	}
	out, err := exec.Command(python, args...).CombinedOutput()
	if err != nil || strings.Count(string(out), "\n") != len(args)-1 {
		t.Fatalf("%v\n%s\nwant one line for each file", err, out)
	}
	for i, line := range strings.Split(strings.TrimSpace(string(out)), "\n") {
		if rows := strings.Split(want, "\n")[i]; strings.Fields(line)[0] != strings.Fields(rows)[0] {
			t.Errorf("pyarrow read %q, want %q", line, rows)
		}
	}
	t.Logf("%s", out)
}

func FuzzRead(f *testing.F) {
	for n, s := range recordtest.Samples() {
		o := forms[n%len(forms)]
		o.KeepDictionaries = true
		f.Add(mustWrite(f, o, s.Batch(f, memory.DefaultAllocator)))
	}
	f.Fuzz(func(t *testing.T, b []byte) { _, _ = damaged(t, b) })
}

// FuzzFlips changes bytes of good files, which gets deeper than any bytes.
func FuzzFlips(f *testing.F) {
	var files [][]byte
	for n, s := range recordtest.Samples() {
		o := forms[n%len(forms)]
		o.KeepDictionaries = true
		files = append(files, mustWrite(f, o, s.Batch(f, memory.DefaultAllocator)))
	}
	f.Add(uint(0), uint(10), uint64(0xff), uint(300), uint64(1)<<40)
	f.Fuzz(func(t *testing.T, n, at uint, v uint64, at2 uint, v2 uint64) {
		b := bytes.Clone(files[n%uint(len(files))])
		for _, c := range []struct {
			at uint
			v  uint64
		}{{at, v}, {at2, v2}} {
			for i := range uint(8) {
				b[(c.at+i)%uint(len(b))] ^= byte(c.v >> (8 * i))
			}
		}
		_, _ = damaged(t, b)
	})
}
