package replace

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/names"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage/filenames"
)

// sourceSuffixes are those of programs and notebooks, in lower case. The manual lists them.
var sourceSuffixes = lists.Set(strings.Fields(`.py .ipynb .r .rmd .qmd .jl .sql .scala .java .kt .go .rs .c .cc .cpp .h
	.cs .js .ts .rb .php .sh .ps1 .sas`))

// checkNoProject refuses to overwrite a directory that is more than one dataset. read are the files that the job reads.
func checkNoProject(out string, old []layout.OldFile, read map[string]layout.OldFile) error {
	what, them := projectIn(old, read)
	if what == "" {
		return nil
	}
	return model.Failf(model.ReasonUser, "output %s contains %s, which --mode overwrite would remove: give the dataset "+
		"a directory of its own with --out, or move %s", out, what, them)
}

// projectIn describes the files that show an output to be more than one dataset, and returns the words that refer to
// them afterwards. Both are "" if there are none.
func projectIn(old []layout.OldFile, read map[string]layout.OldFile) (what, them string) {
	hasInput := map[string]bool{}
	for name := range read {
		for dir := path.Dir(name); !hasInput[dir]; dir = path.Dir(dir) {
			hasInput[dir] = true
		}
	}
	for _, f := range old {
		if publish.IsDocument(f.Path) {
			continue
		}
		if sourceSuffixes[strings.ToLower(path.Ext(f.Path))] {
			return "source code or notebooks, such as " + f.Path, "these files"
		}
		if dir := datasetOf(f.Path); dir != "" && !hasInput[dir] {
			return "another dataset, " + dir, "the other one"
		}
	}
	return "", ""
}

// datasetOf returns the directory of another dataset of Sluice that a file of an output shows, or "".
func datasetOf(file string) string {
	dir, name := path.Split(file)
	levels := strings.Split(dir, "/")
	if i := slices.IndexFunc(levels, func(n string) bool { return strings.Contains(n, "=") }); i >= 0 {
		levels = levels[:i]
	}
	dataset := path.Join(levels...)
	if dataset == "" || filenames.Classify(dir) != filenames.Data {
		return ""
	}
	if names.IsOwn(name) || publish.IsMarker(name) || commit.IsEmptyFile(name) {
		return dataset
	}
	return ""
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
