package embedded

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/filenames"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// examine finds the file that the job replaces. It refuses a job that reads this file among others, because each
// repetition would add the rows of the others again. A shell can have expanded a pattern, so named files count, too.
func (f *singleFile) examine(ctx context.Context, fsys vfs.FS) error {
	own, numFiles := f.amongInputs(ctx, fsys)
	if len(f.spec.Stages) == 0 { // the rows of a query do not show what has become of those that it has read
		f.old.Input, f.old.IsOnlyInput = own, numFiles == 1
	}
	switch {
	case f.old.Input != "" && f.spec.Limit > 0:
		return model.Failf(model.ReasonUser, "limit: %s is also an input, and would lose its other rows: choose another name",
			f.spec.Out)
	case numFiles < 2:
		f.warnOfCopy(ctx, fsys)
	case len(f.spec.UniqueBy) == 0:
		// To leave the file out of the input is no advice: it can have the only copy of older rows.
		return model.Failf(model.ReasonUser, "output %s is among the files of the input, so each repetition would add "+
			"the rows of the others again: choose another name, or merge the rows by a key with --unique-by", f.spec.Out)
	}
	if !f.replaces() {
		return nil
	}
	listed, _ := parquet.ListAll(ctx, fsys, []string{f.spec.Out}, func(string) bool { return false }) // it can be new
	all := slices.Concat(listed.Files, listed.Empty)
	if at := slices.IndexFunc(listing.Paths(all), f.isAt); at >= 0 {
		f.old.Found, f.old.Text = all[at], f.spec.TextOptions
		f.old.AllowsLoss = f.spec.AllowLoss
		f.old.SkipsBad = f.spec.OnBadFile == model.BadFileSkip || f.spec.OnBadRecord == model.BadRecordSkip
	}
	return ctx.Err()
}

// amongInputs returns the path by which the job reads the file that it replaces, and the number of files in that input;
// 0 if there is none. Each input of a query counts by itself, because its SQL says how their rows are combined.
func (f *singleFile) amongInputs(ctx context.Context, fsys vfs.FS) (own string, numFiles int) {
	inputs := [][]string{f.spec.Input}
	for _, paths := range f.spec.Inputs {
		inputs = append(inputs, paths)
	}
	for _, paths := range inputs {
		if !f.replaces() || len(paths) == 0 {
			continue
		}
		found := listing.Paths(f.find(ctx, fsys, paths...))
		if at := slices.IndexFunc(found, f.isAt); at >= 0 && len(found) > numFiles {
			own, numFiles = found[at], len(found)
		}
	}
	return own, numFiles
}

func (f *singleFile) warn(code model.Code, format string, a ...any) {
	f.notes = append(f.notes, code.Warningf(format, a...))
}

// isAt reports whether a path or a URL names the file.
func (f *singleFile) isAt(name string) bool {
	if u, ok := storage.FromPath(name); ok {
		return u.String() == f.spec.Out
	}
	name, err := storage.Absolute(name)
	return err == nil && withoutLinks(name) == f.spec.Out
}

// find lists the files of some inputs of the job. It ignores errors, which the job reports.
func (f *singleFile) find(ctx context.Context, fsys vfs.FS, inputs ...string) []parquet.Found {
	spec := f.spec
	spec.Input = inputs
	job, err := compiled.From(spec)
	if err != nil {
		return nil
	}
	all := func(_ context.Context, _ vfs.FS, list func() ([]parquet.Found, error)) ([]parquet.Found, model.Notes, error) {
		files, err := list()
		return files, nil, err
	}
	found, _, _ := listing.Find(ctx, fsys, &job, all)
	return found
}

// warnOfCopy warns if the file becomes a part of an input that has its format.
func (f *singleFile) warnOfCopy(ctx context.Context, fsys vfs.FS) {
	inputs := slices.Clone(f.spec.Input)
	for _, paths := range f.spec.Inputs {
		inputs = append(inputs, paths...)
	}
	slices.Sort(inputs)
	for _, input := range inputs {
		if f.isAt(input) || !selects(input, f.spec.Out) {
			continue
		}
		found := f.find(ctx, fsys, input)
		other := slices.IndexFunc(listing.Paths(found), func(name string) bool { return !f.isAt(name) })
		if other < 0 {
			continue
		}
		job, _ := compiled.From(f.spec) // the job reports a wrong path
		if format, _ := footers.FormatOf(ctx, fsys, &job, found[other:other+1]); format == f.spec.Format {
			f.warn(model.CodeOutputIsInput, "%s becomes a file of the input %s, whose readers then find the copied rows "+
				"twice: write it to another directory, or remove the files that it replaces", f.spec.Out, input)
			return
		}
	}
}

// selects reports whether an input, which can be a directory or a pattern, would contain a file with an absolute path.
func selects(input, file string) bool {
	input, err := storage.Absolute(input)
	if err != nil {
		return false
	}
	input, file = listing.Resolve(input), listing.Resolve(file)
	if rel, below := strings.CutPrefix(file, strings.TrimSuffix(input, "/")+"/"); below {
		return filenames.Classify(rel) == filenames.Data
	}
	if t, ok := filenames.ParseTemplate(input); ok {
		if input, err = t.Pattern(nil); err != nil {
			return false
		}
	}
	p, err := filenames.Parse(input)
	return err == nil && p.Match(file) && p.Class(path.Base(file)) == filenames.Data
}
