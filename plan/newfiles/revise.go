package newfiles

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/landing"
	"github.com/sluice-engine/sluice/plan/listing"
	"github.com/sluice-engine/sluice/plan/survey"
)

// This file decides whether a job with --again would lose or repeat rows, and which command would not.

// partitionsOfRows returns the directories into which the rows of some files belong, and the survey of these files. It
// reads their partition columns. Both results are nil if there are no files or no partitions.
func (n *source) partitionsOfRows(ctx context.Context, files []parquet.Found,
	where string) ([]string, *survey.Survey, error) {
	if len(files) == 0 || len(n.spec.PartitionBy) == 0 {
		return nil, nil, nil
	}
	r := forSomeFiles(n.request())
	r.Spec.Where, r.Spec.NoShuffle = where, false
	r.Spec.OnBadFile, r.Spec.Widen = model.BadFileFail, false
	l, err := listing.Place(&r.Spec, slices.SortedFunc(slices.Values(files), byPath))
	if err != nil {
		return nil, nil, err
	}
	s, err := survey.Run(ctx, r, l)
	if err != nil {
		return nil, nil, err
	}
	j, err := s.Tasks("check", "check", 1, model.ExecutionStaged)
	if err != nil {
		return nil, nil, err
	}
	counts, err := s.Rows().PartitionRows(ctx, j, runtime.GOMAXPROCS(0))
	return lists.Of(counts, func(c layout.PartitionRows) string { return c.Key.Path }), s, err
}

// withEarlierRows adds the directories to dirs that can have the rows which a revision replaces.
func (n *source) withEarlierRows(dirs []string, p partitions, v landing.Revision) []string {
	for _, written := range n.run.PlacesOf(v) {
		now, anywhere := p.current(written)
		dirs = append(dirs, now...)
		if anywhere {
			break
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(dirs)))
}

// proposal is a job with --again that differs from the present one, if why is set.
type proposal struct {
	why     string
	named   []string // the values of --as-they-are
	where   string
	selects selector
}

// cover makes a proposal select the partitions of the earlier and the present rows of a revision.
func (n *source) cover(ctx context.Context, p partitions, v landing.Revision, job *proposal) error {
	dirs, _, err := n.partitionsOfRows(ctx, v.Files, n.run.List.Writer.Where)
	if err != nil {
		return err
	}
	dirs = n.withEarlierRows(dirs, p, v)
	lacksWhere := job.where == "" && len(p.names) > 0
	if job.selects.hasAll(dirs) && !lacksWhere {
		return nil
	}
	missing := slices.DeleteFunc(slices.Clone(dirs), job.selects.has)
	for _, dir := range p.present { // what the user has selected stays selected
		if job.selects.has(dir) {
			dirs = append(dirs, dir)
		}
	}
	if job.why == "" {
		job.why = "--where must select all partitions with present rows of the named files, and all partitions of the " +
			"runs that read their earlier versions"
		if len(missing) > 0 {
			job.why += ", but it leaves out " + model.NameSome(missing)
		}
	}
	job.where = p.conditionFor(dirs)
	job.selects, err = p.selectorOf(job.where)
	return err
}

// checkAgain refuses a job that would keep outdated rows, or lose rows. The error has the command that does not.
func (n *source) checkAgain(ctx context.Context, p partitions, selects selector) (notes []string, err error) {
	run := n.run
	for _, dir := range p.present {
		if _, err := selects(dir); err != nil {
			return nil, err
		}
	}
	job := proposal{named: n.spec.AsTheyAre, where: n.spec.Where, selects: selects}
	if len(job.named) > 0 {
		if err := n.cover(ctx, p, run.Revised, &job); err != nil {
			return nil, err
		}
	}
	mayReplace := func(written string) bool {
		match, err := job.selects(written) // with an error it selects a part of the rows
		_, anywhere := p.current(written)
		return match || err != nil || anywhere
	}
	gone := run.Gone(mayReplace)
	if gone.Altered > 0 {
		job.why, job.named = n.describeGone(gone), slices.Concat(job.named, run.NamesOf(run.Altered))
		if err := n.cover(ctx, p, run.Revised.With(run.Altered), &job); err != nil {
			return nil, err
		}
		gone = run.Gone(mayReplace)
	}
	losses, err := n.describeOtherRows(ctx)
	remedy := ""
	if gone.Files > gone.Altered {
		losses = append(losses, n.describeGone(gone))
		remedy = ": restore them under any name, name all inputs without patterns or --exclude that leave some out, or " +
			"name files that you have removed with --as-they-are"
	}
	loss := strings.Join(losses, "; ")
	switch {
	case err != nil:
		return nil, err
	case loss != "" && !n.spec.AllowLoss:
		return nil, model.Failf(model.ReasonUser, "again: %s%s; %s", loss, remedy, n.lastResort(job))
	case job.why != "":
		return nil, model.Failf(model.ReasonUser, "again: %s; %s", job.why, n.adviceToReplace(job.named, job.where))
	case loss == "":
		return nil, nil
	}
	run.GiveUp(func(written string) bool {
		now, _ := p.current(written)
		return !selects.hasAll(now)
	})
	return []string{"with --allow-loss the job runs although " + loss}, nil
}

// describeGone returns why files prevent a job.
func (n *source) describeGone(g landing.Gone) string {
	text := fmt.Sprintf("%d of the %d files that %s has read are gone, were replaced, or are not in this input, and may "+
		"have rows in these partitions, which would be lost", g.Files, g.Of, n.spec.Out)
	if g.Earlier > 0 {
		text += fmt.Sprintf(" (%d of them: earlier versions of files that a later job has read or marked)", g.Earlier)
	}
	return text
}

// describeOtherRows returns why an output without partitions may have rows that come from no file of the list; nil if
// it has none. The names of files do not show that, because a compaction merges the files of all jobs.
func (n *source) describeOtherRows(ctx context.Context) ([]string, error) {
	if len(n.spec.PartitionBy) > 0 || !n.output.Dataset.HasFiles() {
		return nil, nil
	}
	rows, err := n.output.Dataset.CountRows(ctx, n.fs, n.spec.TextOptions)
	if own := n.run.List.Totals().Rows; err == nil && rows != own {
		return []string{fmt.Sprintf("%s has %s, and the jobs with --new have written %d, so other jobs have appended or "+
			"removed rows; it has no partitions, so all rows are replaced, and those of other jobs would be lost",
			n.spec.Out, model.NumberOf(rows, "row"), own)}, nil
	}
	return nil, err
}

// adviseOnAltered adds a command to the reasons of the files that are set aside because they have changed or grown.
func (n *source) adviseOnAltered(ctx context.Context, toTable bool) error {
	run := n.run
	if len(run.Altered.Files) == 0 {
		return nil
	}
	named := run.NamesOf(run.Altered)
	if toTable {
		run.Advise("in a table, record it as read, and then replace its rows by a job with --mode overwrite_partitions or " +
			"overwrite; this command records it: " + n.commandToMark(named))
		return nil
	}
	if err := n.lookAtOutput(ctx); err != nil {
		return err
	}
	filter := run.List.Writer.Where
	if len(run.New) > 0 {
		filter = run.Writer.Where
	}
	problem := ""
	dirs, s, err := n.partitionsOfRows(ctx, run.Altered.Files, filter)
	if isCausedByFiles(err) {
		problem = "first correct this: " + err.Error() + "; then "
	} else if err != nil {
		return err
	}
	p, err := n.partitionsOf(s)
	if err != nil {
		return err
	}
	run.Advise(problem + n.adviceToReplace(named, p.conditionFor(n.withEarlierRows(dirs, p, run.Altered))))
	return nil
}
