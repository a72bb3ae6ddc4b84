package plan

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// textFiles writes files whose column "type" has the given texts.
func textFiles(t *testing.T, files, rows int, text func(file, row int) string) string {
	t.Helper()
	in := t.TempDir()
	for f := range files {
		texts := make([]string, rows)
		for i := range texts {
			texts[i] = text(f, i)
		}
		twoColumns(t, filepath.Join(in, fmt.Sprintf("%04d.parquet", f)), arrow.PrimitiveTypes.Int64, texts)
	}
	return in
}

func jobOf(t *testing.T, in string, spec model.JobSpec, execution model.Execution) layout.Job {
	t.Helper()
	spec.Input, spec.Out = []string{in}, in+"-out"
	spec.Normalize() // as a client does; the coordinator repeats it
	s, err := look(t, spec)
	if err != nil {
		t.Fatal(err)
	}
	j, err := s.Tasks("job", "uuid", 6, execution)
	if err == nil {
		j, err = s.ChooseLevels(t.Context(), j)
	}
	if err != nil {
		t.Fatal(err)
	}
	return j
}

func TestThePlanChoosesTwoLevels(t *testing.T) {
	in := textFiles(t, 24, 1000, func(file, row int) string {
		if file >= 22 { // a large value that most splits lack
			return "large"
		}
		return fmt.Sprint((file*1000 + row) % 3001)
	})
	by := []string{"type"}
	small := model.JobSpec{PartitionBy: by, TargetFileSize: 512}
	p := jobOf(t, in, small, model.ExecutionStaged).Conf.Partitioning
	if own := fmt.Sprintf("%s", p.Own); !p.TwoLevels || !p.OwnSlices || own != "[type=large]" || p.MaxValues != 1 {
		t.Errorf("%+v, want two levels in which type=large is sliced", p)
	}
	j := jobOf(t, in, model.JobSpec{PartitionBy: by}, model.ExecutionStaged)
	if !j.Conf.Partitioning.TwoLevels || j.Conf.Partitioning.OwnSlices {
		t.Errorf("%+v, want two levels without slices", j.Conf.Partitioning)
	}
	staged := func(spec model.JobSpec) layout.Job { return jobOf(t, in, spec, model.ExecutionStaged) }
	clustered := textFiles(t, 24, 1000, func(file, row int) string { return fmt.Sprint(file, "-", row/100) })
	for name, j := range map[string]layout.Job{
		"fused":                 jobOf(t, in, small, model.ExecutionFused),
		"buckets":               staged(model.JobSpec{PartitionBy: by, Buckets: model.DefaultBuckets}),
		"max_partition_values":  staged(model.JobSpec{PartitionBy: by, MaxPartitionValues: model.DefaultMaxPartitionValues}),
		"few selected values":   staged(model.JobSpec{PartitionBy: by, Where: "type = 'large'"}),
		"few values in a split": jobOf(t, clustered, model.JobSpec{PartitionBy: by}, model.ExecutionStaged),
	} {
		if p := j.Conf.Partitioning; p.TwoLevels || p.Buckets != model.DefaultBuckets {
			t.Errorf("%s: %+v, want one level with the default buckets", name, p)
		}
	}
}

func TestGivenOptionsDetermineSplitsAndPartitions(t *testing.T) {
	in := textFiles(t, 1500, 1, func(file, _ int) string { return fmt.Sprint(file) })
	by := []string{"type"}
	for _, c := range []struct {
		spec  model.JobSpec
		files int // of the first split
		n     int
	}{
		{model.JobSpec{By: by}, 250, 200},
		{model.JobSpec{By: by, SortWithin: by}, 250, 1},
		{model.JobSpec{By: by, SortWithin: by, InitialPartitionNum: 200, OpenCost: model.DefaultOpenCost}, 128, 200},
		{model.JobSpec{By: by, N: 3, SplitSize: model.DefaultSplitSize}, 128, 3},
		{model.JobSpec{NoShuffle: true}, 128, 0},
	} {
		j := jobOf(t, in, c.spec, model.ExecutionStaged)
		if files, n := len(j.Splits[0].Chunks), j.Conf.Partitioning.N; files/2 != c.files/2 || n != c.n {
			t.Errorf("%+v: %d files in a split and %d partitions, want %d and %d", c.spec, files, n, c.files, c.n)
		}
	}
	j := jobOf(t, in, model.JobSpec{By: by, TargetFileSize: 100}, model.ExecutionStaged)
	if n := j.Conf.Partitioning.N; n < 1000 {
		t.Errorf("%d partitions for %d bytes, want one for each 100 bytes", n, j.InputBytes)
	}
}

func TestKeysWithACommonBeginning(t *testing.T) {
	by := []string{"type"}
	for _, c := range []struct {
		common, n, least int
		spec             model.JobSpec
		noted            bool
	}{
		{common: 70, n: 5, least: 5, spec: model.JobSpec{RangeBy: by, SortWithin: by}},
		{common: 3000, n: 100, least: 100, spec: model.JobSpec{RangeBy: by}},
		{common: 3000, n: 500, least: 250, spec: model.JobSpec{RangeBy: by}, noted: true},
		{common: 70, n: 8, least: 8, spec: model.JobSpec{ClusterBy: []string{"type", "n"}}},
	} {
		in := textFiles(t, 2, 500, func(file, row int) string {
			return fmt.Sprintf("%s%04d", strings.Repeat("/", c.common), (2*row+file)*7919%1000)
		})
		c.spec.N = c.n
		j := jobOf(t, in, c.spec, model.ExecutionStaged)
		p := j.Conf.Partitioning
		if ranges := len(p.Bounds) + 1; ranges < c.least || (len(j.Notes) > 0) != c.noted {
			t.Errorf("%d common bytes: %d of %d ranges and the notes %q, want %d", c.common, ranges, c.n, j.Notes, c.least)
		}
		if len(p.Grid) > 0 && len(p.Grid[0]) != 255 {
			t.Errorf("the text has %d steps, want 255", len(p.Grid[0]))
		}
		if got := int(j.Conf.KeyBytes); got < c.common || got > c.common+32 {
			t.Errorf("keys of %d bytes are measured as %d", c.common+4, got)
		}
	}
}
