package compare

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"
	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/file"
	"github.com/apache/arrow-go/v18/parquet/pqarrow"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/verify"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// row is a row of the test data. Kind, Day and Price can be in the name of a file's directory instead of in the file.
type row struct {
	ID    int64
	Kind  string // "\x00" is null
	Day   int32  // DATE
	Price int64  // DECIMAL(9,2)
	Tags  []string
}

const null = "\x00"

// writeRows writes a file with some of the columns, in small row groups.
func writeRows(t *testing.T, path string, columns string, rows []row) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		t.Fatal(err)
	}
	out, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	ty := arrowparquet.Types
	opt := arrowparquet.Repetitions.Optional
	leaf := func(name string, l schema.LogicalType, p arrowparquet.Type) schema.Node {
		return schema.Must(schema.NewPrimitiveNodeLogical(name, opt, l, p, 0, -1))
	}
	nodes := map[string]schema.Node{
		"id":    leaf("id", nil, ty.Int64),
		"kind":  leaf("kind", schema.StringLogicalType{}, ty.ByteArray),
		"day":   leaf("day", schema.DateLogicalType{}, ty.Int32),
		"price": leaf("price", schema.NewDecimalLogicalType(9, 2), ty.Int64),
		"wide":  schema.Must(schema.NewPrimitiveNodeLogical("price", opt, nil, ty.Double, 0, -1)),
		"tags": schema.MustGroup(schema.NewGroupNodeLogical("tags", opt, schema.FieldList{
			schema.MustGroup(schema.NewGroupNode("list", arrowparquet.Repetitions.Repeated, schema.FieldList{
				leaf("element", schema.StringLogicalType{}, ty.ByteArray)}, -1))}, schema.NewListLogicalType(), -1)),
	}
	names := strings.Split(columns, ",")
	var fields schema.FieldList
	for _, n := range names {
		fields = append(fields, nodes[n])
	}
	root := schema.MustGroup(schema.NewGroupNode("schema", arrowparquet.Repetitions.Required, fields, -1))
	w := file.NewParquetWriter(out, root)
	for part := range slices.Chunk(rows, 7) {
		rg, err := w.AppendRowGroupChecked()
		if err != nil {
			t.Fatal(err)
		}
		for _, n := range names {
			cw, err := rg.NextColumn()
			if err == nil {
				err = writeColumn(cw, n, part)
			}
			if err == nil {
				err = cw.Close()
			}
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
}

func writeColumn(cw file.ColumnChunkWriter, name string, rows []row) (err error) {
	var def, rep []int16
	var ints []int64
	var texts []arrowparquet.ByteArray
	for _, r := range rows {
		switch name {
		case "id":
			ints, def = append(ints, r.ID), append(def, 1)
		case "price", "wide", "day":
			ints, def = append(ints, r.Price), append(def, 1)
		case "kind":
			if r.Kind == null {
				def = append(def, 0)
				continue
			}
			texts, def = append(texts, arrowparquet.ByteArray(r.Kind)), append(def, 1)
		case "tags":
			if len(r.Tags) == 0 {
				def, rep = append(def, 1), append(rep, 0)
			}
			for i, tag := range r.Tags {
				texts = append(texts, arrowparquet.ByteArray(tag))
				def = append(def, 3)
				rep = append(rep, int16(min(i, 1)))
			}
		}
	}
	switch w := cw.(type) {
	case *file.Int64ColumnChunkWriter:
		_, err = w.WriteBatch(ints, def, rep)
	case *file.Float64ColumnChunkWriter:
		_, err = w.WriteBatch(make([]float64, len(rows)), def, rep)
	case *file.Int32ColumnChunkWriter:
		days := make([]int32, len(rows))
		for i, r := range rows {
			days[i] = r.Day
		}
		_, err = w.WriteBatch(days, def, rep)
	case *file.ByteArrayColumnChunkWriter:
		_, err = w.WriteBatch(texts, def, rep)
	}
	return err
}

func makeRows(n int) []row {
	kinds := []string{"open", "close", "a=b/c", "", null, "é"}
	rows := make([]row, n)
	for i := range rows {
		rows[i] = row{ID: int64(i), Kind: kinds[i%len(kinds)], Day: int32(18867 + i%2), Price: int64(i%3)*125 - 50}
		for j := range i % 4 {
			rows[i].Tags = append(rows[i].Tags, fmt.Sprint("t", j))
		}
	}
	return rows
}

const allColumns = "id,kind,day,price,tags"

// writeHive writes rows into directories of day, price and kind. The files do not contain these columns.
func writeHive(t *testing.T, dir string, rows []row) {
	t.Helper()
	names := map[string]string{"open": "open", "close": "close", "a=b/c": "a%3Db%2Fc", "": "",
		null: "__HIVE_DEFAULT_PARTITION__", "é": "é"}
	parts := map[string][]row{}
	for _, r := range rows {
		day := map[int32]string{18867: "2021-08-28", 18868: "2021-08-29"}[r.Day]
		price := map[int64]string{-50: "-0.50", 75: "0.75", 200: "2.00"}[r.Price]
		d := fmt.Sprintf("day=%s/price=%s/kind=%s", day, price, names[r.Kind])
		parts[d] = append([]row{r}, parts[d]...) // in another order than in the input
	}
	for d, part := range parts {
		writeRows(t, filepath.Join(dir, d, "part-0.parquet"), "id,tags", part)
	}
	if err := os.WriteFile(filepath.Join(dir, "_SUCCESS"), nil, 0o666); err != nil {
		t.Fatal(err)
	}
}

func job(a, b string) model.JobSpec { return model.JobSpec{Input: []string{a}, Out: b} }

func both(t *testing.T, a, b string) (*verify.Result, error) {
	t.Helper()
	last := int64(0)
	calls := 0
	r, err := Run(t.Context(), vfs.OS, job(a, b), verify.Options{Threads: 3, Progress: func(done, total int64) {
		if done < last || done > total {
			t.Errorf("progress went from %d to %d of %d", last, done, total)
		}
		last = done
		calls++
	}})
	if err == nil && (calls == 0 || last != r.A.Hash.Rows+r.B.Hash.Rows) {
		t.Errorf("progress ended at %d after %d calls", last, calls)
	}
	return r, err
}

func TestEqualDatasetsInAnyLayout(t *testing.T) {
	dir := t.TempDir()
	rows := makeRows(100)
	a := filepath.Join(dir, "a")
	b := filepath.Join(dir, "b")
	c := filepath.Join(dir, "c.parquet")
	writeRows(t, filepath.Join(a, "x.parquet"), allColumns, rows[:33])
	writeRows(t, filepath.Join(a, "sub", "y.parquet"), allColumns, rows[33:])
	writeHive(t, b, rows)
	back := slices.Clone(rows)
	slices.Reverse(back)
	writeRows(t, c, "tags,price,id,day,kind", back)
	for _, pair := range [][2]string{{a, a}, {a, b}, {b, a}, {b, b}, {a, c}, {c, b}} {
		r, err := both(t, pair[0], pair[1])
		if err != nil {
			t.Fatal(err)
		}
		// Without a directory column on either side, "" and null are different values.
		if !r.Equal || r.A.Hash.Rows != 100 || len(r.Columns) != 5 || !strings.HasPrefix(r.Summary(), "equal: 100 rows") {
			t.Errorf("%s and %s: %s, want 100 equal rows in 5 columns", pair[0], pair[1], r.Summary())
		}
	}
}

// TestJoinedFilesEqualTheirInput compares files whose columns differ with the output of --merge-schema.
func TestJoinedFilesEqualTheirInput(t *testing.T) {
	dir := t.TempDir()
	rows := makeRows(20)
	for i := range rows[:10] {
		rows[i].Kind = null
	}
	a, b := filepath.Join(dir, "a"), filepath.Join(dir, "b")
	writeRows(t, filepath.Join(a, "old.parquet"), "id,day,price,tags", rows[:10])
	writeRows(t, filepath.Join(a, "new.parquet"), allColumns, rows[10:])
	writeRows(t, filepath.Join(b, "x.parquet"), allColumns, rows)
	if r, err := both(t, a, b); err != nil || !r.Equal {
		t.Errorf("%v, %v; want equal datasets", r, err)
	}
	some := filepath.Join(dir, "some")
	writeRows(t, filepath.Join(some, "x.parquet"), "id,price", rows)
	if r, err := both(t, b, some); err != nil || r.Equal || !strings.Contains(r.Summary(), "--select") {
		t.Errorf("%v, %v; want a difference, and a summary that names --select", r, err)
	}
	spec := job(b, some)
	spec.Select = []string{"id", "PRICE"}
	r, err := Run(t.Context(), vfs.OS, spec, verify.Options{})
	if err != nil || !r.Equal || len(r.Columns) != 2 {
		t.Errorf("%v, %v; want equality in 2 columns", r, err)
	}
	spec.Select = []string{"prize"}
	if _, err := Run(t.Context(), vfs.OS, spec, verify.Options{}); err == nil {
		t.Error("a column that does not exist is selected")
	}
}

// TestAFileOutsideOfTheDirectoriesHasNull compares files in different directories with the output of --merge-schema.
func TestAFileOutsideOfTheDirectoriesHasNull(t *testing.T) {
	dir := t.TempDir()
	rows := []row{{ID: 1, Kind: "open"}, {ID: 2, Kind: null}}
	writeRows(t, filepath.Join(dir, "a", "kind=open", "x.parquet"), "id", rows[:1])
	writeRows(t, filepath.Join(dir, "a", "x.parquet"), "id", rows[1:])
	writeRows(t, filepath.Join(dir, "b.parquet"), "id,kind", rows)
	if r, err := both(t, filepath.Join(dir, "a"), filepath.Join(dir, "b.parquet")); err != nil || !r.Equal {
		t.Errorf("%v, %v; want equal datasets", r, err)
	}
}

// TestDirectoriesCountAsInAJob compares a file whose column differs from the name of its directory.
func TestDirectoriesCountAsInAJob(t *testing.T) {
	dir := t.TempDir()
	rows := makeRows(10)
	for i := range rows {
		rows[i].Kind = "x"
	}
	writeRows(t, filepath.Join(dir, "in", "kind=y", "x.parquet"), "id,kind", rows)
	for _, kind := range []string{"x", "y"} {
		for i := range rows {
			rows[i].Kind = kind
		}
		writeRows(t, filepath.Join(dir, kind+".parquet"), "id,kind", rows)
	}
	for _, c := range []struct {
		with   string
		prefer model.Prefer
	}{{"y", ""}, {"x", model.PreferFile}} {
		spec := job(filepath.Join(dir, "in"), filepath.Join(dir, c.with+".parquet"))
		spec.Prefer = c.prefer
		r, err := Run(t.Context(), vfs.OS, spec, verify.Options{})
		if err != nil || !r.Equal {
			t.Errorf("%s: %v, %v; want equal datasets", c.with, r, err)
		}
	}
}

func TestDifferencesAreNamed(t *testing.T) {
	dir := t.TempDir()
	rows := makeRows(60)
	a := filepath.Join(dir, "a")
	writeRows(t, filepath.Join(a, "x.parquet"), allColumns, rows)
	edit := func(do func(r []row) []row) []row { return do(slices.Clone(rows)) }
	tests := []struct {
		name, columns string
		rows          []row
		want          string
		swapped       bool
	}{
		{"value", allColumns, edit(func(r []row) []row { r[7].ID = 1000; return r }), "values differ in id", false},
		{"null", allColumns, edit(func(r []row) []row { r[4].Kind = ""; return r }), "values differ in kind", false},
		{"nested", allColumns, edit(func(r []row) []row { r[3].Tags = nil; return r }), "values differ in tags.list.element",
			false},
		{"row lost", allColumns, rows[1:], "60 rows in", false},
		{"row twice", allColumns, append(slices.Clone(rows), rows[0]), "but 61 in", false},
		{"swapped", allColumns, edit(func(r []row) []row { r[0].Price, r[1].Price = r[1].Price, r[0].Price; return r }),
			"swapped between rows", true},
		{"column lost", "id,kind,day,price", rows, "only in " + a + ": tags", false},
	}
	for _, tt := range tests {
		b := filepath.Join(dir, strings.ReplaceAll(tt.name, " ", "-"))
		writeRows(t, filepath.Join(b, "x.parquet"), tt.columns, tt.rows)
		r, err := both(t, a, b)
		if err != nil {
			t.Fatal(err)
		}
		if r.Equal || r.Swapped != tt.swapped || !strings.Contains(r.Summary(), tt.want) {
			t.Errorf("%s: swapped %t, %s", tt.name, r.Swapped, r.Summary())
		}
	}
	// The same swap must be found if one column is in directory names.
	b := filepath.Join(dir, "hive")
	writeHive(t, b, edit(func(r []row) []row { r[0].Price, r[1].Price = r[1].Price, r[0].Price; return r }))
	if r, err := both(t, a, b); err != nil || !r.Swapped {
		t.Errorf("hive: %v, %v", r, err)
	}
}

func TestIncomparableDatasetsAreRefused(t *testing.T) {
	dir := t.TempDir()
	rows := makeRows(10)
	path := func(parts ...string) string { return filepath.Join(append([]string{dir}, parts...)...) }
	writeRows(t, path("a", "x.parquet"), allColumns, rows)
	writeRows(t, path("wide", "x.parquet"), "id,wide", rows)
	writeRows(t, path("mixed", "x.parquet"), allColumns, rows)
	writeRows(t, path("mixed", "y.parquet"), "id,wide", rows)
	writeRows(t, path("text", "day=yesterday", "x.parquet"), "id", rows)
	writeRows(t, path("list", "tags=x", "x.parquet"), "id", rows)
	writeRows(t, path("other", "x.parquet"), "wide", rows)
	writeRows(t, path("kinds", "x.parquet"), "kind", rows)
	writeRows(t, path("cut", "x.parquet"), allColumns, rows)
	b, err := os.ReadFile(path("cut", "x.parquet"))
	if err == nil {
		err = os.WriteFile(path("cut", "x.parquet"), b[:len(b)/2], 0o666)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct{ a, b, want string }{
		{"a", "wide", `column "price" cannot be compared: DECIMAL(9,2)`},
		{"a", "mixed", "different schemas"},
		{"a", "text", `"yesterday" is not a value`},
		{"a", "list", "nested"},
		{"kinds", "other", "no column in common"},
		{"a", "cut", "cut/x.parquet"},
		{"a", "missing", "does not exist"},
	} {
		for _, pair := range [][2]string{{tt.a, tt.b}, {tt.b, tt.a}} {
			_, err := Run(t.Context(), vfs.OS, job(path(pair[0]), path(pair[1])), verify.Options{})
			var f *model.Failure
			if !errors.As(err, &f) || (!strings.Contains(err.Error(), tt.want) && pair[0] == tt.a) {
				t.Errorf("%s and %s: %v, want %q", pair[0], pair[1], err, tt.want)
			}
		}
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := Run(ctx, vfs.OS, job(path("a"), path("a")), verify.Options{}); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled: %v", err)
	}
}

// TestFaultsSurface lets each operation fail in turn. With one thread their order is fixed.
func TestFaultsSurface(t *testing.T) {
	dir := t.TempDir()
	rows := makeRows(20)
	writeRows(t, filepath.Join(dir, "a", "x.parquet"), allColumns, rows)
	writeHive(t, filepath.Join(dir, "b"), rows[:4])
	for i := int64(0); ; i++ {
		fsys := &vfs.FaultFS{FS: vfs.OS, FailAt: i}
		_, err := Run(t.Context(), fsys, job(filepath.Join(dir, "a"), filepath.Join(dir, "b")), verify.Options{Threads: 1})
		if !fsys.Fired() {
			if err != nil {
				t.Fatal(err)
			}
			return
		}
		if !errors.Is(err, vfs.ErrInjected) {
			t.Fatalf("operation %d: %v", i, err)
		}
	}
}

// TestEqualNumbersOfAnotherMeaning compares files that differ only in their metadata.
func TestEqualNumbersOfAnotherMeaning(t *testing.T) {
	hour := int64(3600)
	ints := func(typ arrow.DataType, v int64) string { return writeStored(t, typ, v) }
	for _, c := range []struct {
		name            string
		a, b            string
		equal           bool
		meanings, types int
	}{
		{"equal", ints(arrow.FixedWidthTypes.Duration_s, hour), ints(arrow.FixedWidthTypes.Duration_s, hour), true, 0, 0},
		{"equal numbers of other units", ints(arrow.FixedWidthTypes.Duration_s, hour),
			ints(arrow.FixedWidthTypes.Duration_ms, hour), false, 0, 1},
		{"equal durations of other units", ints(arrow.FixedWidthTypes.Duration_s, hour),
			ints(arrow.FixedWidthTypes.Duration_ms, hour*1000), true, 0, 1},
		{"a duration and a number", ints(arrow.FixedWidthTypes.Duration_s, hour), ints(arrow.PrimitiveTypes.Int64, hour),
			false, 1, 0},
		{"equal integers of other widths", writeInt32(t, int32(hour)), ints(arrow.PrimitiveTypes.Int64, hour), true, 0, 1},
		{"equal instants of other units", ints(arrow.FixedWidthTypes.Timestamp_ms, hour),
			ints(arrow.FixedWidthTypes.Timestamp_us, hour*1000), true, 0, 1},
		{"equal numbers that are other instants", ints(arrow.FixedWidthTypes.Timestamp_ms, hour),
			ints(arrow.FixedWidthTypes.Timestamp_us, hour), false, 0, 1},
		{"other zones", ints(arrow.FixedWidthTypes.Timestamp_us, hour),
			ints(&arrow.TimestampType{Unit: arrow.Microsecond, TimeZone: "Asia/Tokyo"}, hour), true, 0, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, err := Run(t.Context(), vfs.OS, job(c.a, c.b), verify.Options{})
			if err != nil {
				t.Fatal(err)
			}
			if r.Equal != c.equal || len(r.Meanings) != c.meanings || len(r.Types) != c.types {
				t.Errorf("%s; types %v", r.Summary(), r.Types)
			}
		})
	}
}

func writeInt32(t *testing.T, v int32) string {
	t.Helper()
	sc := arrow.NewSchema([]arrow.Field{{Name: "v", Type: arrow.PrimitiveTypes.Int32, Nullable: true}}, nil)
	b := array.NewRecordBuilder(memory.DefaultAllocator, sc)
	defer b.Release()
	b.Field(0).(*array.Int32Builder).Append(v)
	rec := b.NewRecordBatch()
	defer rec.Release()
	path := filepath.Join(t.TempDir(), "a.parquet")
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	w, err := pqarrow.NewFileWriter(sc, f, arrowparquet.NewWriterProperties(), pqarrow.DefaultWriterProps())
	if err == nil {
		err = errors.Join(w.Write(rec), w.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// writeStored writes a file with one value, and the Arrow schema in its metadata as pyarrow does.
func writeStored(t *testing.T, typ arrow.DataType, v int64) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "a.parquet")
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	stored := typ
	if typ.ID() == arrow.DURATION { // Parquet has no type for it
		stored = arrow.PrimitiveTypes.Int64
	}
	sc := arrow.NewSchema([]arrow.Field{{Name: "v", Type: stored}}, nil)
	w, err := pqarrow.NewFileWriter(sc, f, nil, pqarrow.DefaultWriterProps())
	if err != nil {
		t.Fatal(err)
	}
	var message bytes.Buffer
	own := ipc.NewWriter(&message, ipc.WithSchema(arrow.NewSchema([]arrow.Field{{Name: "v", Type: typ}}, nil)))
	if err := errors.Join(own.Close(),
		w.AppendKeyValueMetadata("ARROW:schema", base64.StdEncoding.EncodeToString(message.Bytes()))); err != nil {
		t.Fatal(err)
	}
	b := array.NewInt64Builder(memory.DefaultAllocator)
	b.Append(v)
	data := b.NewInt64Array().Data()
	column := array.MakeFromData(array.NewData(stored, data.Len(), data.Buffers(), nil, 0, 0))
	if err := errors.Join(w.Write(array.NewRecordBatch(sc, []arrow.Array{column}, 1)), w.Close()); err != nil {
		t.Fatal(err)
	}
	return path
}
