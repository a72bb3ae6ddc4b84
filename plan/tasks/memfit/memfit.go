// Package memfit adapts a plan to the memory of the processes that run it, and warns of an input that needs more.
package memfit

import (
	"context"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/sample"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/plan/tasks/partitioning"
	"github.com/sluice-engine/sluice/shuffle/pages"
)

const (

	// otherMemory is the memory that a job needs in addition to large pages and many columns.
	otherMemory = 192 << 20
	// memoryStep is the multiple to which the recommended limit is rounded up.
	memoryStep = 64 << 20
)

// rowGroupShare is the part of the memory limit that a row group may take: an attempt holds one row group for each
// thread, and as many bytes again in pages that are still open.
const rowGroupShare = 32

// attemptShare is rowGroupShare for the memory of an attempt, which is a quarter of the limit with two threads.
const attemptShare = rowGroupShare / 4

// MaxRowGroup returns the largest size of row groups that a plan chooses for a process with a memory limit.
func MaxRowGroup(limit int64) model.Size {
	return max(model.Size(limit/rowGroupShare), model.DefaultRowGroupSize)
}

// MaxRowGroupOfAttempt is MaxRowGroup for the memory of an attempt, or for 0 if that is not known.
func MaxRowGroupOfAttempt(memory int64) model.Size {
	return max(model.Size(memory/attemptShare), model.DefaultRowGroupSize)
}

// RowGroupSize returns the option row_group_size for a process with a memory limit. It is that of the job, unless the
// job has none and the process could not hold row groups of the default size.
func RowGroupSize(job *compiled.Job, sc *schemas.Schema, p partitioning.Result, limit int64) model.Size {
	size := MaxRowGroup(limit)
	if job.RowGroupSize == 0 && int64(size) < p.RowGroupBytes(job, sc) {
		return size
	}
	return job.RowGroupSize
}

// Notes returns notes if the columns or a page of an input do not fit into the memory limit of a process with a number
// of threads. Each note states a limit that is enough.
func Notes(ctx context.Context, rows *sample.Reader, limit int64, threads int) (model.Notes, error) {
	onPages, err := noteOnPages(ctx, rows, limit, threads)
	return append(noteOnColumns(rows.Schema, limit), onPages...), err
}

// A column of the input takes columnMemory whatever the limit is: its descriptions in schemas and footers, its reader,
// and its encoder. Files with three rows took 105 MiB with 5,000 columns, and 235 MiB with 20,000.
const (
	columnMemory  = 10 << 10
	programMemory = 64 << 20
)

// noteOnColumns returns a note if the columns of the input alone do not fit into the memory limit.
func noteOnColumns(sc *schemas.Schema, limit int64) model.Notes {
	columns := sc.Columns.NumColumns()
	for i := range sc.Input.Kinds {
		columns = max(columns, sc.Input.Kinds[i].Schema.NumColumns())
	}
	need := int64(columns) * columnMemory
	if programMemory+need <= max(limit, otherMemory) {
		return nil
	}
	enough := (otherMemory + need + memoryStep - 1) / memoryStep * memoryStep
	return model.Notes{model.CodeMemory.Notef(
		"%d columns take about %s of memory even without rows, more than a memory limit of %s allows: "+
			"--memory-limit %dMiB is enough", columns, model.Size(need), model.Size(limit), enough>>20)}
}

// Partitions returns a partitioning that is adapted to the memory of an attempt, which must have room for an open chunk
// of each partition and column; 0 means that it is unknown. It lowers the number of values with partitions of their
// own, and a number of hash partitions that has grown with the input. Without bands, the numbered partitions of a
// staged job cannot share chunks, so it returns a note if there are too many of them. A fused attempt limits its
// partitions by itself.
func Partitions(sc *schemas.Schema, r partitioning.Result, memory int64,
	execution model.Execution) (_ partitioning.Result, notes model.Notes) {
	if memory == 0 {
		return r, nil
	}
	r.AttemptMemory = memory
	p := &r.Rule
	columns := sc.Columns.NumColumns()
	fitting := int64(pages.MaxPartitions(memory, columns))
	if p.MaxValues > 0 {
		p.MaxValues = int(min(int64(p.MaxValues), fitting))
	}
	if r.SizedByInput {
		p.N = min(p.N, max(int(fitting), model.DefaultInitialPartitionNum))
	}
	n := min(int64(p.N), sc.Input.Rows)
	if execution == model.ExecutionFused || (r.OneShuffle && !p.Joins()) || !p.Numbered() || n <= fitting {
		return r, nil
	}
	need := memory / fitting * n
	limit := (max(2*need, need+need/2+otherMemory) + memoryStep - 1) / memoryStep * memoryStep
	return r, model.Notes{model.CodeMemory.Notef(
		"%d partitions of %d columns need %s of memory in each task, more than the %s that it has: --memory-limit %dMiB is enough for one task at a time, or choose fewer partitions with -n",
		n, columns, model.Size(need), model.Size(memory), limit>>20)}
}
