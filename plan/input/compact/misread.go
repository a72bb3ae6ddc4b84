package compact

import (
	"context"
	"errors"
	"math"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/model/units"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// With --unify a compaction examines every file for late codes, which Spark misreads, and selects those that have some.

// HasLateCodes opens a file, and reads its page headers if the footer makes it a suspect. It fails with
// parquet.ErrReadLimit if that takes more than maxReads reads.
func HasLateCodes(fsys vfs.FS, name string, maxReads int) (late bool, err error) {
	f, err := parquet.Open(fsys, name)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if !f.MayHaveLateCodes() {
		return false, nil
	}
	return f.HasLateCodes(maxReads)
}

// findLateCodes marks the faulty files of a directory, whose footers were read.
func (s *Selection) findLateCodes(ctx context.Context, fsys vfs.FS) error {
	suspects := s.filter(func(f *file) bool { return f.err == nil && f.suspect })
	return parallel.Each(ctx, footers.FilesAtOnce, len(suspects), func(i int) (err error) {
		f := suspects[i]
		f.layout.LateCodes, err = HasLateCodes(fsys, f.found.Path, math.MaxInt)
		return f.keepDamage(err)
	})
}

// findLateCodes marks the faulty files of a table. It keeps no footers, because most files are not rewritten.
func (t *tableSelection) findLateCodes(ctx context.Context, fsys vfs.FS) error {
	return parallel.Each(ctx, footers.FilesAtOnce, len(t.files), func(i int) (err error) {
		f := &t.files[i]
		if f.usable() {
			f.lateCodes, err = HasLateCodes(fsys, f.entry.Location, math.MaxInt)
		}
		return f.keep(err)
	})
}

// repairNotes returns the notes of a job on files with late codes. late has an element for each file, and later counts
// the files that are left to the next job.
func repairNotes(parts []layout.Compaction, late []bool, later int64) (notes model.Notes) {
	chosen := lists.Count(chosenOf(parts), func(i int) bool { return late[i] })
	if chosen > 0 {
		notes = append(notes, model.CodeSparkMisreads.Notef(
			"the input has %s that Spark misreads: repeat what Spark has computed from it",
			units.Counted(chosen, "file")))
	}
	if left := lists.Count(late, func(is bool) bool { return is }) - chosen; left > 0 && later == 0 {
		notes = append(notes, model.CodeSparkMisreads.Warningf("Spark still misreads %s that this job leaves unchanged; "+
			"--dry-run shows the reason for each partition", units.Counted(left, "file")))
	}
	return notes
}

// suspectNotes returns a note if a compaction without --unify replaces suspects, which a status cannot find afterwards.
// Their page headers are not read, because that would cost a request for each.
func suspectNotes(job *compiled.Job, parts []layout.Compaction, isSuspect func(file int) bool) model.Notes {
	n := lists.Count(chosenOf(parts), isSuspect)
	if n == 0 || job.Unify {
		return nil
	}
	return model.Notes{model.CodeSparkMisreads.Notef(
		"the input has %s of a release before 0.6.0 that Spark may have misread: check what Spark has computed from it",
		units.Counted(n, "file"))}
}
