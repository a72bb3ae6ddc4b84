package sim

import (
	"slices"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// Some jobs change rows, as an upsert or a delete does: masks leave out some rows of each split, and the last splits
// are stored files, which a further stage writes again.

// drawChange can make a job without programs one that changes rows. It has random numbers of its own, so that it does
// not alter the runs without such a job.
func (w *World) drawChange(j *simJob) {
	g := rng{w.result.Seed<<8 | uint64(j.number)}
	wanted := w.opt.Changes || (w.opt.Only == nil && g.chance(200))
	// Such a job skips no file.
	if !wanted || len(j.stages) > 0 || j.goneSplit >= 0 {
		return
	}
	j.changes = true
	j.numStored = g.between(0, len(j.splits))
	j.spec.Mode, j.spec.UniqueBy = model.ModeUpsert, []string{"id"}
	j.spec.Replans = model.MaxReplans // a refused stored file would start a follow-up, which no check models
	w.result.Changes++
}

// loses reports whether a mask leaves out a row.
func (j *simJob) loses(r row) bool { return j.changes && r.hash%5 == 0 }

// rewrites reports whether a stage writes stored files again.
func (j *simJob) rewrites(stage int) bool {
	switch {
	case j.numStored == 0:
		return false
	case j.numStored == len(j.splits):
		return stage == 0
	case j.spec.NoShuffle:
		return stage == 1
	}
	return stage == j.pastStages+2
}

// planChange adds the masks to a plan, and moves the splits of the stored files to its change.
func (j *simJob) planChange(p *layout.Job) {
	if !j.changes {
		return
	}
	numNew := len(j.splits) - j.numStored
	c := &layout.Change{Conf: model.JobConf{Partitioning: model.Partitioning{Kind: model.PartitionFile}}}
	for i, s := range p.Splits {
		lost := int64(lists.Count(j.splits[i], j.loses))
		s.Chunks[0].Masks = []model.Mask{{Rows: s.Rows, Lost: lost}}
		if i < numNew {
			c.Rows.Inserted += s.Rows - lost
			c.Rows.Superseded += lost
			continue
		}
		c.Rows.Removed += lost
		c.Rows.RewrittenFiles++
		c.Rows.RewrittenRows += s.Rows - lost
		p.InputFiles--
		p.InputRows -= s.Rows
		p.InputBytes -= s.Rows * rowBytes
	}
	p.Splits, c.Splits = p.Splits[:numNew], p.Splits[numNew:]
	p.Change = c
	p.Replacement.ChangesRows = true
}

// masked returns the rows that an attempt keeps of those that it has read.
func (j *simJob) masked(in []row) []row { return slices.DeleteFunc(slices.Clone(in), j.loses) }

// filteredBy returns the number of rows that masks have left out of the input of an attempt.
func (j *simJob) filteredBy(m *made) int64 { return int64(lists.Count(m.in, j.loses)) }

// changesOf checks the counts in the receipt of a job that has succeeded.
func (c *checker) changesOf(j *simJob, r *model.Receipt) {
	if !j.changes {
		return
	}
	n := r.Changes
	if n == nil || n.RowsOut() != r.RowsOut || n.Superseded+n.Removed != r.RowsIn-r.RowsOut || r.Filtered != 0 {
		c.fail(1, "job %s has the changes %+v, and the receipt %+v", r.Job, n, r)
	}
}
