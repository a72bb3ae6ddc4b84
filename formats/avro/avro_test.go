package avro

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/big"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"
	library "github.com/twmb/avro"
	"github.com/twmb/avro/ocf"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
)

const marker = "0123456789abcdef"

// long and text return values in the binary encoding.
func long(v int64) string  { return string(binary.AppendVarint(nil, v)) }
func text(s string) string { return long(int64(len(s))) + s }

// header returns the beginning of a file. more are keys and values of further metadata.
func header(schema string, more ...string) string {
	h := Magic + long(int64(1+len(more)/2)) + text("avro.schema") + text(schema)
	for _, s := range more {
		h += text(s)
	}
	return h + long(0) + marker
}

func blockOf(rows int64, data string) string { return long(rows) + text(data) + marker }

// recordOf returns the schema of a record with the field v.
func recordOf(typ string) string {
	return `{"type":"record","name":"r","fields":[{"name":"v","type":` + typ + `}]}`
}

func sourceOf(file string) record.Source {
	return record.Source{Name: "a.avro", ReaderAt: strings.NewReader(file), Size: int64(len(file))}
}

// eachBatch reads a file in ranges of a size, or as a whole if that is 0, until do returns false.
func eachBatch(t *testing.T, src record.Source, l record.Limits, size int64,
	do func(*File, []*vector.Vector) bool) error {
	f, err := Open(src, l)
	if err != nil {
		return err
	}
	for _, r := range record.Cut(src, size) {
		rd, err := f.Read(t.Context(), r)
		if err != nil {
			return err
		}
		for more := true; more; {
			to := make([]*vector.Vector, f.Schema().NumColumns())
			for i := range to {
				to[i] = vector.New(f.Schema().Column(i))
			}
			if more, err = rd.Next(to); err != nil {
				return errors.Join(err, rd.Close())
			}
			for _, v := range to {
				if err := v.Check(); err != nil {
					t.Fatalf("want a valid vector: %v", err)
				}
				v.Index()
			}
			if more && !do(f, to) {
				return rd.Close()
			}
		}
		if err := rd.Close(); err != nil {
			return err
		}
	}
	return nil
}

// asJSON returns the rows of a file as JSON without spaces.
func asJSON(t *testing.T, file string) (out string, err error) {
	err = eachBatch(t, sourceOf(file), record.Limits{}, 0, func(f *File, leaves []*vector.Vector) bool {
		lane, err := arrowlane.NewAs(f.Schema(), nil)
		if err != nil {
			t.Fatal(err)
		}
		batch, err := lane.Assemble(leaves, memory.DefaultAllocator)
		if err != nil {
			t.Fatal(err)
		}
		defer batch.Release()
		b, err := batch.MarshalJSON()
		if err != nil {
			t.Fatal(err)
		}
		out += strings.Join(strings.Fields(string(b)), "")
		return true
	})
	return out, err
}

// written returns a file that the library has written.
func written(t testing.TB, schema string, rows []any, opts ...ocf.WriterOpt) string {
	t.Helper()
	var b bytes.Buffer
	w, err := ocf.NewWriter(&b, library.MustParse(schema), opts...)
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range rows {
		if err := w.Encode(row); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

type object = map[string]any

const point = `{"type":"record","name":"p","fields":[{"name":"x","type":"int"},{"name":"tags","type":{"type":"array","items":"string"}}]}`

var typeCases = []struct {
	typ    string
	values []any
	want   string
}{
	{`"null"`, []any{nil}, `null`},
	{`["boolean","null"]`, []any{true, nil, false}, `true null false`},
	{`"int"`, []any{-1 << 31, 1<<31 - 1}, `-2147483648 2147483647`},
	{`["null","long"]`, []any{nil, int64(-1 << 63), 64}, `null -9223372036854775808 64`},
	{`["int","null","long"]`, []any{int32(1), nil, int64(1 << 40)}, `1 null 1099511627776`},
	{`["float","double"]`, []any{float32(1.5), 0.1}, `1.5 0.1`},
	{`["string"]`, []any{"", "é"}, `"" "é"`},
	{`{"type":"fixed","name":"f","size":3}`, []any{[]byte("abc")}, `"YWJj"`},
	{`{"type":"fixed","name":"f","size":3,"logicalType":"duration"}`, []any{[]byte("abc")}, `"YWJj"`},
	{`{"type":"enum","name":"e","symbols":["A","B"]}`, []any{"B", "A"}, `"B" "A"`},
	{`{"type":"int","logicalType":"date"}`, []any{-1}, `"1969-12-31"`},
	{`{"type":"string","logicalType":"date"}`, []any{"x"}, `"x"`},
	{`{"type":"bytes","logicalType":"decimal","precision":4,"scale":2}`,
		[]any{big.NewRat(-9999, 100), big.NewRat(128, 100)}, `"-99.99" "1.28"`},
	{`{"type":"fixed","name":"f","size":20,"logicalType":"decimal","precision":20}`, []any{big.NewRat(-129, 1)}, `"-129"`},
	{`{"type":"record","name":"empty","fields":[]}`, []any{object{}}, `"{}"`},
	{`{"type":"array","items":["null",{"type":"array","items":"int"}]}`, []any{[]any{}, []any{nil, []int{}, []int{1, 2}}},
		`[] [null,[],[1,2]]`},
	{`{"type":"map","values":["null",` + point + `]}`,
		[]any{object{"a": object{"x": 1, "tags": []string{"t"}}}, object{"b": nil}},
		`[{"key":"a","value":{"tags":["t"],"x":1}}] [{"key":"b","value":null}]`},
	{`["string","null",` + point + `,"boolean"]`, []any{"s", nil, object{"x": 2, "tags": []string{}}, true},
		`{"member0":"s","member1":null,"member2":null} null {"member0":null,"member1":{"tags":[],"x":2},"member2":null} ` +
			`{"member0":null,"member1":null,"member2":true}`},
	{`{"type":"record","name":"a.q","fields":[{"name":"m","type":{"type":"enum","name":"e","symbols":["A"]}},
		{"name":"n","type":{"type":"record","name":"b.q","fields":[{"name":"o","type":{"type":"enum","name":"e","symbols":["B"]}},
		{"name":"p","type":"e"},{"name":"q","type":"a.e"}]}},{"name":"r","type":"e"}]}`,
		[]any{object{"m": "A", "n": object{"o": "B", "p": "B", "q": "A"}, "r": "A"}},
		`{"m":"A","n":{"o":"B","p":"B","q":"A"},"r":"A"}`},
}

func fileOfCase(t testing.TB, typ string, values []any, opts ...ocf.WriterOpt) string {
	var rows []any
	for _, v := range values {
		rows = append(rows, object{"v": v})
	}
	return written(t, recordOf(typ), rows, opts...)
}

func TestValuesOfEachType(t *testing.T) {
	for _, c := range typeCases {
		want := `[{"v":` + strings.ReplaceAll(c.want, " ", `},{"v":`) + `}]`
		if got, err := asJSON(t, fileOfCase(t, c.typ, c.values)); got != want || err != nil {
			t.Errorf("%s: got %s, %v; want %s", c.typ, got, err, want)
		}
	}
}

func TestUnusualFiles(t *testing.T) {
	list := recordOf(`{"type":"array","items":"long"}`)
	for name, c := range map[string]struct{ file, want string }{
		"no record": {header(`"long"`) + blockOf(1, long(7)), `[{"value":7}]`},
		"optional record": {header(`["null",`+recordOf(`"int"`)+`]`) + blockOf(2, long(1)+long(7)+long(0)),
			`[{"v":7},{"v":null}]`},
		"list with sizes": {header(list) + blockOf(1, long(-1)+long(1)+long(5)+long(1)+long(6)+long(0)), `[{"v":[5,6]}]`},
		"empty blocks":    {header(list, "avro.codec", "snappy") + blockOf(0, "") + blockOf(0, ""), ``},
		"long header": {header(`"long"`, "note", strings.Repeat("x", 5*HeadBytes)) + blockOf(1, long(7)),
			`[{"value":7}]`},
		"lax writer": {header(`{"type":"record","name":"","fields":[{"name":"a-1","type":"int","default":null}]}`) +
			blockOf(1, long(7)), `[{"a-1":7}]`},
		"late day of Spark 2": {header(`{"type":"int","logicalType":"date"}`, "org.apache.spark.version", "2.4.8") +
			blockOf(1, long(firstDay)), `[{"value":"1582-10-15"}]`},
	} {
		if got, err := asJSON(t, c.file); got != c.want || err != nil {
			t.Errorf("%s: got %s, %v; want %s", name, got, err, c.want)
		}
	}
}

func codecs() map[string][]ocf.WriterOpt {
	return map[string][]ocf.WriterOpt{
		codecNull: nil, codecDeflate: {ocf.WithCodec(ocf.DeflateCodec(1))}, codecSnappy: {ocf.WithCodec(ocf.SnappyCodec())},
		codecZstd: {ocf.WithCodec(ocf.MustZstdCodec(nil, nil))},
	}
}

// numbers returns the values of the first column of a file.
func numbers(t *testing.T, src record.Source, l record.Limits, size int64) (got []int64, err error) {
	err = eachBatch(t, src, l, size, func(_ *File, leaves []*vector.Vector) bool {
		for i := range leaves[0].Rows {
			got = append(got, int64(binary.LittleEndian.Uint64(leaves[0].Values.At(i))))
		}
		return true
	})
	return got, err
}

const numbered = `{"type":"record","name":"r","fields":[{"name":"n","type":"long"},{"name":"s","type":"string"}]}`

func numberedRows(n int) (rows []any, want []int64) {
	for i := range int64(n) {
		rows, want = append(rows, object{"n": i, "s": fmt.Sprintf("%x", uint64(i)*0x9e3779b97f4a7c15)}), append(want, i)
	}
	return rows, want
}

func TestRangesReadEachRecordOnce(t *testing.T) {
	testpart.Only(t, "slow", "platforms")
	rows, want := numberedRows(8000) // more than the head of a file, also if compressed
	for _, perBlock := range []int{7, 3000} {
		for name, opts := range codecs() {
			file := written(t, numbered, rows, append(opts, ocf.WithBlockCount(perBlock))...)
			sync := file[len(file)-syncBytes:]
			file = strings.Replace(file, sync, sync+long(0)+long(0)+sync, 100) // empty blocks
			// With the small limits a block is larger than a read, and than the decompressed bytes in memory.
			for _, l := range []record.Limits{{}, {ReadBytes: 100, RecordBytes: 2000, BatchRows: 500}} {
				for _, size := range []int64{0, 997, 30_000} {
					if got, err := numbers(t, sourceOf(file), l, size); !slices.Equal(got, want) || err != nil {
						t.Errorf("%s, blocks of %d rows, ranges of %d bytes, %+v: got %d rows, %v; want %d in their order", name,
							perBlock, size, l, len(got), err, len(want))
					}
				}
			}
		}
	}
}

func TestRangesOfEverySize(t *testing.T) {
	file := header(`"long"`) + blockOf(0, "") + blockOf(2, long(0)+long(1)) + blockOf(0, "") + blockOf(1, long(2)) +
		blockOf(1, long(3)) + blockOf(0, "")
	for size := range int64(len(file)) {
		got, err := numbers(t, sourceOf(file), record.Limits{}, size)
		if !slices.Equal(got, []int64{0, 1, 2, 3}) || err != nil {
			t.Errorf("ranges of %d bytes: got %v, %v; want 0 to 3", size, got, err)
		}
	}
}

func TestAValueThatLooksLikeABlockGivesNoRows(t *testing.T) {
	inner := marker + blockOf(1, long(9)+text(""))
	for _, after := range []string{"", blockOf(1, long(1)+text(""))} {
		file := header(numbered) + blockOf(1, long(0)+text(inner)) + after
		want, err := numbers(t, sourceOf(file), record.Limits{}, 0)
		if err != nil {
			t.Fatal(err)
		}
		refused := 0
		for size := range int64(len(file)) {
			got, err := numbers(t, sourceOf(file), record.Limits{}, size)
			if err != nil && strings.Contains(err.Error(), "contains the sync marker") {
				refused++
			} else if !slices.Equal(got, want) || err != nil {
				t.Errorf("ranges of %d bytes: got %v, %v; want %v, or an error about the marker", size, got, err, want)
			}
		}
		if refused == 0 {
			t.Error("want some range to begin at the marker in the value")
		}
	}
}

var namesBlock = regexp.MustCompile(`^a\.avro: the Avro block at byte \d+`)

func isInputFailure(err error) bool {
	f := new(model.Failure)
	return errors.As(err, &f) && f.Reason == model.ReasonInput && strings.HasPrefix(err.Error(), "a.avro: ")
}

func TestACutFileNamesItsLastBlock(t *testing.T) {
	rows, _ := numberedRows(9)
	file := written(t, numbered, rows, ocf.WithBlockCount(3), ocf.WithSyncMarker([syncBytes]byte([]byte(marker))))
	for n := strings.Index(file, marker) + syncBytes; n < len(file); n++ {
		cut := file[:n]
		if strings.HasSuffix(cut, marker) {
			continue // a whole file with fewer blocks
		}
		f, err := Open(sourceOf(cut), record.Limits{})
		if err != nil {
			t.Fatal(err)
		}
		_, planned := f.Survey()
		_, read := numbers(t, sourceOf(cut), record.Limits{}, 20)
		want := fmt.Sprintf("a.avro: the Avro block at byte %d", strings.LastIndex(cut, marker)+syncBytes)
		for _, err := range []error{planned, read} {
			if !isInputFailure(err) || !strings.HasPrefix(err.Error(), want) {
				t.Fatalf("%d of %d bytes: got %v, want %q", n, len(file), err, want)
			}
		}
	}
}

func TestDamageLosesNoRowsSilently(t *testing.T) {
	rows, want := numberedRows(9)
	file := written(t, numbered, rows, ocf.WithBlockCount(3), ocf.WithCodec(ocf.SnappyCodec()),
		ocf.WithSyncMarker([syncBytes]byte([]byte(marker))))
	for at := strings.Index(file, marker) + syncBytes; at < len(file); at++ {
		for bit := range 8 {
			b := []byte(file)
			b[at] ^= 1 << bit
			got, err := numbers(t, sourceOf(string(b)), record.Limits{}, 31)
			named := isInputFailure(err) && namesBlock.MatchString(err.Error())
			if !named && (err != nil || !slices.Equal(got, want)) {
				t.Fatalf("bit %d of byte %d: got %v, %v; want all rows, or an error with file and offset", bit, at, got, err)
			}
		}
	}
}

// doubling returns a small schema with 2^n leaves.
func doubling(n int) string {
	s := `{"type":"fixed","name":"t0","size":1}`
	for i := 1; i <= n; i++ {
		s = fmt.Sprintf(`{"type":"record","name":"t%d","fields":[{"name":"a","type":%s},{"name":"b","type":"t%d"}]}`,
			i, s, i-1)
	}
	return s
}

func badFiles() map[string]string {
	const huge = 1 << 40
	one := func(typ, data string) string { return header(recordOf(typ)) + blockOf(1, data) }
	decimal := func(digits int) string {
		return fmt.Sprintf(`{"type":"bytes","logicalType":"decimal","precision":%d}`, digits)
	}
	return map[string]string{
		"not an Avro file":        "a,b\n",
		"within its Avro header":  Magic + long(1) + text("avro.schema") + long(huge),
		"has no schema":           Magic + long(0) + marker,
		"schema is not valid":     header(`{"type":"x"}`),
		`codec is "lz4"`:          header(`"int"`, "avro.codec", "lz4"),
		"more than 16384 columns": header(doubling(40)),
		"nested deeper":           header(strings.Repeat(`{"type":"array","items":`, 70) + `"int"` + strings.Repeat("}", 70)),
		`record "r" contains itself in column "v.element"`: header(recordOf(`{"type":"array","items":["null","r"]}`)),

		"but the file ends":          header(`"int"`) + long(1) + long(huge) + marker,
		"states -1 records":          header(`"int"`) + blockOf(-1, long(1)),
		"records without any bytes":  header(`"null"`) + blockOf(huge, ""),
		"record 2 of 1099511627776":  header(`"int"`) + blockOf(huge, long(1)),
		"bytes follow its 0 records": header(`"int"`) + blockOf(0, long(1)),
		"Snappy cannot contain":      header(`"int"`, "avro.codec", "snappy") + blockOf(1, "\xff\xff\xff\xff\x03\x00abcd"),
		"deflate: unexpected EOF":    header(`"int"`, "avro.codec", "deflate") + blockOf(1, "\x00"),
		"bzip2":                      header(`"int"`, "avro.codec", "bzip2") + blockOf(1, "BZh9"),
		"xz":                         header(`"int"`, "avro.codec", "xz") + blockOf(1, "\xfd7zXZ\x00"),
		"window size exceeded": header(`"int"`, "avro.codec", "zstandard") +
			blockOf(1, "\x28\xb5\x2f\xfd\x00\xa0\x01\x00\x00"),
		`column "v": the data ends`:     one(`"string"`, long(huge)),
		"has the length -1":             one(`"bytes"`, long(-1)),
		"is not UTF-8":                  one(`"string"`, text("\xff")),
		"1099511627776 items":           one(`{"type":"array","items":"null"}`, long(huge)),
		"has the branch 2":              one(`["null","int"]`, long(2)),
		"has the number -1":             one(`{"type":"enum","name":"e","symbols":["A"]}`, long(-1)),
		"boolean has the value 2":       one(`"boolean"`, "\x02"),
		"too large for an int":          one(`"int"`, long(1<<31)),
		"more than 64 bits":             one(`"long"`, strings.Repeat("\xff", 11)),
		"is no time of a day":           one(`{"type":"int","logicalType":"time-millis"}`, long(-1)),
		"100 has more digits":           one(decimal(2), text("\x64")),
		"more digits than decimal(9,0)": one(decimal(9), text("\x01\x00\x00\x00\x00")),
		"than decimal(19,0)":            one(decimal(19), text("\x80\x00\x00\x00\x00\x00\x00\x00\x00")),
		"legacy calendar": header(`{"type":"int","logicalType":"date"}`, "org.apache.spark.version", "4.0.0",
			"org.apache.spark.legacyDateTime", "") + blockOf(1, long(firstDay-1)),
	}
}

func TestBadFilesAreRefusedWithLittleMemory(t *testing.T) {
	for want, file := range badFiles() {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := asJSON(t, file)
		runtime.ReadMemStats(&after)
		if !isInputFailure(err) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a failure of the input with %q", err, want)
		}
		if took := after.TotalAlloc - before.TotalAlloc; took > 128<<20 {
			t.Errorf("%s: %d bytes were allocated, want at most 128 MiB", want, took)
		}
	}
}

func TestALongRecordNamesTheOption(t *testing.T) {
	for name, opts := range codecs() {
		file := written(t, numbered, []any{object{"n": 1, "s": strings.Repeat("x", 3000)}}, opts...)
		_, err := numbers(t, sourceOf(file), record.Limits{RecordBytes: 1000}, 0)
		if !isInputFailure(err) || !strings.Contains(err.Error(), "--max-record-size") {
			t.Errorf("%s: got %v, want a failure that names --max-record-size", name, err)
		}
	}
}

// failing is a file whose read with a number fails.
type failing struct {
	io.ReaderAt
	left int
}

func (f *failing) ReadAt(p []byte, off int64) (int, error) {
	f.left--
	if f.left == -1 {
		return 0, errors.New("the connection was reset")
	}
	return f.ReaderAt.ReadAt(p, off)
}

func TestAFailedReadIsNoDamage(t *testing.T) {
	rows, _ := numberedRows(10_000)
	src := sourceOf(written(t, numbered, rows, ocf.WithBlockCount(3000), ocf.WithCodec(ocf.DeflateCodec(1))))
	whole := src.ReaderAt
	for n := 0; ; n++ {
		file := &failing{whole, n}
		src.ReaderAt = file
		_, err := numbers(t, src, record.Limits{ReadBytes: 10_000}, 40_000)
		if file.left >= 0 {
			return
		}
		if f := new(model.Failure); !errors.As(err, &f) || f.Reason != model.ReasonIO {
			t.Fatalf("read %d fails: got %v, want a failure that another attempt may help against", n, err)
		}
	}
}

// FuzzReader requires valid vectors or a failure that names the file. If the library reads the file too, both must find
// the same number of records.
func FuzzReader(f *testing.F) {
	for _, c := range typeCases {
		for _, opts := range codecs() {
			f.Add(fileOfCase(f, c.typ, c.values, opts...), uint8(40))
		}
	}
	for _, file := range badFiles() {
		f.Add(file, uint8(0))
	}
	const mostRows = 10_000
	f.Fuzz(func(t *testing.T, file string, size uint8) {
		rows := 0
		limits := record.Limits{RecordBytes: 4 << 10, Columns: 200, BatchRows: 100}
		err := eachBatch(t, sourceOf(file), limits, int64(size), func(f *File, leaves []*vector.Vector) bool {
			if _, err := f.Survey(); err != nil && !isInputFailure(err) {
				t.Fatalf("the survey has the error %v, want a failure of the input that names the file", err)
			}
			rows += leaves[0].Rows
			return rows < mostRows
		})
		if err != nil && !isInputFailure(err) {
			t.Fatalf("got %v, want a failure of the input that names the file", err)
		}
		if err != nil || rows >= mostRows {
			return
		}
		if want, ok := countByLibrary(file); ok && rows != want {
			t.Fatalf("got %d rows, want the %d of the library", rows, want)
		}
	})
}

func countByLibrary(file string) (rows int, ok bool) {
	r, err := ocf.NewReader(strings.NewReader(file))
	if err != nil {
		return 0, false
	}
	for ; ; rows++ {
		var v any
		if err := r.Decode(&v); err != nil {
			return rows, r.Close() == nil && errors.Is(err, io.EOF)
		}
	}
}
