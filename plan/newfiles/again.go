package newfiles

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/listing"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// noFileLeft is the reason why a job that reads files again has no tasks.
const noFileLeft = "no file of the read list has rows now, so the job only removes rows"

// surveyAgain returns the survey of a job that reads the files of the list again (model.JobSpec.Again).
func (n *source) surveyAgain(ctx context.Context) (*survey.Survey, error) {
	r, err := n.requestAgain()
	if err != nil {
		return nil, err
	}
	var s *survey.Survey
	if len(n.run.Listed) > 0 {
		if s, err = n.surveyListed(ctx, r); err != nil {
			return nil, err
		}
	}
	p, err := n.partitionsOf(s)
	if err != nil {
		return nil, err
	}
	selects, err := p.selectorOf(n.spec.Where)
	if err != nil {
		return nil, err
	}
	notes, err := n.checkAgain(ctx, p, selects)
	switch {
	case err != nil:
		return nil, err
	case s == nil && len(n.spec.AsTheyAre) == 0 && !n.spec.AllowLoss:
		return nil, model.Failf(model.ReasonUser, "again: the output %s has read no rows yet: run the job with --new",
			r.Spec.Out)
	case s == nil:
		s = &survey.Survey{Nothing: noFileLeft, Spec: n.spec, Notes: r.Notes, Landing: n.run}
	}
	s = s.WithNotes(notes...)
	s.ReplacedAgain = func(old []layout.OldFile) ([]layout.OldFile, error) { return n.replaced(old, selects) }
	return s, nil
}

// requestAgain returns the request for the rows of the selected partitions.
func (n *source) requestAgain() (survey.Request, error) {
	r := n.request()
	before := n.run.List.Writer.Where
	var conditions []string
	switch where := r.Spec.Where; {
	case where == "":
	case len(r.Spec.PartitionBy) > 0:
		inRows, err := n.conditionOnRows(where)
		if err != nil {
			return r, err
		}
		conditions = append(conditions, inRows)
	case where != before:
		return r, model.Failf(model.ReasonUser, "where: %s has no partitions, so --again replaces all its rows, and "+
			"selects them as the last job with --new did; run the job without --where: %s", r.Spec.Out,
			n.commandAgain(n.spec.AsTheyAre, "", n.spec.AllowLoss))
	}
	if before != "" {
		conditions = append(conditions, before)
		r.Notes = append(r.Notes, fmt.Sprintf("only rows with %s are read, as by the last job with --new", before))
	}
	r.Spec.Where = strings.Join(conditions, ") and (")
	if len(conditions) > 1 {
		r.Spec.Where = "(" + r.Spec.Where + ")"
	}
	return r, nil
}

// conditionOnRows returns a condition on directories with the names that their columns have in the rows.
func (n *source) conditionOnRows(where string) (string, error) {
	expr, err := filter.Parse(where)
	if err != nil {
		return "", err
	}
	names := model.DirectoryColumns(n.spec.PartitionBy)
	inRows := map[string]string{}
	for _, column := range expr.Columns() {
		i := slices.Index(names, column)
		if i < 0 {
			return "", model.Failf(model.ReasonUser,
				"where: --again replaces whole partitions, and %q is not a partition column of %s: use %s", column, n.spec.Out,
				strings.Join(names, " or "))
		}
		inRows[column] = n.spec.PartitionBy[i]
	}
	return filter.Rename(where, inRows), nil
}

// surveyListed runs the steps on the files that the job reads again.
func (n *source) surveyListed(ctx context.Context, r survey.Request) (*survey.Survey, error) {
	files := n.run.Listed
	l, err := listing.Place(&r.Spec, files)
	if err != nil {
		return nil, err
	}
	vfs.Prefetch(n.fs, listing.Paths(files))
	s, err := survey.Run(ctx, r, l)
	if err != nil {
		return nil, err
	}
	for i, f := range files {
		if hasChanged(f, &s.Files()[i]) {
			return nil, model.Failf(model.ReasonInput, "%s changed while the job was planned: run the job again", f.Path)
		}
	}
	return s, nil
}

// replaced returns the files of the output that are in the partitions which the job reads again.
func (n *source) replaced(old []layout.OldFile, selects selector) (replaced []layout.OldFile, err error) {
	if len(n.spec.PartitionBy) == 0 {
		return n.allDataFiles(old)
	}
	for _, f := range old {
		match, err := selects(path.Dir(f.Path))
		if err != nil {
			return nil, err
		}
		if match || commit.IsSummary(f.Path) {
			replaced = append(replaced, f)
		}
	}
	return replaced, nil
}

// allDataFiles is replaced for an output without partitions. It must have the files whose rows the plan has counted.
func (n *source) allDataFiles(old []layout.OldFile) (replaced []layout.OldFile, err error) {
	counted := map[string]bool{}
	if d := n.output.Dataset; d != nil {
		for _, f := range d.Files {
			counted[f.RelPath] = true
		}
	}
	for _, f := range old {
		switch {
		case counted[f.Path] || commit.IsSummary(f.Path):
			replaced = append(replaced, f)
		case parquet.Visible(f.Path, f.Size):
			return nil, model.Failf(model.ReasonConflict,
				"%s in %s was added while the job was planned, or has another format: run the job again, or move this file",
				f.Path, n.spec.Out)
		}
	}
	return replaced, nil
}
