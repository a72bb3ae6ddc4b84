package embedded

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"pgregory.net/rapid"

	_ "github.com/sluice-engine/sluice/internal/propertyseed"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/nodetest"
)

// drawJob draws a job of every kind.
func drawJob(t *rapid.T) model.JobSpec {
	spec := model.JobSpec{
		Format: rapid.SampledFrom(append([]model.Format{model.FormatParquet, model.FormatParquet,
			model.FormatParquet}, model.Formats...)).Draw(t, "format"),
		TargetFileSize: rapid.SampledFrom([]model.Size{0, 64 << 10, 1 << 20}).Draw(t, "target"),
		SplitSize:      rapid.SampledFrom([]model.Size{0, 64 << 10}).Draw(t, "split size"),
		MaxRowsPerFile: int64(rapid.SampledFrom([]int{0, 0, 100}).Draw(t, "rows of a file")),
		Verify:         rapid.SampledFrom([]model.VerifyLevel{model.VerifyRows, model.VerifyContent}).Draw(t, "verify"),
		NoFsync:        true,
	}
	n := rapid.IntRange(1, 9).Draw(t, "n")
	switch rapid.SampledFrom([]string{"value", "values", "value and hash", "hash", "hash, sized", "range", "cluster",
		"round robin", "none", "compact"}).Draw(t, "job") {
	case "value":
		spec.PartitionBy = []string{"kind"}
	case "values":
		spec.PartitionBy = []string{"region", "kind"}
	case "value and hash":
		spec.PartitionBy = []string{"kind"}
		spec.By = []string{"id"}
		spec.N = n
	case "hash":
		spec.By, spec.N = []string{"region", "id"}, n
	case "hash, sized":
		spec.By = []string{"id"}
	case "range":
		spec.RangeBy, spec.N = []string{"region", "id"}, n
	case "cluster":
		spec.ClusterBy, spec.N = []string{"region", "id"}, n
	case "round robin":
		spec.N = n
	case "none":
		spec.NoShuffle = true
	case "compact":
		return model.JobSpec{Mode: model.ModeCompact, TargetFileSize: spec.TargetFileSize}
	}
	if rapid.IntRange(0, 2).Draw(t, "sorted") == 0 {
		spec.SortWithin = slices.DeleteFunc([]string{"region", "id"},
			func(c string) bool { return slices.Contains(spec.PartitionBy, c) })
	}
	return spec
}

// TestEveryJobKeepsItsRows runs jobs of all kinds on random tables, often with so little memory that they spill, and
// compares the rows that arrow-go finds in the output with those that were written.
func TestEveryJobKeepsItsRows(t *testing.T) {
	testpart.Only(t, "faults", "race")
	top := t.TempDir()
	run := 0
	rapid.Check(t, func(t *rapid.T) {
		run++
		dir := filepath.Join(top, fmt.Sprint(run))
		defer func() {
			if err := os.RemoveAll(dir); err != nil {
				t.Error(err)
			}
		}()
		in := filepath.Join(dir, "in")
		check(t, os.MkdirAll(in, 0o777))
		spec := drawJob(t)
		all := drawTable(t)
		spec.MergeSchema = spec.Mode != model.ModeCompact && rapid.IntRange(0, 3).Draw(t, "merge") == 0
		r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1))
		want := multiset{}
		plain := map[string][]byte{}
		rows := 0
		integers := rapid.Bool().Draw(t, "decimals as integers")
		for i := range rapid.IntRange(1, 4).Draw(t, "files") {
			columns := all
			if spec.MergeSchema {
				columns = slices.DeleteFunc(slices.Clone(all), func(c column) bool { return c.Name[0] == 'c' && r.IntN(3) == 0 })
				r.Shuffle(len(columns), func(i, k int) { columns[i], columns[k] = columns[k], columns[i] })
			}
			n := rapid.SampledFrom([]int{1, 30, 400}).Draw(t, "rows")
			path := filepath.Join(in, fmt.Sprint(i, ".parquet"))
			plain[path] = writeRandom(t, path, columns, rows, n, integers != (spec.MergeSchema && i > 0), r, want)
			rows += n
		}
		if spec.Format == model.FormatCSV || spec.Format == model.FormatNDJSON { // other columns have another form in text
			spec.Select = []string{"id", "kind", "region"}
			want = want.flat(t)
		}
		spec.Input, spec.Out = []string{in}, filepath.Join(dir, "out")
		if spec.Mode == model.ModeCompact {
			spec.Out = in
		}
		o := Options{TempDirs: []string{filepath.Join(dir, "temp")}, Memory: 512 << 20, Logger: nodetest.Quiet()}
		o.Threads = rapid.IntRange(1, 4).Draw(t, "threads")
		o.Slots = rapid.IntRange(1, o.Threads).Draw(t, "slots")
		o.Execution = rapid.SampledFrom([]model.Execution{model.ExecutionFused, model.ExecutionStaged}).Draw(t, "execution")
		o.attemptMemory = int64(rapid.SampledFrom([]int{0, 100_000, 1_000_000}).Draw(t, "memory"))
		st, err := Run(t.Context(), o, spec, nil)
		if err != nil || st.State != model.JobSucceeded {
			t.Fatalf("got %v, %s, %+v; want a job that succeeded", err, st.State, st.Failure)
		}
		for path, content := range plain { // a compaction leaves some files, with their empty pages
			if _, err := os.Stat(path); err == nil {
				check(t, os.WriteFile(path, content, 0o666))
			}
		}
		got := readOutput(t, spec.Out)
		for _, m := range []multiset{want, got} {
			for row := range m {
				if got[row] != want[row] {
					t.Fatalf("%d times, want %d: %.2000s", got[row], want[row], row)
				}
			}
		}
	})
}
