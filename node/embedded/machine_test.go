package embedded

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/work"
	"github.com/sluice-engine/sluice/plan"
	"github.com/sluice-engine/sluice/shuffle/gen"
	"github.com/sluice-engine/sluice/storage/vfs"
)

func TestALargeMachineWritesTheFilesOfAPartitionSideBySide(t *testing.T) {
	testpart.Only(t, "guards")
	const target = 4 << 20
	in := filepath.Join(t.TempDir(), "landing")
	if _, err := gen.Events(t.Context(), gen.Options{Dir: in, Rows: 60_000, Files: 60, Types: 20, Seed: 1}); err != nil {
		t.Fatal(err)
	}
	run := func(t *testing.T, spec model.JobSpec, threads, slots int) (tasks int, ids []string) {
		spec.Out, spec.TargetFileSize, spec.RowGroupSize = filepath.Join(t.TempDir(), "mart"), target, 256<<10
		spec.Input = []string{in}
		if spec.Mode == model.ModeCompact {
			spec.Input = []string{spec.Out}
			if err := os.CopyFS(spec.Out, os.DirFS(in)); err != nil {
				t.Fatal(err)
			}
		}
		spec.Normalize()
		o := options(t)
		o.Threads, o.Slots, o.Memory = threads, slots, 4<<30
		planned, err := Explain(t.Context(), work.DryRun{Slots: slots, TempDirs: o.TempDirs,
			Site: plan.Site{FS: vfs.OS, Threads: threads, Memory: o.Memory, Execution: model.ExecutionFused}}, spec)
		if err != nil {
			t.Fatal(err)
		}
		st, err := Run(t.Context(), o, spec, nil)
		if err != nil || st.State != model.JobSucceeded {
			t.Fatalf("got %v, %+v", err, st.Failure)
		}
		r := st.Receipt
		if planned.WriteTasks.Value != int64(r.Tasks) || r.ShuffleBytes > 0 || r.Spills > 0 || r.Partitions != 1 {
			t.Errorf("%d tasks were planned, and the receipt is %+v", planned.WriteTasks.Value, r)
		}
		return r.Tasks, idsOfRightSizedFiles(t, spec.Out, target)
	}
	for name, spec := range map[string]model.JobSpec{"merge": {N: 1}, "compaction": {Mode: model.ModeCompact}} {
		t.Run(name, func(t *testing.T) {
			few, want := run(t, spec, 8, 0)
			many, got := run(t, spec, 16, 0)
			chosen, _ := run(t, spec, 16, 1)
			if few != 1 || many < 3 || chosen != 1 || !slices.Equal(got, want) {
				t.Errorf("%d tasks with 8 threads, %d with 16, and %d with one slot; the same rows in order: %t", few, many,
					chosen, slices.Equal(got, want))
			}
		})
	}
}

// idsOfRightSizedFiles returns the first column of the files in a directory, in the order of their names.
func idsOfRightSizedFiles(t *testing.T, dir string, target int64) (ids []string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.parquet"))
	if err != nil {
		t.Fatal(err)
	}
	for i, path := range files {
		info, err := os.Stat(path)
		if err == nil {
			err = readParquetFile(path, func(batch arrow.RecordBatch) error {
				for row := range int(batch.NumRows()) {
					ids = append(ids, strings.Clone(batch.Column(0).ValueStr(row)))
				}
				return nil
			})
		}
		if err != nil {
			t.Fatal(err)
		}
		if size := info.Size(); size > target/4*5 || (size < target/4*3 && i < len(files)-1) {
			t.Errorf("file %d of %d has %d bytes", i, len(files), size)
		}
	}
	return ids
}
