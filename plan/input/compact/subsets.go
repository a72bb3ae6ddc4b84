package compact

import (
	"cmp"
	"path"

	"github.com/sluice-engine/sluice/dataset/names"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// subsetOf returns the beginning of a file's name that names its subset, such as "train-"; "" if it has none.
func subsetOf(file string) string { return names.Subset(path.Base(file)) }

// bySubset divides groups of files, so that each has the files of one subset. A job merges one of them.
func (s *Selection) bySubset(groups [][]int) (divided [][]int) {
	for _, group := range groups {
		places := map[string]int{}
		for _, i := range group {
			subset := subsetOf(s.files[i].found.RelPath)
			if _, known := places[subset]; !known {
				places[subset], divided = len(divided), append(divided, nil)
			}
			divided[places[subset]] = append(divided[places[subset]], i)
		}
	}
	return divided
}

// inSubset returns the pattern for the files that replace some files of one subset.
func inSubset(pattern model.FileName, files []parquet.Found) model.FileName {
	if subsetOf(files[0].RelPath) == "" {
		return pattern
	}
	replaced := lists.Of(files, func(f parquet.Found) string { return path.Base(f.RelPath) })
	return model.FileName(names.InSubset(string(cmp.Or(pattern, model.DefaultFileName)), replaced))
}
