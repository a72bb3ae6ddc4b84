package newfiles

import (
	"context"
	"slices"

	"github.com/sluice-engine/sluice/dataset/readlist"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/input/listing"
)

// This file plans a job with --keep-options. The tasks of a job read all files with the same options. If no options fit
// all files, the first job replaces the partitions by the rows of some files, and later jobs add those of the others.

// maxLeaders limits the readings that are tried for all files, because each one reads them.
const maxLeaders = 3

// unfinishedKey returns readlist.Unfinished.Where for the job.
func (n *source) unfinishedKey() string {
	if len(n.job.PartitionBy) == 0 {
		return ""
	}
	return n.job.Where
}

// runsLeft returns the runs whose rows the job before this one has left to it; none if the job replaces its partitions.
func (n *source) runsLeft() readlist.Spans {
	for _, u := range n.run.List.Unfinished {
		if u.Where == n.unfinishedKey() && n.job.KeepOptions && !n.run.Revises() {
			return u.Runs
		}
	}
	return nil
}

// targetOf returns the first of the candidates of a group that can read its files.
func (n *source) targetOf(ctx context.Context, g *group) (reading, error) {
	all := n.candidates(g)
	for _, candidate := range all {
		if len(all) == 1 {
			break
		}
		if r, err := n.resultOf(ctx, g, candidate); err != nil || r.unreadable == nil {
			return candidate, err
		}
	}
	return all[0], nil
}

// chooseStep returns the files that this job reads, and those that it leaves to the next one.
func (n *source) chooseStep(ctx context.Context, p partitions, selects selector) (*choice, error) {
	groups := n.groupsIn(p, selects)
	if left := n.runsLeft(); len(left) > 0 {
		groups = n.groupsOf(slices.DeleteFunc(slices.Clone(n.run.Listed), func(f parquet.Found) bool {
			e, _ := n.run.EntryOf(f.Path)
			return !left.Has(int64(e.Run))
		}), nil)
	}
	groups = slices.DeleteFunc(groups, func(g *group) bool { return g.elsewhere })
	targets := map[*group]reading{}
	var leaders []reading
	for _, g := range groups {
		target, err := n.targetOf(ctx, g)
		if err != nil {
			return nil, err
		}
		targets[g] = target
		if !slices.ContainsFunc(leaders, target.equal) {
			leaders = append(leaders, target)
		}
	}
	best := &choice{reading: n.ownReading()}
	for i, leader := range leaders[:min(len(leaders), maxLeaders)] {
		c, err := n.stepWith(ctx, leader, groups, targets, selects)
		if err != nil {
			return nil, err
		}
		if i == 0 || len(c.later) == 0 {
			best = c
		}
		if len(c.later) == 0 {
			break
		}
	}
	return best, n.explainStep(ctx, best, targets, selects)
}

// stepWith divides groups into those that get the rows of their targets from a reading, and the others.
func (n *source) stepWith(ctx context.Context, leader reading, groups []*group, targets map[*group]reading,
	selects selector) (*choice, error) {
	c := &choice{reading: leader}
	for _, g := range groups {
		same, err := n.agree(ctx, g, targets[g], leader, selects)
		if err != nil {
			return nil, err
		}
		// The next job reads all files of a run. Revised files come first, and get this job's run if it reads them.
		waits := slices.ContainsFunc(c.later, func(l *group) bool { return l.revised && l.first.equal(g.first) })
		if same && (!waits || !g.known) {
			c.groups = append(c.groups, g)
		} else {
			c.later = append(c.later, g)
		}
	}
	return c, nil
}

// explainStep adds the notes of a choice. It refuses options for revised files that a later job would not apply.
func (n *source) explainStep(ctx context.Context, c *choice, targets map[*group]reading, selects selector) error {
	own := n.ownReading()
	for _, g := range c.groups {
		if g.revised {
			c.notes = append(c.notes, noteOnRevised(g, targets[g])...)
		} else if !targets[g].equal(own) {
			c.notes = append(c.notes, model.CodeEarlierOptions.Note("the earlier options are kept: "+g.describe(own)))
		}
	}
	for _, g := range slices.Concat(c.groups, c.later) {
		warnings, err := n.warningsOnKept(ctx, g, targets[g])
		if err != nil {
			return err
		}
		c.notes = append(c.notes, warnings...)
	}
	for _, g := range c.later {
		if !g.revised {
			continue
		}
		if same, err := n.agree(ctx, g, targets[g], g.first, selects); err != nil {
			return err
		} else if !same {
			return model.Failf(model.ReasonUser, "again: %s; the named files need different options, so each must keep "+
				"its own: remove the options that differ, and apply them by a later --again",
				g.describe(targets[g]))
		}
	}
	for _, g := range c.later { // the rows of these files are removed now, so the next job must be able to read them
		if r, err := n.resultOf(ctx, g, targets[g]); err != nil {
			return err
		} else if r.unreadable != nil {
			return r.unreadable
		}
	}
	return nil
}

// followPartitioning replaces the unfinished jobs of another partitioning by one for all present partitions.
func (n *source) followPartitioning() {
	own, list := partitionerOf(&n.job), n.run.List
	isOutdated := func(u readlist.Unfinished) bool { return u.Partitioner != own }
	if !slices.ContainsFunc(list.Unfinished, isOutdated) {
		return
	}
	where := partitions{names: model.DirectoryColumns(n.job.PartitionBy)}.conditionForAll()
	list.Unfinished = []readlist.Unfinished{{Where: where, Partitioner: own,
		Command: n.commandAgain(proposal{where: where, keep: true}).Text}}
}

// recordStep sets what the list stores about a choice, and returns a warning if rows are missing after the job.
func (n *source) recordStep(ctx context.Context, c *choice) (model.Notes, error) {
	again := &n.run.Again
	again.Continues, again.Moved = len(n.runsLeft()) > 0, c.moved
	for _, g := range c.groups {
		if changed := c.changes && !g.revised && !g.first.equal(c.reading); changed || again.Continues {
			again.Covers = again.Covers.With(g.runs)
		}
	}
	again.Unfinished = slices.DeleteFunc(readlist.Restarted(n.run.List.Unfinished),
		func(u readlist.Unfinished) bool { return u.Where == n.unfinishedKey() })
	notes, err := n.warningsOf(ctx, again.Unfinished)
	if err != nil || len(c.later) == 0 {
		return notes, err
	}
	again.Later = lists.Set(listing.Paths(filesOf(slices.DeleteFunc(slices.Clone(c.later),
		func(g *group) bool { return !g.revised }))))
	u := readlist.Unfinished{Where: n.unfinishedKey(), Runs: runsOf(c.later), Partitioner: partitionerOf(&n.job),
		Command: n.commandAgain(proposal{where: n.job.Where, keep: true}).Text}
	again.Unfinished = append(again.Unfinished, u)
	return append(notes, model.CodeFilesLeft.Warningf(
		"another job has to read %s with other options, so the partitions lack these rows until the next job has "+
			"ended; if none follows, run: %s", model.NumberOf(int64(len(filesOf(c.later))), "file"),
		u.Command).Proposing(u.Command)), nil
}
