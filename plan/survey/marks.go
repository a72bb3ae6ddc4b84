package survey

import (
	"context"
	"maps"
	"slices"

	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/names"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/input/footers"
)

// This file finds the files of a change feed that lack the marks, which are the columns of the condition for deletes.

// examineMarks sets LikeLoads and the unmarked files of Deletes, and returns warnings. bound is the condition
// for deletes; nil if no file has a mark.
func (s *Survey) examineMarks(ctx context.Context, r *Request, bound *filter.Filter) (model.Notes, error) {
	if s.Job.DeleteWhere == "" {
		return nil, nil
	}
	condition, err := filter.Parse(s.Job.DeleteWhere)
	if err != nil {
		return nil, err
	}
	marks, tested, records := condition.Columns(), condition.TestedIsNull(), s.Schema.Input.Records
	// Writers of JSON leave out the fields that are null, so only its name makes such a file a first load.
	guesses := bound != nil && len(s.Job.NewestBy) == 0 && (records == nil || records.Format != model.FormatNDJSON)
	takesNulls := bound != nil && bound.TakesNulls()
	if !guesses && !takesNulls && len(tested) == 0 {
		return nil, nil
	}
	lacked, err := s.lackedMarks(ctx, r, marks)
	if err != nil {
		return nil, err
	}
	unmarked := lists.Filter(slices.Sorted(maps.Keys(lacked)),
		func(file string) bool { return len(lacked[file]) == len(marks) })
	if guesses {
		s.LikeLoads = unmarked
	}
	if takesNulls { // otherwise the nulls of a file that lacks the columns are no deletes
		s.Deletes.Unmarked = unmarked
	}
	if d := s.Schema.Dataset; bound == nil && (d == nil || !slices.ContainsFunc(marks, d.HasSeenMark)) {
		return nil, nil // the schema has a warning about the unknown column
	}
	return s.checkNullTests(tested, lacked, len(marks))
}

// checkNullTests refuses the files that lack the column of a test for null. A file of deletes from which a writer has
// left out the nulls looks like a first load, so either reading can be wrong. Only a job into a new output may well
// have a first load under any name, and gets a warning. lacked has the missing ones of numMarks marks, by path.
func (s *Survey) checkNullTests(tested []string, lacked map[string][]string, numMarks int) (model.Notes, error) {
	d := s.Schema.Dataset
	isFirst := d == nil || (!d.HasFiles() && !d.IsTable())
	var warnings model.Notes
	for _, name := range tested {
		var firstLoads []string
		for _, file := range slices.Sorted(maps.Keys(lacked)) {
			unmarked := len(lacked[file]) == numMarks
			switch {
			case !slices.Contains(lacked[file], name), unmarked && names.IsLoad(file):
			case unmarked && isFirst:
				firstLoads = append(firstLoads, file)
			default:
				return nil, model.Failf(model.ReasonUser, "delete_where: the column %q of \"is null\" is missing in "+
					"%s, so all its rows or none could be deletes: write the column into every file, even if all "+
					"its values are null, or load a file that has no deletes without --delete-where", name, file)
			}
		}
		if len(firstLoads) > 0 {
			warnings = append(warnings, model.CodeColumnsDiffer.Warningf("delete_where: the column %q of \"is null\" "+
				"is missing in %s, so no row is a delete there: that is right for a first load; otherwise write the "+
				"column into every file, even if all its values are null", name, model.NameSome(firstLoads)))
		}
	}
	return warnings, nil
}

// lackedMarks returns the marks that each file lacks, by path. It leaves out the files that have all.
func (s *Survey) lackedMarks(ctx context.Context, r *Request, marks []string) (map[string][]string, error) {
	in := s.Schema.Input
	lacked := make([][]string, len(in.Files))
	o := footers.Options{FS: r.FS, Job: &r.Job, Dataset: r.Output.Dataset, DatasetFooters: r.Output.Footers}
	err := parallel.Each(ctx, footers.FilesAtOnce, len(in.Files), func(i int) error {
		f := &in.Files[i]
		inFile := lists.Without(marks, hive.Names(f.RelPath))
		switch {
		case f.Rewritten || len(inFile) == 0:
		case s.Deletes == nil: // no file has a mark
			lacked[i] = marks
		default:
			missing, own, err := in.Lacked(ctx, o, i, inFile)
			if own != nil { // the file has rows
				lacked[i] = missing
			}
			return err
		}
		return nil
	})
	byPath := map[string][]string{}
	for i, names := range lacked {
		if len(names) > 0 {
			byPath[in.Files[i].Path] = names
		}
	}
	return byPath, err
}
