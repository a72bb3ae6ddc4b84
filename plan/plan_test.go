package plan

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/compress"
	"github.com/apache/arrow-go/v18/parquet/pqarrow"
	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// twoColumns writes a Parquet file of one text and one number column; second is the number column's type.
func twoColumns(t *testing.T, path string, second arrow.DataType, texts []string, opts ...parquet.WriterProperty) {
	t.Helper()
	sc := arrow.NewSchema([]arrow.Field{{Name: "type", Type: arrow.BinaryTypes.String, Nullable: true},
		{Name: "n", Type: second}}, nil)
	b := array.NewRecordBuilder(memory.DefaultAllocator, sc)
	defer b.Release()
	for i, s := range texts {
		if s == "" {
			b.Field(0).AppendNull()
		} else {
			b.Field(0).(*array.StringBuilder).Append(s)
		}
		switch n := b.Field(1).(type) {
		case *array.Int64Builder:
			n.Append(int64(i))
		case *array.Float64Builder:
			n.Append(float64(i))
		}
	}
	rec := b.NewRecordBatch()
	defer rec.Release()
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	opts = append([]parquet.WriterProperty{parquet.WithCompression(compress.Codecs.Zstd)}, opts...)
	w, err := pqarrow.NewFileWriter(sc, f, parquet.NewWriterProperties(opts...), pqarrow.DefaultWriterProps())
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

func look(t *testing.T, spec model.JobSpec) (*survey.Survey, error) {
	t.Helper()
	spec.Normalize()
	return Look(context.Background(), spec, survey.Request{FS: vfs.OS})
}

// lookForQuery returns a survey that keeps its footers for further ones.
func lookForQuery(t *testing.T, spec model.JobSpec) (*survey.Survey, error) {
	t.Helper()
	spec.Normalize()
	return Look(t.Context(), spec, survey.Request{FS: vfs.OS, Purpose: schemas.ForQuery})
}

// The second survey of an input reads the files of the first one.
func TestSurveyWithJob(t *testing.T) {
	in := t.TempDir()
	write := func(name string, texts ...string) {
		twoColumns(t, filepath.Join(in, name), arrow.PrimitiveTypes.Int64, texts)
	}
	write("a.parquet", "x", "y")
	write("b.parquet", "x")
	spec := model.JobSpec{Input: []string{in}, Out: in + "-out", PartitionBy: []string{"type"}}
	first, err := lookForQuery(t, spec)
	if err != nil {
		t.Fatal(err)
	}
	write("c.parquet", "z")
	spec.PartitionBy = nil
	spec.By = []string{"type"}
	spec.N = 3
	spec.Select = []string{"type"}
	spec.Normalize()
	again, err := first.WithJob(t.Context(), compile(t, spec))
	if err != nil || again.Schema.Input.Rows != 3 || again.Schema.Columns.NumColumns() != 1 {
		t.Fatalf("second survey: %+v, %v", again, err)
	}
	write("b.parquet", "x", "y", "z")
	again, err = first.WithJob(t.Context(), compile(t, spec))
	if err != nil || again.Schema.Input.Rows != 3 || again.Files()[1].ModTime != first.Files()[1].ModTime {
		t.Errorf("after a change of a file, whose tasks report it: %+v, %v", again, err)
	}
}

func TestSurveyPlansTheJob(t *testing.T) {
	in := t.TempDir()
	for _, name := range []string{"a.parquet", "b.parquet"} {
		twoColumns(t, filepath.Join(in, name), arrow.PrimitiveTypes.Int64, []string{"x", "y", "x", ""})
	}
	s, err := look(t, model.JobSpec{Input: []string{in}, Out: in + "-out", PartitionBy: []string{"type"}})
	if err != nil {
		t.Fatal(err)
	}
	j, err := s.Tasks("j", "u", 2, model.ExecutionStaged)
	if err != nil {
		t.Fatal(err)
	}
	if j.InputRows != 8 || j.InputFiles != 2 || j.Conf.Codec != "zstd" || j.Conf.PieceRows < 1 || len(j.Splits) == 0 {
		t.Errorf("planned %+v", j)
	}
	e, err := explain(t, s, model.ExecutionFused, true)
	if err != nil {
		t.Fatal(err)
	}
	var counted []string
	for _, d := range e.Directories {
		counted = append(counted, fmt.Sprint(d.Path, " ", d.Rows, " ", d.Files))
	}
	if want := []string{"type=__HIVE_DEFAULT_PARTITION__ 2 1", "type=x 4 1", "type=y 2 1"}; !slices.Equal(counted, want) {
		t.Errorf("counted %q, want %q", counted, want)
	}
	if e.Partitions != (layout.Figure{Value: 3, Kind: layout.Exact}) || e.Execution != model.ExecutionFused {
		t.Errorf("x, y and null are %+v, %s", e.Partitions, e.Execution)
	}
}

// A piece is a row group if a file has room for 8 of them and the piece is not decoded in any case. Otherwise it is an
// eighth of a row group.
func TestPiecesAreRowGroups(t *testing.T) {
	in := t.TempDir()
	twoColumns(t, filepath.Join(in, "a.parquet"), arrow.PrimitiveTypes.Int64, []string{"x", "y"})
	rows := func(execution model.Execution, change func(*model.JobSpec)) int64 {
		spec := model.JobSpec{Input: []string{in}, Out: in + "-out", PartitionBy: []string{"type"}}
		change(&spec)
		s, err := look(t, spec)
		if err != nil {
			t.Fatal(err)
		}
		j, err := s.Tasks("j", "u", 2, execution)
		if err != nil {
			t.Fatal(err)
		}
		return j.Conf.PieceRows
	}
	whole := rows(model.ExecutionStaged, func(*model.JobSpec) {})
	sorted := func(s *model.JobSpec) { s.SortWithin = []string{"n"} }
	small := func(s *model.JobSpec) { s.TargetFileSize = 64 << 20 }
	csv := func(s *model.JobSpec) { s.Format = model.FormatCSV }
	for _, c := range []struct {
		name      string
		execution model.Execution
		change    func(*model.JobSpec)
		want      int64
	}{
		{"fused", model.ExecutionFused, func(*model.JobSpec) {}, whole},
		{"fused and sorted", model.ExecutionFused, sorted, whole},
		{"sorted", model.ExecutionStaged, sorted, whole / 8},
		{"CSV", model.ExecutionStaged, csv, whole / 8},
		{"fused to CSV", model.ExecutionFused, csv, whole / 8},
		{"small files", model.ExecutionStaged, small, whole / 8},
		{"small files, fused", model.ExecutionFused, small, whole / 8},
	} {
		if got := rows(c.execution, c.change); got < c.want-1 || got > c.want+1 {
			t.Errorf("%s: pieces of %d rows, want %d", c.name, got, c.want)
		}
	}
}

func TestValuesWithoutDictionaryAreSampled(t *testing.T) {
	in := t.TempDir()
	twoColumns(t, filepath.Join(in, "a.parquet"), arrow.PrimitiveTypes.Int64, []string{"x", "y", "z"},
		parquet.WithDictionaryDefault(false))
	s, err := look(t, model.JobSpec{Input: []string{in}, Out: in + "-out", PartitionBy: []string{"type"}})
	if err != nil {
		t.Fatal(err)
	}
	v, err := s.Rows().Values(context.Background(), s.Job.PartitionBy)
	if err != nil || len(v) != 1 || v[0].Exact || v[0].Distinct != 3 {
		t.Errorf("got %+v, %v; want an estimate of 3 distinct values", v, err)
	}
}

func TestInputErrorsNameFileColumnOrFlag(t *testing.T) {
	in := t.TempDir()
	twoColumns(t, filepath.Join(in, "a.parquet"), arrow.PrimitiveTypes.Int64, []string{"x"})
	other := t.TempDir()
	twoColumns(t, filepath.Join(other, "b.parquet"), arrow.PrimitiveTypes.Float64, []string{"x"})
	for want, spec := range map[string]model.JobSpec{
		"different schemas":   {Input: []string{in, other}, Out: in + "-out", PartitionBy: []string{"type"}},
		"contains the other":  {Input: []string{in}, Out: filepath.Join(in, "out"), PartitionBy: []string{"type"}},
		"is the input":        {Input: []string{in}, Out: in, PartitionBy: []string{"type"}},
		"type":                {Input: []string{in}, Out: in + "-out", PartitionBy: []string{"tipe"}},
		"file does not exist": {Input: []string{in + "-absent"}, Out: in + "-out", PartitionBy: []string{"type"}},
	} {
		_, err := look(t, spec)
		if f := model.AsFailure(err, ""); err == nil || f.Reason != model.ReasonUser || !strings.Contains(f.Message, want) {
			t.Errorf("%s: got %v, want a user error with this text", want, err)
		}
	}
	_, err := look(t, model.JobSpec{Input: []string{in, other}, Out: in + "-out", PartitionBy: []string{"type"}})
	for _, part := range []string{"a.parquet", "b.parquet", `"n"`} {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("the error about two schemas does not name %s: %v", part, err)
		}
	}
}

func TestLookReportsEveryFault(t *testing.T) {
	in := t.TempDir()
	for _, name := range []string{"a.parquet", "b.parquet"} {
		twoColumns(t, filepath.Join(in, name), arrow.PrimitiveTypes.Int64, []string{"x", "y"})
	}
	spec := model.JobSpec{Input: []string{in}, Out: in + "-out", PartitionBy: []string{"type"}}
	spec.Normalize()
	for failAt := int64(0); ; failAt++ {
		fault := &vfs.FaultFS{FS: vfs.OS, FailAt: failAt}
		s, err := Look(context.Background(), spec, survey.Request{FS: fault})
		if err == nil {
			_, err = s.Rows().Values(context.Background(), s.Job.PartitionBy)
		}
		if !fault.Fired() {
			if err != nil {
				t.Fatal(err)
			}
			return
		}
		if err == nil {
			t.Fatalf("the fault at %d was swallowed", failAt)
		}
	}
}

// The methods that adapt a survey, and the last step, leave the values of the earlier steps unchanged.
func TestLaterStepsChangeNoEarlierValue(t *testing.T) {
	in := t.TempDir()
	twoColumns(t, filepath.Join(in, "a.parquet"), arrow.PrimitiveTypes.Int64, []string{"x", "y"})
	twoColumns(t, filepath.Join(in, "b.parquet"), arrow.PrimitiveTypes.Int64, []string{"z"})
	s, err := lookForQuery(t, model.JobSpec{Input: []string{in}, Out: in + "-out", N: 2, ShuffleRows: "1"})
	if err != nil {
		t.Fatal(err)
	}
	state := func() string {
		return fmt.Sprintf("%+v %+v %v %+v %q", s.Job, *s.Schema.Input, s.Schema.LeafBytes, s.Partitioning, s.Notes)
	}
	before := state()
	sorted := model.JobSpec{Input: s.Job.Input, Out: s.Job.Out, N: 1, SortWithin: []string{"type"}}
	sorted.Normalize()
	if _, err := s.WithJob(t.Context(), compile(t, sorted)); err != nil {
		t.Fatal(err)
	}
	adapted, err := s.WithRows(1000).WithAttemptMemory(1<<20, model.ExecutionStaged).
		WithNotes(model.Note{}).WithMemoryLimit(t.Context(), 64<<20, 1)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := adapted.Tasks("j", "u", 2, model.ExecutionStaged); err != nil {
		t.Fatal(err)
	}
	if after := state(); after != before {
		t.Errorf("the survey is\n%s\nwant it unchanged:\n%s", after, before)
	}
}

// explain returns the figures of the job of a survey, with two threads.
func explain(t *testing.T, s *survey.Survey, execution model.Execution, exact bool) (layout.Explanation, error) {
	site := Site{FS: vfs.OS, Threads: 2, Memory: 1 << 30, Execution: execution}
	p, err := Prepare(t.Context(), *s.Job.Spec(), Request{Site: site, UUID: uuid.Nil.String(), Slots: 2})
	if err != nil {
		return layout.Explanation{}, err
	}
	return p.Explain(t.Context(), site.Threads, exact)
}

func compile(t *testing.T, spec model.JobSpec) compiled.Job {
	job, err := compiled.From(spec)
	if err != nil {
		t.Fatal(err)
	}
	return job
}
