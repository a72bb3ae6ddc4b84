package partitioning

import (
	"math"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/shuffle/pages"
	"github.com/sluice-engine/sluice/shuffle/resources"
)

const (
	// partBytes is the least size of a part: a row group of the default size, so that it is written unchanged.
	partBytes = int64(model.DefaultRowGroupSize)
	// leastPartBytes is the limit of a part if memory is very short.
	leastPartBytes = 1 << 20
	// partLeafBytes limits the values of the widest column of a part, which are decoded together.
	partLeafBytes = 32 << 20
	// partKeyBytes limits the long keys of a part, which are in memory several times.
	partKeyBytes = 4 << 20
)

// parts returns the number of parts of each partition: as many as their rows make row groups of a size. A task puts
// one part at a time into order, so each must fit into its memory.
func (r *Result) parts(job *compiled.Job, sc *schemas.Schema, p *model.Partitioning, groupBytes int64) (int, error) {
	bytes, err := sc.OutBytes(job)
	if err != nil {
		return 0, err
	}
	n, maxParts := int64(p.N), int64(model.MaxPartitions)
	if p.Kind == model.PartitionRange {
		maxParts = model.MaxRanges
	}
	expanded := int64(0)
	if r.AttemptMemory > 0 {
		if !r.OneShuffle {
			maxParts = min(maxParts, r.fitting(sc))
		}
		limit := max(resources.Part.Of(r.AttemptMemory), leastPartBytes)
		groupBytes = min(groupBytes, limit)
		expanded = sc.Input.Expanded.Widest / n / limit
	}
	keys := sc.Input.Rows * r.KeyBytes / n / partKeyBytes
	needed := max(bytes/n/groupBytes, sc.Input.WidestBytes/n/partLeafBytes, expanded, keys, sc.Input.Rows/n/partRows)
	return int(max(min(needed, maxParts/n), 1)), nil
}

// fitting returns the number of partitions for whose open pages an attempt has memory.
func (r *Result) fitting(sc *schemas.Schema) int64 {
	if r.AttemptMemory == 0 {
		return math.MaxInt64
	}
	return int64(pages.MaxPartitions(r.AttemptMemory, sc.Columns.NumColumns()))
}

const (
	// partRowBytes is about what a row takes while its part is put into order, however few bytes it takes in a file.
	partRowBytes = 50
	// partRows is about the most rows of a part.
	partRows = 1 << 20
)

// unevenParts are parts of ranges, of which some are larger than planned because they have a frequent key.
type unevenParts struct {
	parts   int
	bounds  [][]byte // nil if there are no such parts
	largest float64  // the share of the rows in the largest one
}

// sortsUnevenParts reports whether a fused task has memory for the largest of the uneven parts. Without parts it would
// sort runs and merge them, which encodes every row twice. Reduce tasks do without them, because they can share the
// rows of a frequent key.
func (r *Result) sortsUnevenParts(sc *schemas.Schema) bool {
	in := sc.Input
	bytes := max(in.Bytes, in.Expanded.Widest) + in.Rows*(partRowBytes+r.KeyBytes)
	return r.uneven.bounds != nil && r.uneven.largest*float64(bytes) <= float64(resources.Part.Of(r.AttemptMemory))
}

// ForExecution returns the partitioning for an execution.
func (r *Result) ForExecution(job *compiled.Job, sc *schemas.Schema,
	execution model.Execution) (model.Partitioning, error) {
	p := r.Rule
	if execution == model.ExecutionFused && r.sortsUnevenParts(sc) {
		p.Parts, p.Bounds = r.uneven.parts, r.uneven.bounds
	}
	switch {
	case p.Parts == 0:
		return p, nil
	case p.Kind == model.PartitionShuffled:
		err := r.setShuffledParts(job, sc, &p, r.RowGroupBytes(job, sc))
		return p, err
	case p.Kind == model.PartitionRange && execution != model.ExecutionFused:
		if hot, err := r.hasHotKey(job, sc); hot || err != nil || !r.OneShuffle {
			return p.WithParts(0), err
		}
	}
	parts, err := r.parts(job, sc, &p, r.RowGroupBytes(job, sc))
	return p.WithParts(parts), err
}

// hasHotKey reports whether several tasks should share the rows of one key of the ranges. They are all in one part,
// but if map tasks sort them, they can be divided into slices.
func (r *Result) hasHotKey(job *compiled.Job, sc *schemas.Schema) (bool, error) {
	if !r.Slices || job.MaxRowsPerFile > 0 {
		return false, nil
	}
	all, err := sc.OutBytes(job)
	return layout.FillsSlices(int64(r.commonestKey*float64(all)), all, int64(job.TargetFileSize)), err
}

// RowGroupBytes returns the target size of the output's row groups.
func (r *Result) RowGroupBytes(job *compiled.Job, sc *schemas.Schema) int64 {
	return job.RowGroupBytes(sc.Columns.NumColumns() - len(r.Rule.Dropped()))
}
