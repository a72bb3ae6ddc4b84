package names

import (
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/sluice-engine/sluice/dataset/hive"
)

// maxStem leaves room in a name for a UUID and an ending.
const maxStem = hive.MaxName - 56

// Place returns the same text for a file of a dataset and for the file that replaces it under its name. That one can
// have another ending and other spellings of its partition, and lacks the directories that are no columns.
func Place(file string) string {
	var place []string
	for dir := range strings.SplitSeq(path.Dir(file), "/") {
		if column, value, _, ok := hive.ParseDir(dir); ok {
			_, value = hive.Meaning(value)
			place = append(place, column+"="+value)
		}
	}
	stem, _ := Split(path.Base(file))
	return strings.Join(append(place, stem), "/")
}

// CanKeep reports whether a job with some partition columns can write each of kept again under its name, without
// meeting another one of all files of the dataset.
func CanKeep(kept, all, columns []string) bool {
	numFiles := map[string]int{}
	for _, file := range all {
		numFiles[Place(file)]++
	}
	return !slices.ContainsFunc(kept, func(file string) bool {
		stem, _ := Split(path.Base(file))
		return numFiles[Place(file)] > 1 || !slices.Equal(hive.Names(file), columns) || len(stem) > maxStem ||
			!utf8.ValidString(stem)
	})
}
