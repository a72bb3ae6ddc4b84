package work

import (
	"cmp"
	"context"
	"errors"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/node/process"
	"github.com/sluice-engine/sluice/plan"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/compact"
	"github.com/sluice-engine/sluice/shuffle/losers"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// DryRun prepares jobs in this process without claiming their outputs. It opens the Stores of its Site itself.
type DryRun struct {
	plan.Site
	// ClusterThreads is the number of threads of the cluster that would run the job; 0 if this process would.
	ClusterThreads int
	// SlotMemory is the least memory of a slot of that cluster; 0 if it is not known.
	SlotMemory int64
	// Executors are those of that cluster.
	Executors []model.ExecutorStatus
	Slots     int // 0 unless the user has chosen them
	TempDirs  []string
	TempLimit int64 // the most bytes in each of TempDirs; 0: the free space of its disk
	// AnyOutput shows a job that needs an empty directory as if it had one. Exact counts the rows of each partition.
	AnyOutput, Exact bool
}

func (d DryRun) prepare(ctx context.Context, s plan.Site, spec model.JobSpec,
	c *compact.Selection) (*plan.Plan, error) {
	if d.ClusterThreads > 0 {
		s.Memory, s.Execution = 0, model.ExecutionStaged
		s.Cluster = true
	} else if d.Slots == 0 {
		s.Machine = process.Machine(d.Threads, d.Memory)
	}
	return plan.Prepare(ctx, spec, plan.Request{Site: s, ID: "plan", UUID: uuid.Nil.String(),
		Slots: max(d.Slots, 1), SlotMemory: d.SlotMemory, ClusterThreads: d.ClusterThreads,
		AnyOutput: d.AnyOutput, Compaction: c, MeanExecutor: d.meanExecutor(), ScratchBytes: d.scratchBytes(),
		Search: func(fsys vfs.FS) (losers.Options, func() error) { return dryRunSearch(fsys, d.Memory, d.TempDirs...) }})
}

// Explain returns the plan of a job without queries.
func (d DryRun) Explain(ctx context.Context, spec model.JobSpec) (e layout.Explanation, err error) {
	e.Store, err = withStores(d.Site, d.Memory, func(s plan.Site) error {
		p, err := d.prepare(ctx, s, spec, nil)
		if err == nil {
			e, err = p.Explain(ctx, cmp.Or(d.ClusterThreads, d.Threads), d.Exact)
		}
		if err == nil {
			err = d.checkCompaction(ctx, s, spec, p)
		}
		return err
	})
	return e, err
}

// checkCompaction plans the compaction after a single run, which decides the exit code, too. A table that does not
// exist cannot refuse it.
func (d DryRun) checkCompaction(ctx context.Context, s plan.Site, spec model.JobSpec, p *plan.Plan) (err error) {
	if spec.Compact && spec.Every == "" && !d.AnyOutput &&
		(p.Table == nil || (p.Table.Snapshot != nil && !p.Table.Snapshot.Base.New)) {
		_, err = d.prepare(ctx, s, spec.CompactingRun(), nil)
	}
	return err
}

// Queries returns the stages of a job with queries.
func (d DryRun) Queries(ctx context.Context, spec model.JobSpec) (q layout.Queries, err error) {
	if d.ClusterThreads > 0 {
		m := d.meanExecutor()
		d.Slots = cmp.Or(m.Count*m.Slots, layout.ExpectedSlots)
	}
	_, err = withStores(d.Site, d.Memory, func(s plan.Site) error {
		p, err := d.prepare(ctx, s, spec, nil)
		if err == nil {
			q, err = p.ExplainQueries(ctx)
		}
		if err == nil {
			err = d.checkCompaction(ctx, s, spec, p)
		}
		return err
	})
	return q, err
}

// Compaction returns what the next job of a compaction does with each partition.
//
// If merged is nil, the job runs afterwards, and its plan continues with the result. Otherwise the other steps run here
// as if the files in merged were gone, the result has the notes of the job, and merged gets the job's files.
func (d DryRun) Compaction(ctx context.Context, spec model.JobSpec,
	merged compact.Merged) (*compact.Selection, error) {
	c, _, err := d.compaction(ctx, spec, merged, func(*plan.Plan) error { return nil })
	return c, err
}

// ExplainCompaction is Compaction for a job that does not run, and also returns the figures of its tasks.
func (d DryRun) ExplainCompaction(ctx context.Context, spec model.JobSpec,
	merged compact.Merged) (*compact.Selection, layout.Explanation, error) {
	var e layout.Explanation
	c, use, err := d.compaction(ctx, spec, merged, func(p *plan.Plan) (err error) {
		e, err = p.Explain(ctx, cmp.Or(d.ClusterThreads, d.Threads), d.Exact)
		return err
	})
	e.Store = use
	return c, e, err
}

// compaction calls planned with the plan of a job that does not run, while its stores are open.
func (d DryRun) compaction(ctx context.Context, spec model.JobSpec, merged compact.Merged,
	planned func(*plan.Plan) error) (c *compact.Selection, use model.StoreUse, err error) {
	use, err = withStores(d.Site, d.Memory, func(s plan.Site) (err error) {
		fsys := s.Files(ctx).WithCache(s.Cache)
		defer func() { err = errors.Join(err, fsys.Close()) }()
		job, err := compiled.Located(ctx, fsys, spec)
		if err != nil {
			return err
		}
		if c, err = compact.SelectAfter(ctx, fsys, job, merged); err != nil {
			return err
		}
		if merged == nil {
			c.Store, c.Cache = s.Stores.Counts().Use(), s.Cache
			return nil
		}
		if err := c.Foresee(ctx, &job, merged); err != nil {
			return err
		}
		p, err := d.prepare(ctx, s, spec, c)
		if err != nil {
			return err
		}
		return planned(p)
	})
	return c, use, err
}
