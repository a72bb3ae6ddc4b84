package listing

import (
	"strings"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/filenames"
)

// exclusion has the patterns of --exclude.
type exclusion struct {
	texts    []string
	patterns []filenames.Pattern
	used     []bool // by pattern: it matched a file or directory
}

func newExclusion(texts []string) (*exclusion, error) {
	e := &exclusion{texts: texts, used: make([]bool, len(texts))}
	for _, text := range texts {
		// As in rsync and .gitignore, a pattern without a '/' before its end matches names at every level, and a '/' at the
		// beginning stands for the directory of the input.
		inner := strings.TrimPrefix(strings.TrimPrefix(text, "./"), "/")
		if !strings.Contains(strings.TrimSuffix(text, "/"), "/") {
			inner = filenames.AllLevels + "/" + text
		}
		p, err := filenames.Parse(inner)
		if err != nil || text == "" {
			return nil, model.Failf(model.ReasonUser,
				"exclude: %q is not a pattern: use names with *, ? and [a-z], such as '*.txt'", text)
		}
		e.patterns = append(e.patterns, p)
	}
	return e, nil
}

// matches reports whether a pattern matches the path of a file below the input, or a directory above the file.
func (e *exclusion) matches(rel string) bool {
	matched := false
	for i, p := range e.patterns {
		if p.Match(rel) {
			e.used[i], matched = true, true
		}
	}
	return matched
}

// from removes the files that a pattern matches.
func (e *exclusion) from(all parquet.Listing) (parquet.Listing, error) {
	if len(e.patterns) == 0 {
		return all, nil
	}
	without := func(found []parquet.Found) []parquet.Found {
		return lists.Filter(found, func(f parquet.Found) bool { return !e.matches(f.RelPath) })
	}
	files := len(all.Files)
	all = parquet.Listing{Files: without(all.Files), Empty: without(all.Empty), LeftOut: without(all.LeftOut)}
	if len(all.Files) == 0 && files > 0 {
		return all, model.Failf(model.ReasonUser, "exclude: %q leaves out all %d files of the input", e.texts, files)
	}
	return all, nil
}

// notes names the patterns that match nothing. Names that are never read may be excluded as well.
func (e *exclusion) notes() model.Notes {
	var notes model.Notes
	for i, text := range e.texts {
		name := strings.Trim(text, "/")
		if !e.used[i] && filenames.Classify(name) == filenames.Data && filenames.Classify(name+"/") == filenames.Data {
			notes = append(notes,
				model.CodeUnusedOption.Note(
					"--exclude "+quote.Always(text)+" leaves out nothing, because it matches no file or directory in the input"))
		}
	}
	return notes
}
