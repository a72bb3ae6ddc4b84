package compact

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/model"
)

// A dataset for machine learning has its subsets in one folder, and only the file names tell them apart. Merged
// files would train a model on its test rows. So each job merges one subset, and its files begin with the same word.

// subsetWords matches the word that names a subset.
const subsetWords = `(?:train|test|validation)-`

// oneShard follows that word in place of the numbers of a shard. If any file of a folder has such numbers, the library
// of Hugging Face reads only the files that have them.
const oneShard = "00000-of-00001-"

var (
	subsetName = lazy.Regexp(`^` + subsetWords)
	shardName  = lazy.Regexp(`^` + subsetWords + `\d{5}-of-\d{5}`)
)

// subsetOf returns the beginning of a file's name that names its subset, such as "train-"; "" if it has none.
func subsetOf(file string) string { return subsetName().FindString(path.Base(file)) }

// bySubset divides groups of files, so that each has the files of one subset.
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
	prefix := subsetOf(files[0].RelPath)
	if prefix == "" || strings.HasPrefix(string(pattern), prefix) {
		return pattern
	}
	if slices.ContainsFunc(files, func(f parquet.Found) bool { return shardName().MatchString(path.Base(f.RelPath)) }) {
		prefix += oneShard
	}
	return model.FileName(prefix) + cmp.Or(pattern, model.DefaultFileName)
}
