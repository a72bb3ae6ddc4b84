package survey

import (
	"context"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/tasks/groups"
)

// sampleMemory is about the most memory that the plan takes for a sample of groups.
const sampleMemory = 256 << 20

// InGroups returns a result of Tasks with tasks that read groups of files and shuffle nothing, if no row changes its
// partition and the job is faster so. That holds for a compaction on a cluster. On a machine that runs several tasks at
// a time, it also holds in one process, and for a merge of all rows into one partition.
func (s *Survey) InGroups(ctx context.Context, j layout.Job, m layout.Machine, cluster bool) (layout.Job, error) {
	o := groups.Options{Deletes: s.Schema.Input.HasDeletes(), Files: s.Files(), Readers: 1}
	// Only the default pattern is known to have room for the number of a slice.
	if name := s.Job.FileName; name == "" || name == model.DefaultFileName {
		o.AtOnce = m.Tasks(layout.LeastTaskMemory)
	}
	if !cluster {
		o.Readers = max(min(m.Threads, int(m.Memory/sampleMemory)), 1)
	}
	compacts := s.Partitioning.Rule.InPlace() && len(s.Job.ClusterBy) <= 1
	avoidsShuffle := compacts && cluster
	isFaster := o.AtOnce > 1 && (compacts || (s.merges(&j.Conf) && groups.IsWorthSamples(&j.Conf, j.InputBytes)))
	if j.InputRows == 0 || (!avoidsShuffle && !isFaster) {
		return j, nil
	}
	// With so many slots, large files are divided into chunks of about the target size.
	slots := int64(len(s.Files()))*int64(s.Job.OpenCost) + s.Schema.Input.Bytes
	slots = slots/int64(s.Job.TargetFileSize) + 1
	grouped, err := s.Tasks(j.Conf.Job, j.Conf.UUID, int(slots), model.ExecutionFused)
	if err != nil {
		return j, err
	}
	if !compacts {
		grouped.Splits = j.Splits // they determine the order of the rows
	}
	grouped.Conf.Grouped = true
	if grouped.Splits = groups.Make(ctx, s.fs, &grouped, o); grouped.Splits == nil || ctx.Err() != nil {
		return j, ctx.Err()
	}
	grouped, err = s.WithLeastMemory(grouped)
	if avoidsShuffle || m.Tasks(grouped.Demand.Least) > 1 {
		return grouped, err
	}
	return j, err
}

// merges reports whether a job writes a known number of rows from Parquet files to one partition of Parquet files,
// without sorting them.
func (s *Survey) merges(c *model.JobConf) bool {
	p := &c.Partitioning
	onePartition := p.Kind == model.PartitionRoundRobin && p.N == 1 && len(p.PartitionBy) == 0 && !p.Coalesce
	allRows := c.Where == "" && c.Spec.Limit == 0 && !c.SkipBad && !s.Schema.Input.HasDeletes()
	return onePartition && allRows && len(c.SortBy) == 0 && s.Schema.Input.Records == nil && !c.RecordOutput()
}
