package series

import (
	"context"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/node/work"
	"github.com/sluice-engine/sluice/plan/input/compact"
)

// Foresee is the dry run of Run for a compaction that merges files. It plans one job after the other, and returns their
// sums for each partition, or the error with which one of them would be refused.
func Foresee(ctx context.Context, d work.DryRun, spec model.JobSpec) (*compact.Selection, error) {
	return foresee(spec, func(spec model.JobSpec, merged compact.Merged) (*compact.Selection, error) {
		return d.Compaction(ctx, spec, merged)
	})
}

// foresee calls planJob for each job of a compaction, with the files that the earlier ones would have merged.
func foresee(spec model.JobSpec,
	planJob func(model.JobSpec, compact.Merged) (*compact.Selection, error)) (sum *compact.Selection, err error) {
	merged := compact.Merged{}
	Repeat(func() (left int64) {
		var next *compact.Selection
		if next, err = planJob(spec, merged); err != nil {
			return 0
		}
		if sum == nil {
			sum = next
			spec.ExpireSnapshots, spec.RemoveOrphans = "", "" // the first job has listed these files
		} else {
			sum.Foreseen = addNotes(sum.Foreseen, next.Foreseen)
			addPartitions(sum.Partitions, next.Partitions)
		}
		for _, p := range next.Partitions {
			left += int64(p.Later)
		}
		return left
	})
	return sum, err
}

// addPartitions adds what the next job does with the partitions in which the earlier ones have left files.
func addPartitions(sum, next []layout.Compaction) {
	byDir := map[string]layout.Compaction{}
	for _, p := range next {
		byDir[p.Dir] = p
	}
	for i := range sum {
		p, n := &sum[i], byDir[sum[i].Dir]
		switch {
		case p.Rewrite > 0 && n.Rewrite > 0:
			p.Why += "; in another job: " + n.Why
		case p.Rewrite == 0 && p.Later > 0:
			p.Why = n.Why
		}
		p.Rewrite += n.Rewrite
		p.RewriteBytes += n.RewriteBytes
		p.RewriteRows += n.RewriteRows
		p.After += n.After
		p.Later = n.Later
	}
}
