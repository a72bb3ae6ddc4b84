package replace

import (
	"cmp"
	"maps"
	"slices"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/output/loss"
	"github.com/sluice-engine/sluice/storage/filenames"
)

// overwritten returns the files that an overwrite of a whole output removes.
func overwritten(s Findings, old []layout.OldFile,
	dropsKeys bool) (files []layout.OldFile, notes model.Notes, err error) {
	read, isSpared := ownInput(s), publish.SparedIn(s.Job.Glue != nil)
	if s.Job.QueriesOutput() {
		read = queried(old, isSpared)
	}
	var spared []string
	for _, f := range old {
		seen, isRead := read[f.Path]
		delete(read, f.Path)
		switch {
		case isRead && seen.SameVersion(f):
			f.Fate, f.Rows = seen.Fate, seen.Rows
		case !isRead && isSpared(f.Path):
			spared = append(spared, f.Path)
			continue
		}
		files = append(files, f)
	}
	if len(read) > 0 {
		return nil, nil, loss.ChangedMeanwhile(s.Job.Out, slices.Min(slices.Collect(maps.Keys(read))), "removed")
	}
	if !dropsKeys {
		files = withoutValidMarkers(&s.Job, files)
	}
	return files, append(notesOnSpared(spared), notesOnOtherFormats(s.Job.Format, files)...), nil
}

// notesOnOtherFormats names the dropped files of another format than the new ones. Files such as metrics.json look like
// data, but may be all that is left of some work.
func notesOnOtherFormats(format model.Format, files []layout.OldFile) model.Notes {
	var names []string
	for _, f := range files {
		if own, known := formats.Of(f.Path); known && own != format && f.Fate == layout.Dropped && publish.IsData(f) {
			names = append(names, f.Path)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return model.Notes{model.CodeOtherFiles.Note("the overwrite also removes data files of another format: " +
		model.NameSome(names))}
}

// ownInput returns the files of the output that a job reads, by their paths.
func ownInput(s Findings) map[string]layout.OldFile {
	fate := layout.Carried
	dropsRows := s.Job.Where != "" || s.Changes.Supersedes
	if dropsRows && !readsOnlyOutput(&s.Job) { // the new rows do not show how many old ones stay
		fate = layout.Consumed
	}
	read := map[string]layout.OldFile{}
	for _, root := range listing.ReplacedInputs(&s.Job) {
		for _, f := range readBelow(s, root, fate) {
			read[f.Path] = f
		}
	}
	return read
}

// queried is ownInput for the result of queries that have read an output with the files old.
func queried(old []layout.OldFile, isSpared func(string) bool) map[string]layout.OldFile {
	read := map[string]layout.OldFile{}
	for _, f := range old {
		isInput := publish.IsData(f) || commit.IsEmptyFile(f.Path)
		if _, isCompanion := filenames.ValuesOf(f.Path); isInput && !isSpared(f.Path) && !isCompanion {
			f.Fate = layout.Consumed
			read[f.Path] = f
		}
	}
	return read
}

// notesOnSpared returns the note about the files that an overwrite leaves, if there are any.
func notesOnSpared(files []string) model.Notes {
	if len(files) == 0 {
		return nil
	}
	names := slices.Compact(lists.Of(files, func(f string) string { return cmp.Or(publish.RepositoryOf(f), f) }))
	return model.Notes{model.CodeOtherFiles.Note(
		"the overwrite keeps these files, because their names show that they are not data: " + model.NameSome(names))}
}
