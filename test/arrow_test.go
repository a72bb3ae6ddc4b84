//sluice:part e2e

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/sluice-engine/sluice/internal/pythontest"
)

func writeArrowBatch(t *testing.T, path string, rec arrow.RecordBatch) {
	t.Helper()
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	w, err := ipc.NewFileWriter(f, ipc.WithSchema(rec.Schema()), ipc.WithZstd())
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Write(rec); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
}

// readArrow returns the schema of the Arrow files below a directory, which must be the same for all of them, and their
// rows as JSON, sorted.
func readArrow(t *testing.T, dir string) (sc *arrow.Schema, rows []string) {
	t.Helper()
	files, _ := filepath.Glob(filepath.Join(dir, "*.arrow"))
	more, _ := filepath.Glob(filepath.Join(dir, "*", "*.arrow"))
	for _, path := range append(files, more...) {
		f, err := os.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		r, err := ipc.NewFileReader(f)
		if err != nil {
			t.Fatal(err)
		}
		if sc != nil && !sc.Equal(r.Schema()) {
			t.Errorf("%s has another schema: %s, not %s", path, r.Schema(), sc)
		}
		sc = r.Schema()
		for i := range r.NumRecords() {
			rec, err := r.RecordBatch(i)
			if err != nil {
				t.Fatal(err)
			}
			for row := range int(rec.NumRows()) {
				var values []string
				for _, c := range rec.Columns() {
					values = append(values, c.ValueStr(row))
				}
				rows = append(rows, strings.Join(values, "|"))
			}
		}
	}
	slices.Sort(rows)
	return sc, rows
}

// TestArrowFilesKeepTheirColumns repartitions types that Parquet lacks, and two columns with the same name, with every
// partitioner.
func TestArrowFilesKeepTheirColumns(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	note := arrow.NewMetadata([]string{"ARROW:extension:name", "ARROW:extension:metadata"}, []string{"example.tag", "7"})
	number := arrow.Field{Name: "i", Type: arrow.PrimitiveTypes.Int32, Nullable: true}
	text := arrow.Field{Name: "s", Type: arrow.BinaryTypes.String, Nullable: true}
	sc := arrow.NewSchema([]arrow.Field{
		{Name: "id", Type: arrow.PrimitiveTypes.Int64},
		{Name: "wait", Type: arrow.FixedWidthTypes.Duration_us, Nullable: true},
		{Name: "at", Type: &arrow.TimestampType{Unit: arrow.Second, TimeZone: "Europe/Berlin"}, Nullable: true,
			Metadata: note},
		{Name: "xy", Type: arrow.FixedSizeListOf(2, arrow.PrimitiveTypes.Float32), Nullable: true},
		{Name: "any", Type: arrow.DenseUnionOf([]arrow.Field{number, text}, []arrow.UnionTypeCode{0, 1})},
		{Name: "x", Type: &arrow.Decimal32Type{Precision: 5, Scale: 2}, Nullable: true},
		{Name: "x", Type: arrow.BinaryTypes.LargeString, Nullable: true},
	}, nil)
	var columns []arrow.Array
	for i, values := range []string{`[1, 2, 3]`, `["90s", null, "-1s"]`,
		`["2024-05-01 10:00:00Z", null, "1960-01-01 00:00:00Z"]`, `[[1, 2], null, [3, null]]`,
		`[[0, 5], [1, "five"], [1, null]]`, `["1.50", null, "-0.01"]`, `["a", "b", null]`} {
		a, _, err := array.FromJSON(memory.DefaultAllocator, sc.Field(i).Type, strings.NewReader(values))
		if err != nil {
			t.Fatal(err)
		}
		columns = append(columns, a)
	}
	in := filepath.Join(dir, "in.arrow")
	writeArrowBatch(t, in, array.NewRecordBatch(sc, columns, 3))
	var want []string
	for row := range 3 {
		var values []string
		for _, c := range columns {
			values = append(values, c.ValueStr(row))
		}
		want = append(want, strings.Join(values, "|"))
	}
	for _, way := range [][]string{{"--no-shuffle"}, {"--by", "id", "-n", "2", "--execution", "staged"},
		{"--range-by", "wait", "-n", "2", "--sort-within", "at"}} {
		out := filepath.Join(dir, way[0])
		mustSluice(t, append([]string{"repartition", in, "--format", "arrow", "--out", out, "--verify", "content"},
			way...)...)
		if got, rows := readArrow(t, out); !got.Equal(sc) || !slices.Equal(rows, want) {
			t.Errorf("%s: got %s\n%q, want %s\n%q", way, got, rows, sc, want)
		}
	}
	r := sluice(t, "repartition", in, "--no-shuffle", "--out", filepath.Join(dir, "refused"))
	r.mustExit(t, 2)
	if !strings.Contains(r.stderr, `column "any" is dense_union`) {
		t.Errorf("got %s, want a message that names the column any and its type", r)
	}
	out := filepath.Join(dir, "parquet")
	mustSluice(t, "repartition", in, "--no-shuffle", "--out", out, "--select", "id,wait,x,x_1")
	compareRows(t, "Parquet", duckRows(t, "SELECT id, wait, x, x_1 FROM read_parquet('"+out+"/*.parquet') ORDER BY id"),
		[]string{"1|90000000|1.50|a", "2|-|-|b", "3|-1000000|-0.01|-"})
	back := filepath.Join(dir, "back")
	mustSluice(t, "repartition", out, "--no-shuffle", "--format", "arrow", "--out", back)
	if got, _ := readArrow(t, back); !arrow.TypeEqual(got.Field(1).Type, sc.Field(1).Type) ||
		!arrow.TypeEqual(got.Field(2).Type, sc.Field(5).Type) {
		t.Errorf("from Parquet: %s", got)
	}
}

// TestPyarrowFindsEveryArrowType writes every type with pyarrow, and compares the output of Sluice with it.
//
//sluice:part python
func TestPyarrowFindsEveryArrowType(t *testing.T) {
	t.Parallel()
	python := pythontest.Program(t, "pyarrow")
	cmd := exec.CommandContext(t.Context(), python, "testdata/arrow_types.py", program, t.TempDir())
	cmd.Env = environment(t)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
