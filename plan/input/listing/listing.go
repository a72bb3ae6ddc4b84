// Package listing finds the input files of a job, and decides which parts of their paths are columns. It opens no data
// file.
package listing

import (
	"context"
	"errors"
	"path"
	"slices"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/tableformat"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/storage/filenames"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Listing is a set of input files. Any source of files can make one with Place.
type Listing struct {
	// Files have a RelPath whose name=value directories are columns.
	Files   []parquet.Found
	Placing Placing
	// InputOf has the index of the input that contains each file, by path. Only List sets it.
	InputOf map[string]int
}

// List lists the input of a job. in keeps the files of tables out of the listing. outDir is the directory of the
// output if that has plain files, else "". notes describe the files that are left out; they are set after an error as
// well. The files are ordered by path; a job that keeps the order of rows, or in which the later row of a key wins,
// has those of each input together, in the order of the inputs.
func List(ctx context.Context, fsys vfs.FS, job *compiled.Job, in tableformat.Input,
	outDir string) (l Listing, notes model.Notes, err error) {
	found, inputOf, notes, err := find(ctx, fsys, job, in.List)
	if (job.KeepsOrder() && outDir != "") || len(job.UniqueBy) > 0 {
		slices.SortStableFunc(found, func(a, b parquet.Found) int { return inputOf[a.Path] - inputOf[b.Path] })
	}
	if err == nil {
		l, err = placeFor(job, found, outDir)
		l.InputOf = inputOf
	}
	return l, notes, err
}

// Chooser returns the files that a job reads, and notes for the user. list returns all data files of the input.
type Chooser func(ctx context.Context, fsys vfs.FS,
	list func() ([]parquet.Found, error)) ([]parquet.Found, model.Notes, error)

// Find lists the data files of a job's input, as they are before or after a publication, never in the middle of one.
// notes describe the files that are left out.
func Find(ctx context.Context, fsys vfs.FS, job *compiled.Job,
	choose Chooser) (found []parquet.Found, notes model.Notes, err error) {
	found, _, notes, err = find(ctx, fsys, job, choose)
	return found, notes, err
}

// find is Find, and also returns the index of the input that contains each file, by path.
func find(ctx context.Context, fsys vfs.FS, job *compiled.Job,
	choose Chooser) (found []parquet.Found, inputOf map[string]int, notes model.Notes, err error) {
	excluded, err := newExclusion(job.Exclude)
	if err != nil {
		return nil, nil, nil, err
	}
	var all parquet.Listing
	var companionNotes []string
	settled := publish.Settled
	if job.InPlace() {
		settled = publish.SettledNextToWriters
	}
	list := func() ([]parquet.Found, error) {
		visible, err := settled(fsys, job.Input, func() (found []parquet.Found, err error) {
			if all, err = parquet.ListAll(ctx, fsys, job.Input, excluded.matches); err == nil {
				inputOf = all.InputOf
				all, err = excluded.from(all)
			}
			all.Files, companionNotes = (&parquet.Companions{Inputs: job.Input}).Remove(all.Files)
			return all.Files, err
		})
		if err == nil && len(visible) == 0 && len(all.Files) > 0 { // as after a committed delete of all rows
			err = model.Failf(model.ReasonUser, "input %s %w", model.NameSome(job.Input), model.ErrNoFiles)
		}
		return visible, err
	}
	defer func() {
		leftOut := slices.Concat(filenames.Notes(Paths(all.LeftOut)), companionNotes)
		notes = slices.Concat(noteEmpty(all.Empty), model.CodeFileLeftOut.Notes(leftOut), excluded.notes(), notes)
	}()
	if found, notes, err = choose(ctx, fsys, list); err == nil {
		err = refusePages(fsys, job, found)
	}
	return found, inputOf, notes, err
}

// FindWanted lists the data files of an input that wanted accepts. Unlike Find it does not wait until the input is
// unchanged: it is for a landing zone, where the next job reads a file that a listing lacks. in keeps the files of
// tables out of the listing.
func FindWanted(ctx context.Context, fsys vfs.FS, job *compiled.Job, in tableformat.Input,
	wanted func(parquet.Found) bool) (all parquet.Listing, notes model.Notes, err error) {
	excluded, err := newExclusion(job.Exclude)
	if err != nil {
		return all, nil, err
	}
	var companionNotes []string
	lister := func(wanted func(parquet.Found) bool) func() ([]parquet.Found, error) {
		return func() (_ []parquet.Found, err error) {
			companions := &parquet.Companions{Inputs: job.Input, Arriving: true}
			all, err = parquet.ListSome(ctx, fsys, job.Input, excluded.matches, func(f parquet.Found) bool {
				companions.See(f)
				return wanted(f)
			})
			if err != nil {
				return nil, err
			}
			isExcluded := func(f parquet.Found) bool { return excluded.matches(f.RelPath) }
			all.LeftOut = slices.DeleteFunc(all.LeftOut, isExcluded)
			all.Missing = slices.DeleteFunc(all.Missing, func(file string) bool { return excluded.matches(path.Base(file)) })
			all.Files, companionNotes = companions.Remove(slices.DeleteFunc(all.Files, isExcluded))
			return publish.Committed(fsys, job.Input, all.Files)
		}
	}
	in.Whole = lister(func(parquet.Found) bool { return true })
	found, notes, err := in.List(ctx, fsys, lister(wanted))
	all.Files = found
	return all, slices.Concat(notes, model.CodeFileLeftOut.Notes(companionNotes)), err
}

// LacksRows reports whether a plan has failed only because its input is JSON without rows, which shows no columns.
// Files of 0 bytes in other formats are incomplete.
func LacksRows(ctx context.Context, fsys vfs.FS, job *compiled.Job, failure error) bool {
	if !errors.Is(failure, model.ErrNoFiles) {
		return errors.Is(failure, model.ErrNoRows)
	}
	all, err := parquet.ListSome(ctx, fsys, job.Input, nil, func(parquet.Found) bool { return true })
	if err != nil || len(all.Empty) == 0 || len(all.Files)+len(all.LeftOut) > 0 {
		return false
	}
	return !slices.ContainsFunc(all.Empty, func(f parquet.Found) bool {
		named, _ := formats.Of(f.Path)
		return named != model.FormatNDJSON
	})
}

// noteEmpty returns a note about the files of 0 bytes, which an interrupted writer leaves.
func noteEmpty(empty []parquet.Found) model.Notes {
	switch len(empty) {
	case 0:
		return nil
	case 1:
		return model.Notes{model.CodeFileLeftOut.Notef("the input file %s is empty (0 bytes) and has no rows", empty[0].Path)}
	}
	return model.Notes{model.CodeFileLeftOut.Notef("%d input files are empty (0 bytes) and have no rows: %s", len(empty),
		model.NameSome(Paths(empty)))}
}

// Paths returns the paths of files.
func Paths(found []parquet.Found) []string {
	return lists.Of(found, func(f parquet.Found) string { return f.Path })
}

// RelPaths returns the paths of files below their inputs.
func RelPaths(found []parquet.Found) []string {
	return lists.Of(found, func(f parquet.Found) string { return f.RelPath })
}
