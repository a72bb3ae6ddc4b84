package guard

import (
	"cmp"
	"context"
	"path"
	"slices"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/tableformat"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Listed refuses a job that does not fit all the plain files that its output has. Under the claim no other job adds a
// file, so this listing is the one that counts.
func Listed(ctx context.Context, fsys vfs.FS, s *survey.Survey, p publish.Prepared) error {
	err := cmp.Or(tableformat.OutputOf(s.Job.Spec()).CheckBelow(p.Tables), checkFileName(&s.Job, p.Old))
	if err == nil && !p.Empty {
		err = checkStillEmpty(ctx, fsys, s)
	}
	if err == nil && p.Marked {
		err = checkZone(ctx, fsys, s)
	}
	return err
}

// checkFileName refuses a pattern without a UUID if the output has files, which old lists. A new file could take the
// name of an old one, and a publication relies on having both at the same time, unless it overwrites by name.
func checkFileName(job *compiled.Job, old []layout.OldFile) error {
	if !needsNoFiles(job.FileName) || job.NeedsEmpty() {
		return nil
	}
	old = publish.Content(old)
	if len(old) == 0 {
		return nil
	}
	isMarker := func(f layout.OldFile) bool { return publish.IsMarker(f.Path) }
	if job.FileName.FromData() && slices.ContainsFunc(old, isMarker) {
		return model.Failf(model.ReasonUser, "file_name: %q is for a plain directory, and %s is a dataset that remembers "+
			"earlier jobs: choose another --out", job.FileName, job.Out)
	}
	if job.OverwritesByName() {
		return nil
	}
	if job.FileName.HasInput() {
		return model.Failf(model.ReasonUser, "file_name: %q cannot add to a directory in this mode, and %s has files, "+
			"such as %s: choose another --out, or use --mode overwrite, which replaces only the files of these inputs",
			job.FileName, job.Out, old[0].Path)
	}
	if job.FileName.HasValue() {
		return model.Failf(model.ReasonUser, "file_name: %q cannot add to a directory, and %s has files, such as %s: "+
			"choose another --out, or replace the files that fit the pattern with --mode overwrite", job.FileName, job.Out,
			old[0].Path)
	}
	return model.Failf(model.ReasonUser, "file_name: %q has no {uuid}, which only a new or empty directory permits, and "+
		"%s has files, such as %s: add {uuid}, or choose another --out", job.FileName, job.Out, old[0].Path)
}

// NoInputIn refuses an overwrite by name that reads a file of its output, by whatever pattern or link.
func NoInputIn(job *compiled.Job, inputs []*survey.Survey) error {
	out := listing.Resolve(job.Out)
	for _, s := range inputs {
		for _, f := range s.Files() {
			// A link with another name would leave the file that it leads to.
			in := listing.Resolve(f.Path)
			if listing.IsBelow(out, in) && (!replacesItself(job, out, in) || path.Base(in) != path.Base(f.Path)) {
				return holdsInput(job, f.Path)
			}
		}
	}
	return nil
}

func holdsInput(job *compiled.Job, input string) error {
	return model.Failf(model.ReasonUser, "output %s holds the input %s, which a file named %q could replace: "+
		"choose another --out", job.Out, input, job.FileName)
}

func needsNoFiles(p model.FileName) bool { return p.LacksUUID() || p.FromData() }

// FileName refuses such a pattern before the plan spends time on the input.
func FileName(ctx context.Context, fsys vfs.FS, job *compiled.Job) error {
	if !needsNoFiles(job.FileName) {
		return nil
	}
	old, err := existing.AllFiles(ctx, fsys, job.Out)
	if err != nil {
		return err
	}
	return checkFileName(job, old)
}

// checkStillEmpty returns a conflict if the job was planned for an output without files and the output has files now.
// The caller holds the claim on the output, so no other job adds files between this check and the end of this job.
func checkStillEmpty(ctx context.Context, fsys vfs.FS, s *survey.Survey) error {
	if s.Nothing != "" || !s.Job.AddsFiles() || s.Schema.Dataset.HasFiles() {
		return nil
	}
	now, err := existing.List(ctx, fsys, s.Job.Out)
	if now = existing.InLayout(&s.Job, now); err == nil && len(now) > 0 {
		f := model.Failf(model.ReasonConflict,
			"output %s was empty when the job was planned, and has files now, such as %s: run the job again", s.Job.Out,
			now[0].RelPath)
		f.Stale = s.Job.ChangesRows()
		return f
	}
	return err
}
