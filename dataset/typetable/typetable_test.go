package typetable

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/file"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/parquettest"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/verify"
	pq "github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/compare"
	"github.com/sluice-engine/sluice/plan"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/shuffle/input/files"
	"github.com/sluice-engine/sluice/shuffle/order"
	"github.com/sluice-engine/sluice/shuffle/partition"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/shuffle/write"
	"github.com/sluice-engine/sluice/storage/vfs"
)

var rewrite = flag.Bool("rewrite", false, "write docs/reference/types.md anew")

const page = "../../docs/reference/types.md"

// format is a column of the first table. cell converts a type with this format, from a Parquet file with a column "c"
// of that type, and returns a short description of the result. If the result is wrong, it fails the test.
type format struct {
	name string
	cell func(t *testing.T, s sample, in string) string
}

var formats = []format{
	{"Parquet", throughParquet},
	{"CSV", through("csv")}, {"NDJSON", through("ndjson")}, {"Arrow IPC", through("arrow")},
}

// uses are the columns of the second table: the operations that can use a column.
var uses = []struct {
	flag string
	ask  func(sc *schema.Schema) error
}{
	{"--partition-by", func(sc *schema.Schema) error {
		_, err := partition.New(model.Partitioning{Kind: model.PartitionValue, Buckets: 1, PartitionBy: []string{"c"}}, sc)
		return err
	}},
	{"--by", func(sc *schema.Schema) error {
		_, err := partition.New(model.Partitioning{Kind: model.PartitionHash, N: 1, By: []string{"c"}}, sc)
		return err
	}},
	{"--sort-within", func(sc *schema.Schema) error {
		_, err := order.NewKeyer(sc, []string{"c"})
		return err
	}},
	{"--where", func(sc *schema.Schema) error {
		e, err := filter.Parse("c is null")
		if err == nil {
			_, err = e.Bind(sc)
		}
		return err
	}},
}

func TestTypes(t *testing.T) {
	testpart.Only(t, "slow", "platforms")
	head := "# Parquet types\n\nWhich types each format and each option supports. `go test ./dataset/typetable -rewrite` writes this page; the test\n" +
		"`TestTypes/FORMAT/TYPE` or `TestTypes/FLAG/TYPE` checks each cell.\n\n" +
		"## Formats\n\n*unchanged*: every value has the same type in the output. *every value*: all values are restored if the file is read\n" +
		"with the types of the input; [arrow-types.md](arrow-types.md) shows how they are written. *refused*: with the\n" +
		"name of the column, before anything is read.\n\n"
	all := samples()
	rows := make([][]string, len(all))
	titles := []string{"type"}
	for i, s := range all {
		rows[i] = []string{s.name}
	}
	for _, f := range formats {
		titles = append(titles, f.name)
		t.Run(f.name, func(t *testing.T) {
			for i, s := range all {
				t.Run(s.name, func(t *testing.T) { rows[i] = append(rows[i], f.cell(t, s, writeSample(t, s))) })
			}
		})
	}
	text := head + table(titles, rows) + "\n## Options\n\n"
	titles = []string{"type"}
	for i, s := range all {
		rows[i] = []string{s.name}
	}
	for _, u := range uses {
		titles = append(titles, "`"+u.flag+"`")
		t.Run(u.flag, func(t *testing.T) {
			for i, s := range all {
				t.Run(s.name, func(t *testing.T) { rows[i] = append(rows[i], usable(t, u.ask(schemaOf(s)))) })
			}
		})
	}
	text += table(titles, rows) + tablesSection(t, all)
	got, err := os.ReadFile(page)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}
	switch {
	case t.Failed() || string(got) == text:
	case !*rewrite:
		t.Errorf("%s differs from the results of the tests: run go test ./dataset/typetable -rewrite", page)
	default:
		if err := os.WriteFile(page, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func usable(t *testing.T, err error) string {
	var f *model.Failure
	switch {
	case err == nil:
		return "yes"
	case !errors.As(err, &f) || f.Reason != model.ReasonUser:
		t.Errorf("refused, but not with an error for the user: %v", err)
	}
	return "no"
}

// table prints one row for all types that have the same results.
func table(titles []string, rows [][]string) string {
	var results []string
	types := map[string][]string{}
	for _, r := range rows {
		result := strings.Join(r[1:], " | ")
		if types[result] == nil {
			results = append(results, result)
		}
		types[result] = append(types[result], r[0])
	}
	s := "| " + strings.Join(titles, " | ") + " |\n|" + strings.Repeat("---|", len(titles)) + "\n"
	for _, result := range results {
		s += "| " + strings.Join(types[result], "; ") + " | " + result + " |\n"
	}
	return s
}

func schemaOf(s sample) *schema.Schema {
	id := schema.NewInt32Node("id", parquet.Repetitions.Required, -1)
	return schema.NewSchema(schema.MustGroup(schema.NewGroupNode("schema", parquet.Repetitions.Required,
		schema.FieldList{id, s.node}, -1)))
}

// writeSample creates a Parquet file with a type.
func writeSample(t *testing.T, s sample) string {
	t.Helper()
	sc := schemaOf(s)
	leaves := []*vector.Vector{parquettest.Vector(t, sc.Column(0), i32(0, 1, 2, 3, 4, 5)[:len(s.values)+1]...)}
	for _, c := range pq.Leaves(sc)[1:] {
		leaves = append(leaves, s.column(c))
	}
	return writeLeaves(t, sc, leaves)
}

// writeLeaves creates a Parquet file with a vector for each leaf.
func writeLeaves(t *testing.T, sc *schema.Schema, leaves []*vector.Vector) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "in.parquet")
	out, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	w := file.NewParquetWriter(out, sc.Root())
	rg, err := w.AppendRowGroupChecked()
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range leaves {
		cw, err := rg.NextColumn()
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(writeLeaf(cw, v), cw.Close()); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(rg.Close(), w.Close()); err != nil {
		t.Fatal(err)
	}
	return name
}

// writeLeaf writes a vector with arrow-go.
func writeLeaf(w file.ColumnChunkWriter, v *vector.Vector) error {
	var def, rep []int16
	for i := range v.NumLevels() {
		if len(v.Def) > 0 {
			def = append(def, int16(v.Def[i]))
		}
		if len(v.Rep) > 0 {
			rep = append(rep, int16(v.Rep[i]))
		}
	}
	var present [][]byte
	for i := range v.NumLevels() {
		if v.Present(i) {
			present = append(present, v.Values.At(i))
		}
	}
	var err error
	switch w := w.(type) {
	case *file.BooleanColumnChunkWriter:
		_, err = w.WriteBatch(each(present, func(b []byte) bool { return b[0] != 0 }), def, rep)
	case *file.Int32ColumnChunkWriter:
		_, err = w.WriteBatch(each(present, func(b []byte) int32 { return int32(binary.LittleEndian.Uint32(b)) }), def, rep)
	case *file.Int64ColumnChunkWriter:
		_, err = w.WriteBatch(each(present, func(b []byte) int64 { return int64(binary.LittleEndian.Uint64(b)) }), def, rep)
	case *file.Int96ColumnChunkWriter:
		_, err = w.WriteBatch(each(present, func(b []byte) parquet.Int96 { return parquet.Int96(b) }), def, rep)
	case *file.Float32ColumnChunkWriter:
		_, err = w.WriteBatch(each(present,
			func(b []byte) float32 { return math.Float32frombits(binary.LittleEndian.Uint32(b)) }), def, rep)
	case *file.Float64ColumnChunkWriter:
		_, err = w.WriteBatch(each(present,
			func(b []byte) float64 { return math.Float64frombits(binary.LittleEndian.Uint64(b)) }), def, rep)
	case *file.ByteArrayColumnChunkWriter:
		_, err = w.WriteBatch(each(present, func(b []byte) parquet.ByteArray { return b }), def, rep)
	case *file.FixedLenByteArrayColumnChunkWriter:
		_, err = w.WriteBatch(each(present, func(b []byte) parquet.FixedLenByteArray { return b }), def, rep)
	default:
		err = fmt.Errorf("no values for %T", w)
	}
	return err
}

func each[T any](values [][]byte, as func(b []byte) T) []T {
	out := make([]T, len(values))
	for i, b := range values {
		out[i] = as(b)
	}
	return out
}

// output runs a job over the file and returns the path of its output. An error means that the job is refused.
func output(t *testing.T, in string, f model.Format) (string, error) {
	t.Helper()
	spec := model.JobSpec{Input: []string{in}, Out: filepath.Join(t.TempDir(), "out"), N: 1, Format: f}
	spec.Normalize()
	s, err := plan.Look(t.Context(), spec, survey.Request{FS: vfs.OS})
	if err != nil {
		return "", err
	}
	j, err := s.Tasks("types", "uuid", 1, model.ExecutionFused)
	if err != nil {
		return "", err
	}
	j.Conf.StagingDir = t.TempDir()
	source, err := files.New(files.Config{FS: vfs.OS, Conf: &j.Conf, Split: j.Splits[0]})
	if err != nil {
		t.Fatal(err)
	}
	out, err := write.Fuse(t.Context(), write.Config{
		Conf: j.Conf, Source: source, Rows: j.Splits[0].Rows,
		Resources: resources.Resources{FS: vfs.OS, Dir: filepath.Join(t.TempDir(), "scratch")},
	})
	if err != nil {
		t.Fatal(err)
	}
	manifest, err := os.ReadFile(out.Manifest.Path)
	if err != nil {
		t.Fatal(err)
	}
	var staged model.StagedFile
	if err := json.Unmarshal(manifest, &staged); err != nil {
		t.Fatal(err)
	}
	return staged.Staged, nil
}

// through converts the file to another format. If it is read with the types of the input, all values must be equal.
func through(f model.Format) func(t *testing.T, _ sample, in string) string {
	return func(t *testing.T, _ sample, in string) string {
		staged, err := output(t, in, f)
		if err != nil {
			usable(t, err) // fails the test if it is not an error for the user
			return "refused"
		}
		sc, _ := parquettest.Read(t, in)
		leaf := sc.Column(sc.NumColumns() - 1)
		isNested := leaf.MaxRepetitionLevel() > 0 || len(leaf.ColumnPath()) > 1
		if f == model.FormatCSV && isNested {
			return "as JSON"
		}
		file := filepath.Join(t.TempDir(), "out."+string(f))
		if err := os.Rename(staged, file); err != nil {
			t.Fatal(err)
		}
		r, err := compare.Run(t.Context(), vfs.OS,
			model.JobSpec{Input: []string{in}, Out: file}, verify.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if !r.Equal {
			t.Errorf("values differ: %+v", r)
		}
		return "every value"
	}
}

// throughParquet runs a job over the file. The output must have the same type and values as the input.
func throughParquet(t *testing.T, _ sample, in string) string {
	staged, err := output(t, in, model.FormatParquet)
	if err != nil {
		t.Fatal(err)
	}
	wantSchema, want := parquettest.Read(t, in)
	gotSchema, got := parquettest.Read(t, staged)
	if err := pq.Compatible(wantSchema, gotSchema); err != nil {
		t.Error(err)
	}
	for i := range want {
		if w, g := slots(want[i]), slots(got[i]); !reflect.DeepEqual(w, g) {
			t.Errorf("%s: %q, want %q", want[i].Leaf.Path(), g, w)
		}
	}
	return "unchanged"
}

// slots are the level entries of a vector with their values.
func slots(v *vector.Vector) (out []string) {
	for i := range v.NumLevels() {
		s := ""
		if len(v.Rep) > 0 {
			s += fmt.Sprintf("r%d ", v.Rep[i])
		}
		if len(v.Def) > 0 {
			s += fmt.Sprintf("d%d ", v.Def[i])
		}
		if v.Present(i) {
			s += fmt.Sprintf("%x", v.Values.At(i))
		}
		out = append(out, s)
	}
	return out
}
