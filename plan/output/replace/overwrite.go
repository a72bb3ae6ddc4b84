package replace

import (
	"maps"
	"slices"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/storage/filenames"
)

// overwritten returns the files that an overwrite of a whole output removes.
func overwritten(s Findings, old []layout.OldFile,
	dropsKeys bool) (files []layout.OldFile, notes model.Notes, err error) {
	read, inPlace := ownInput(s), listing.ReplacesInput(&s.Job)
	if s.Job.QueriesOutput() {
		read, inPlace = queried(old), true
	}
	if err := checkNoProject(s.Job.Out, old, read); err != nil {
		return nil, nil, err
	}
	var spared []string
	for _, f := range old {
		seen, isRead := read[f.Path]
		delete(read, f.Path)
		switch {
		case isRead && seen.SameVersion(f):
			f.Fate, f.Rows = seen.Fate, seen.Rows
		case !isRead && publish.IsSpared(f.Path):
			spared = append(spared, f.Path)
			continue
		case inPlace:
			if err := checkUnread(s.Job.Out, f); err != nil {
				return nil, nil, err
			}
		}
		files = append(files, f)
	}
	if len(read) > 0 {
		return nil, nil, changedMeanwhile(s.Job.Out, slices.Min(slices.Collect(maps.Keys(read))), "removed")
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
func queried(old []layout.OldFile) map[string]layout.OldFile {
	read := map[string]layout.OldFile{}
	for _, f := range old {
		isInput := publish.IsData(f) || commit.IsEmptyFile(f.Path)
		if _, isCompanion := filenames.ValuesOf(f.Path); isInput && !publish.IsSpared(f.Path) && !isCompanion {
			f.Fate = layout.Consumed
			read[f.Path] = f
		}
	}
	return read
}

// checkUnread refuses a file that can have rows, and that an overwrite of its own input does not read. The job would
// remove the only copy of these rows.
func checkUnread(out string, f layout.OldFile) error {
	const unread = "the job replaces all files in its input %s, but does not read %s, which by its name %s: " +
		"move this file, or choose another --out"
	_, isCompanion := filenames.ValuesOf(f.Path)
	switch class := filenames.Classify(f.Path); {
	case class == filenames.Unfinished || class == filenames.Backup:
		return model.Failf(model.ReasonUser, unread, out, f.Path, "is unfinished or a backup")
	case !parquet.Visible(f.Path, f.Size):
		return nil
	case isCompanion:
		return model.Failf(model.ReasonUser, unread, out, f.Path, "has the keys or headers of Kafka messages")
	}
	return changedMeanwhile(out, f.Path, "added or changed")
}

func changedMeanwhile(out, file, how string) error {
	return model.Failf(model.ReasonConflict,
		"%s in %s was %s while the job was planned, and the job replaces its input: run the job again", file, out, how)
}
