package survey

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/recordfile"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// This file leaves out the files whose directories rule out the condition of a job. The names alone give only a guess,
// because files, options and the output can give a column another type. So the guess is checked with the finished
// schema, and the survey is repeated if it was wrong.

const (
	// sampledFiles is the number of files that are opened for the types of columns, whatever the condition is.
	sampledFiles = 32
	// sampleGrowth multiplies that number while the form of a date or a number is undecided.
	sampleGrowth = 8
)

// NoRows is the Request.Needed of a reader that wants only the columns.
const NoRows = "\x00"

// LeavesOutFiles reports whether a condition has ruled out some files of the input.
func (s *Survey) LeavesOutFiles() bool { return len(s.ruledOut) > 0 }

// condition returns what all rows meet that the job needs.
func (r *Request) condition() string { return cmp.Or(r.Needed, r.Job.Where) }

// pruning decides which files of a listing are opened.
type pruning struct {
	all []parquet.Found
	// ruledOut has the paths of the files that give the job no rows, and refused those of them that cannot be opened.
	ruledOut, refused map[string]bool
	sampled           int
	// needsFooters states that the columns of every file count, so that a damaged one must not be left out.
	needsFooters bool
	// read has all files, with what the last survey has found in the opened ones.
	read *footers.Input
}

func (p *pruning) isWanted(f parquet.Found) bool   { return !p.ruledOut[f.Path] }
func (p *pruning) isRuledOut(f parquet.Found) bool { return p.ruledOut[f.Path] }

// mayPrune reports whether nothing in a job depends on the files that give it no rows.
func (r *Request) mayPrune(l listing.Listing) bool {
	job := &r.Job
	switch {
	case r.condition() == "" || job.From != compiled.AllFiles || r.Table != nil || r.Landing != nil || r.OneOfMany:
		return false
	case job.Prefer == model.PreferFile: // any file can contradict its directory
		return false
	case job.DeleteWhere != "" || job.ShuffleRows != "" || job.OverwritesByName() || job.FileName.HasInput():
		return false // the order of changes, the order of rows or the names of files follow from all files
	case job.Out == "":
		return true
	}
	// A job that replaces its input must count the rows that it drops.
	out := strings.TrimSuffix(job.Out, "/") + "/"
	return !r.ReplacesFile && !job.InPlace() && !listing.ReplacesInput(job) &&
		!slices.ContainsFunc(l.Files, func(f parquet.Found) bool { return strings.HasPrefix(f.Path, out) })
}

// guessPruning applies a condition to the names of files; nil if they rule out no file. The survey reports what is
// wrong with the names or the condition.
func guessPruning(job *compiled.Job, where string, files []parquet.Found) *pruning {
	paths := listing.RelPaths(files)
	types, _ := job.HiveColumns()
	found, _ := hive.Columns(paths, types, true)
	fields := lists.Of(found, func(c hive.Found) schema.Node { return c.Node })
	root, err := schema.NewGroupNode("directories", arrowparquet.Repetitions.Required, fields, -1)
	if err != nil || len(found) == 0 {
		return nil
	}
	columns := schema.NewSchema(root)
	mayHold := pathTest(job, where, columns, parquet.ColumnNames(columns))
	p := &pruning{all: files, ruledOut: map[string]bool{}, refused: map[string]bool{}, sampled: sampledFiles}
	for _, f := range files {
		if !mayHold(f.RelPath) {
			p.ruledOut[f.Path] = true
		}
	}
	if len(p.ruledOut) == 0 {
		return nil
	}
	return p
}

// saves reports whether leaving out the files saves anything. A sample would read a few small files in any case, and
// the receipt can then count their rows.
func (p *pruning) saves() bool {
	others := lists.Filter(p.all, p.isRuledOut)
	return len(others) > sampledFiles ||
		slices.ContainsFunc(others, func(f parquet.Found) bool { return f.Archived || p.refused[f.Path] }) ||
		lists.Sum(others, func(f parquet.Found) int64 { return f.Size }) > textinfer.SampleBytes
}

// firstFiles returns the number of files from the first one on among which n are not ruled out.
func (p *pruning) firstFiles(n int) int {
	for i, f := range p.all {
		if p.ruledOut[f.Path] {
			continue
		}
		if n--; n < 0 {
			return i
		}
	}
	return len(p.all)
}

// opened returns the files that are not ruled out, and a sample. That does not depend on the condition, so that the
// jobs for different days agree about the types.
func (p *pruning) opened() []parquet.Found {
	online := lists.Filter(p.all, func(f parquet.Found) bool { return !f.Archived })
	sample := lists.Set(listing.Paths(listing.SpreadWithEnds(online, p.sampled)))
	return lists.Filter(p.all, func(f parquet.Found) bool {
		return !p.ruledOut[f.Path] || (sample[f.Path] && !p.refused[f.Path])
	})
}

// sampleMore enlarges the sample, and reports whether that was possible.
func (p *pruning) sampleMore(files int) bool {
	more := p.sampled < len(p.all)
	p.sampled = files
	return more
}

// readOne takes the smallest file of the sample as one that is not ruled out. Tasks drop its rows, and write the output
// of a condition that matches none. It reports whether there was such a file.
func (p *pruning) readOne() bool {
	others := lists.Filter(p.opened(), p.isRuledOut)
	if len(others) == 0 {
		return false
	}
	smallest := others[0]
	for _, f := range others {
		if f.Size < smallest.Size {
			smallest = f
		}
	}
	delete(p.ruledOut, smallest.Path)
	return true
}

// findRefused tries the opened files that are ruled out, and reports whether more of them are refused than was
// known. Listings do not show all kinds of archives, no permissions, and not that a file is still being written.
func (p *pruning) findRefused(ctx context.Context, fsys vfs.FS) bool {
	others := lists.Filter(p.all, p.isRuledOut)
	if p.saves() {
		others = lists.Filter(p.opened(), p.isRuledOut)
	}
	refused := make([]bool, len(others))
	err := parallel.Each(ctx, footers.FilesAtOnce, len(others), func(i int) error {
		refused[i] = p.cannotOpen(fsys, others[i])
		return nil
	})
	known := len(p.refused)
	for i, f := range others {
		if refused[i] {
			p.refused[f.Path] = true
		}
	}
	return err == nil && len(p.refused) > known
}

func (p *pruning) cannotOpen(fsys vfs.FS, f parquet.Found) bool {
	if p.needsFooters || !strings.HasSuffix(f.Path, ".parquet") {
		return errors.Is(recordfile.Source(fsys, f.Path, f.Size).ReadFull(make([]byte, 1), 0), fs.ErrPermission)
	}
	file, err := parquet.Open(fsys, f.Path)
	if err == nil {
		err = file.Close()
	}
	return isRefusal(err)
}

// isRefusal reports whether an error may be that of a file which cannot be opened.
func isRefusal(err error) bool { return errors.Is(err, fs.ErrPermission) || model.IsDamage(err) }

// runPruned is Run for a job whose condition seems to rule out some files.
func runPruned(ctx context.Context, r Request, l listing.Listing, p *pruning) (*Survey, error) {
	unplanned := 0
	if r.FirstFiles > 0 {
		if !p.saves() {
			return (&surveyor{Request: r}).run(ctx, l)
		}
		r.FirstFiles = p.firstFiles(r.FirstFiles)
		unplanned = lists.Count(p.all[r.FirstFiles:], p.isWanted)
		p.all = p.all[:r.FirstFiles]
	}
	// For other purposes, the option does not show the user's choice.
	if r.AllFooters || (r.Purpose == schemas.ForFiles && r.Job.MergeSchema) {
		p.sampled, p.needsFooters = len(p.all), true
	}
	for {
		v := &surveyor{Request: r}
		if p.saves() && (slices.ContainsFunc(p.all, p.isWanted) || p.readOne()) {
			v.pruning = p
		}
		s, err := v.run(ctx, l)
		if isRefusal(err) && p.findRefused(ctx, r.FS) {
			continue
		}
		if !errors.Is(err, fs.ErrPermission) && v.pruning != nil && p.revise(ctx, &r, s, err) {
			continue
		}
		if err == nil {
			s.Unplanned = unplanned
		}
		return s, err
	}
}

// revise reports whether the result of a survey calls for another one. That one opens or reads more files, so the
// repetitions end.
func (p *pruning) revise(ctx context.Context, r *Request, s *Survey, failure error) bool {
	switch {
	case errors.Is(failure, errNoRowsLeft):
		if !p.readOne() {
			clear(p.ruledOut)
		}
		return true
	case failure != nil: // the other files can have the column or the type that an option needs
		reason := model.AsFailure(failure, model.ReasonIO).Reason
		return (reason == model.ReasonUser || reason == model.ReasonInput) && p.sampleMore(len(p.all))
	case p.correct(s, cmp.Or(r.Needed, s.Job.Where)): // the survey has resolved renamed columns
		return true
	case p.read.HasOpenForms():
		return p.sampleMore(p.sampled * sampleGrowth)
	}
	return p.mayLackColumns(ctx, r) && p.sampleMore(len(p.all))
}

// errNoRowsLeft reports that the files which are not ruled out have no rows. Such a plan would be that of an empty
// input, and not that of a condition which matches nothing.
var errNoRowsLeft = errors.New("the files that the condition does not rule out have no rows")

// complete returns what the opened files have shown together with the names of all others.
func (p *pruning) complete(in *footers.Input, renames model.Renames) (*footers.Input, error) {
	if in.Rows == 0 {
		return nil, errNoRowsLeft
	}
	p.read = in.WithUnopened(withRenamedPaths(listing.Listing{Files: p.all}, renames).Files)
	return p.read, nil
}
