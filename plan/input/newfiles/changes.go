package newfiles

import (
	"context"
	"slices"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/readlist"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/input/landing"
)

// This file keeps a job with --again from undoing a delete, an upsert or --unique-by, and messages from recommending
// such a job.

// adviceWithoutAgain is what remains if files cannot be read again.
const adviceWithoutAgain = "add corrected rows with --mode upsert, or start again with --mode overwrite instead of " +
	"--again, and then once with --from-now"

// refuseAllChanged refuses a job with --again if no partition of the output may be read again.
func (n *source) refuseAllChanged(ctx context.Context) error {
	switch c, err := n.run.ChangedRows(ctx); {
	case err != nil:
		return err
	case c.Everywhere:
		return model.Failf(model.ReasonUser, "again: jobs with --unique-by have left out or replaced rows of %s, and "+
			"reading the files again could bring these rows into any partition: %s", n.job.Out, adviceWithoutAgain)
	case len(n.job.PartitionBy) == 0 && c.Any():
		return model.Failf(model.ReasonUser, "again: a delete, an upsert or --unique-by has changed rows of %s, and "+
			"this job would undo that: %s", n.job.Out, adviceWithoutAgain)
	}
	return nil
}

// refuseChanged refuses a job with --again that replaces a partition in which single rows were changed.
func (n *source) refuseChanged(ctx context.Context, p partitions, selects selector) error {
	c, err := n.run.ChangedRows(ctx)
	if err != nil {
		return err
	}
	mayReplace := p.mayReplace(selects)
	changed := slices.DeleteFunc(c.Changed(), func(dir string) bool { return !mayReplace(dir) })
	if len(changed) == 0 {
		return nil
	}
	where := "of " + model.NameSome(changed) + " in " + n.job.Out
	if publish.IsHashed(changed[0]) {
		where = "of a partition of " + n.job.Out + " whose name is no longer known"
	} else if _, anywhere := p.current(changed[0]); anywhere {
		where = "of " + n.job.Out + " before it got its present partitions"
	}
	return model.Failf(model.ReasonUser, "again: a delete, an upsert or --unique-by has changed rows %s, and this "+
		"job would undo that: %s", where, adviceWithoutAgain)
}

// adviceToMark is for altered files whose earlier rows cannot be replaced by those of the files.
func (n *source) adviceToMark(named []string) model.Phrase {
	return model.Phrasef("its rows cannot be replaced after a delete, an upsert or --unique-by: deliver the changes in "+
		"another file, and record this one as read: %s", n.commandToMark(named))
}

// warningsOf returns the warnings about unfinished partitions.
func (n *source) warningsOf(ctx context.Context, all []readlist.Unfinished) (model.Notes, error) {
	if len(all) == 0 {
		return nil, nil
	}
	c, err := n.run.ChangedRows(ctx)
	return landing.WarnOfUnfinished(all, c.Any() || n.job.ChangesRows()), err
}
