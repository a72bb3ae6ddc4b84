package runner

import (
	"context"
	"sync"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/input/files"
	"github.com/sluice-engine/sluice/shuffle/write"
)

// rewrite writes each file of the split again, without the rows that its masks leave out.
func (r *attempt) rewrite(ctx context.Context) (model.WriteOutput, error) {
	if c := &r.Conf; c.Where != "" || len(c.SortBy) > 0 || c.RecordInput() || c.RecordOutput() {
		return model.WriteOutput{}, model.Failf(model.ReasonInternal,
			"task %s writes Parquet files again, and its plan has a condition, an order or another format", r.Spec.Task)
	}
	old, err := files.NewRewriting(ctx, files.Config{FS: r.FS, Conf: &r.Conf, Split: *r.Spec.Split, Threads: r.Threads,
		MemoryBytes: r.MemoryBytes, Uncached: r.uncached()})
	if err != nil {
		return model.WriteOutput{}, err
	}
	var mu sync.Mutex // guards now: reading and writing report in different goroutines
	var now model.Progress
	report := func(set func()) {
		mu.Lock()
		defer mu.Unlock()
		set()
		r.progress(now.Rows, now.Bytes, now.Files)
	}
	return write.Rewrite(ctx, write.Config{
		Conf: r.Conf, Attempt: r.Attempt, Resources: r.resources(r.dir()),
		Progress: func(rows, bytes int64) { report(func() { now.Rows, now.Bytes = rows, bytes }) },
		Written:  func(_, _, files int64) { report(func() { now.Files = files }) },
	}, old)
}
