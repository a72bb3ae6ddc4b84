package embedded

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/publish/removal"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/filenames"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Effects describes how a single file changes the data that exists at its place.
type Effects struct {
	// Removed describes the file that is replaced; nil if there is none.
	Removed *model.Removal
	Notes   model.Notes
}

// examine sets the effects of the file. It refuses a job that finds the file that it replaces among others in a
// directory or by a pattern: each repetition would add the rows of the others again. A shell can have expanded the
// pattern, so a named file only gets a warning.
func (f *singleFile) examine(ctx context.Context, fsys vfs.FS) error {
	var found []parquet.Found
	if f.replaces() && len(f.spec.Input) > 0 {
		found = f.find(ctx, fsys, f.spec.Input...)
	}
	isInput := slices.ContainsFunc(listing.Paths(found), f.isAt)
	switch {
	case len(found) < 2 || !isInput:
		f.warnOfCopy(ctx, fsys)
	case slices.ContainsFunc(f.spec.Input, f.isAt):
		f.warn(model.CodeOutputIsInput, "%s is also an input, so it keeps its rows next to the new ones", f.spec.Out)
	default:
		return model.Failf(model.ReasonUser, "output %s is among the files of the input, so its old rows would be "+
			"written again: leave it out with --exclude %s, or choose another name", f.spec.Out,
			quote.Word(path.Base(f.spec.Out)))
	}
	if !f.replaces() {
		return nil
	}
	return f.measureOld(ctx, fsys, isInput)
}

func (f *singleFile) warn(code model.Code, format string, a ...any) {
	f.Notes = append(f.Notes, code.Warningf(format, a...))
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

// measureOld describes the file that the job replaces, if it exists. isInput states that the job reads this file.
func (f *singleFile) measureOld(ctx context.Context, fsys vfs.FS, isInput bool) error {
	listed, _ := parquet.ListAll(ctx, fsys, []string{f.spec.Out}, func(string) bool { return false }) // it can be new
	all := slices.Concat(listed.Files, listed.Empty)
	at := slices.IndexFunc(listing.Paths(all), f.isAt)
	if at < 0 {
		return nil
	}
	old := removal.File{Path: all[at].Path, Bytes: all[at].Size, ETag: all[at].ETag, Partition: ".", Key: ".",
		Rows: removal.Unknown, Carried: isInput && f.spec.Where == ""}
	kept := removal.Written{}
	if isInput {
		if loss := f.warnOfLoss(ctx, fsys); loss.Counted {
			old.Rows, old.Carried = loss.Rows, true
			kept.Add(old.Key, loss.Rows-loss.DroppedRows, 0)
		}
	}
	var whole layout.Replacement
	partitions, err := removal.Count(ctx, fsys, &whole, []removal.File{old}, nil, f.spec.TextOptions)
	if len(kept) == 0 && len(partitions) > 0 {
		kept.Add(old.Key, partitions[0].Carried, 0)
	}
	f.Removed = removal.Sum(&whole, partitions, kept)
	if !isInput {
		f.replaced = partitions
	}
	return err
}

// warnOfShrinking warns if the new file is far smaller than the one that it replaces.
func (f *singleFile) warnOfShrinking(now removal.Size) {
	f.Notes = slices.Concat(removal.WarningsOnTotal(f.replaced, now), f.Notes)
}

// foreseeShrinking is warnOfShrinking for a plan. It ignores errors, which the plan reports.
func (f *singleFile) foreseeShrinking(ctx context.Context, fsys vfs.FS) {
	if len(f.replaced) == 0 || len(f.spec.Stages) > 0 {
		return
	}
	if s, err := plan.Look(ctx, f.planned(), survey.Request{FS: fsys}); err == nil {
		if rows := plan.NewRows(ctx, s); rows != removal.Unknown {
			f.warnOfShrinking(removal.Size{Rows: rows})
		}
	}
}

// warnOfLoss warns of the columns and rows that the job drops from a file that is its own input.
func (f *singleFile) warnOfLoss(ctx context.Context, fsys vfs.FS) (loss plan.Loss) {
	if len(f.spec.Select) == 0 && f.spec.Where == "" {
		return loss
	}
	spec := f.planned()
	spec.Input, spec.Exclude = []string{f.spec.Out}, nil
	// The file alone can fail where the job does not, for example if only another input has a selected column.
	loss, err := plan.LossOf(ctx, fsys, spec)
	if err != nil {
		f.warn(model.CodeDataRemoved, "the job replaces its input: the columns and rows that --select or --where drop "+
			"do not remain in %s", f.spec.Out)
		return plan.Loss{}
	}
	if len(loss.Columns) > 0 {
		f.warn(model.CodeDataRemoved, "--select drops %s, and the job replaces its input: %s no longer has %s",
			model.NumberOf(int64(len(loss.Columns)), "column"), f.spec.Out, strings.Join(loss.Columns, ", "))
	}
	asWarning := func(n model.Note) model.Note { return n.Code.Warning(n.Text) }
	f.Notes = append(f.Notes, lists.Of(layout.DroppedNotes(f.spec.Out, loss.DroppedRows, loss.Rows), asWarning)...)
	return loss
}
