package survey

import (
	"context"
	"maps"
	"slices"
	"strconv"

	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/input/landing"
)

// This file finds the files of a change feed that lack the marks, which are the columns of the condition for deletes.

// examineMarks sets Loads, LikeLoads and the unmarked files of Deletes, and returns warnings. bound is the condition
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
	lacked, err := s.lackedMarks(ctx, r, marks, func(file string) bool {
		return guesses || takesNulls || len(tested) > 0 || landing.IsNamedLoad(file)
	})
	if err != nil {
		return nil, err
	}
	lacking := slices.Sorted(maps.Keys(lacked))
	unmarked := lists.Filter(lacking, func(file string) bool { return len(lacked[file]) == len(marks) })
	s.Loads = lists.Filter(unmarked, landing.IsNamedLoad)
	if guesses {
		s.LikeLoads = unmarked
	}
	if takesNulls { // otherwise the nulls of a file that lacks the columns are no deletes
		s.Deletes.Unmarked = unmarked
	}
	if d := s.Schema.Dataset; bound == nil && (d == nil || !slices.ContainsFunc(marks, d.Knows)) {
		return nil, nil // the schema has a warning about the unknown column
	}
	var warnings model.Notes
	for _, name := range tested {
		var without, others []string
		for _, file := range lacking {
			if len(lacked[file]) == len(marks) {
				without = append(without, file)
			} else if slices.Contains(lacked[file], name) {
				others = append(others, file)
			}
		}
		warnings = slices.Concat(warnings, warnOfLackedTest(name, without, "no row is a delete"),
			warnOfLackedTest(name, others, "the test is true for every row"))
	}
	return warnings, nil
}

// warnOfLackedTest returns a warning for some files that lack the column of a test for null. A file of deletes from
// which a writer has left out the nulls looks like a first load, so either reading can be wrong.
func warnOfLackedTest(column string, files []string, effect string) model.Notes {
	if len(files) == 0 {
		return nil
	}
	return model.Notes{model.CodeColumnsDiffer.Warningf("delete_where: the column %s of \"is null\" is missing in %s, "+
		"so %s there: if that is wrong, write the column into every file, even if all its values are null",
		strconv.Quote(column), model.NameSome(files), effect)}
}

// lackedMarks returns the marks that each of the wanted files lacks, by path. It leaves out the files that have all.
func (s *Survey) lackedMarks(ctx context.Context, r *Request, marks []string,
	wanted func(file string) bool) (map[string][]string, error) {
	in := s.Schema.Input
	lacked := make([][]string, len(in.Files))
	o := footers.Options{FS: r.FS, Job: &r.Job, Dataset: r.Output.Dataset, DatasetFooters: r.Output.Footers}
	err := parallel.Each(ctx, footers.FilesAtOnce, len(in.Files), func(i int) error {
		f := &in.Files[i]
		inFile := lists.Without(marks, hive.Names(f.RelPath))
		switch {
		case f.Rewritten || len(inFile) == 0 || !wanted(f.Path):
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
