package embedded

import (
	"bytes"
	"log/slog"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/process"
	"github.com/sluice-engine/sluice/node/work"
	"github.com/sluice-engine/sluice/plan"
	"github.com/sluice-engine/sluice/shuffle/gen"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// peakScratch runs a job, and returns the most bytes that it had in scratch.
func peakScratch(t *testing.T, o Options, spec model.JobSpec) int64 {
	t.Helper()
	var log bytes.Buffer
	o.Logger = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	st, err := Run(t.Context(), o, spec, nil)
	if err != nil || st.State != model.JobSucceeded {
		t.Fatalf("%s: %v, %v", st.State, err, st.Failure)
	}
	found := regexp.MustCompile(`peak_bytes=(\d+)`).FindSubmatch(log.Bytes())
	if found == nil {
		t.Fatal("the log lacks the peak")
	}
	peak, err := strconv.ParseInt(string(found[1]), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return peak
}

func TestThePlanKnowsThePeakOfScratch(t *testing.T) {
	testpart.Only(t, "slow")
	const memory = 160 << 20 // so little that an input of 40 MB spills
	in := filepath.Join(t.TempDir(), "in")
	if _, err := gen.Events(t.Context(), gen.Options{Dir: in, Rows: 200_000, Files: 20, Types: 20, Seed: 1}); err != nil {
		t.Fatal(err)
	}
	device, types := []string{"device_id"}, []string{"type"}
	const staged, fused = model.ExecutionStaged, model.ExecutionFused
	for name, c := range map[string]struct {
		spec      model.JobSpec
		execution model.Execution
		reduces   bool // a reduce task takes scratch space
	}{
		"hash":              {model.JobSpec{By: device, N: 4}, staged, false},
		"one sorted file":   {model.JobSpec{By: device, N: 1, SortWithin: device}, staged, true},
		"sorted values":     {model.JobSpec{PartitionBy: types, SortWithin: device}, staged, true},
		"ranges":            {model.JobSpec{RangeBy: device, N: 2, SortWithin: device}, staged, false},
		"bands":             {model.JobSpec{By: device, N: 3000}, staged, false},
		"unique":            {model.JobSpec{By: device, N: 2, UniqueBy: []string{"type", "seq"}}, staged, false},
		"fused hash":        {model.JobSpec{By: device, N: 16}, fused, false},
		"fused sort":        {model.JobSpec{By: device, N: 1, SortWithin: device}, fused, false},
		"fused ranges":      {model.JobSpec{RangeBy: device, N: 2, SortWithin: device}, fused, false},
		"fused sorted keys": {model.JobSpec{PartitionBy: types, SortWithin: device, UniqueBy: []string{"*"}}, fused, false},
	} {
		t.Run(name, func(t *testing.T) {
			o := options(t)
			o.Memory, o.Execution = memory, c.execution
			spec := c.spec
			spec.Input, spec.Out = []string{in}, filepath.Join(t.TempDir(), "out")
			spec.NoFsync = true
			spec.Normalize()
			e, err := Explain(t.Context(), work.DryRun{TempDirs: o.TempDirs,
				Site: plan.Site{FS: vfs.OS, Threads: o.Threads, Memory: memory, Execution: c.execution}}, spec)
			if err != nil {
				t.Fatal(err)
			}
			planned, peak := e.Scratch.Peak.Value, peakScratch(t, o, spec)
			t.Logf("planned %s, %s for a reduce task, %d bands; peak %s", model.Size(planned),
				model.Size(e.Scratch.ReduceTask), e.Bands, model.Size(peak))
			if 2*peak > 3*planned || 2*planned > 3*peak || (c.reduces && e.Scratch.ReduceTask == 0) {
				t.Errorf("the plan has %+v, the peak is %d, and attempts have %d bytes of memory", e.Scratch, peak,
					process.AttemptMemory(memory))
			}
		})
	}
}
