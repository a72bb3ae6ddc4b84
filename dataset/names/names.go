// Package names reads the names of files and directories. It does no I/O, and answers three questions:
//
//	Is a name made by a program, or is it data?   Dataset, DirectoriesAreData, IsTime
//	Of which series is it?                        DifferOnlyInDigits, DifferOnlyInTime, Subject, Subset
//	Which of two names is later?                  Order, SortKey, CountsUp
//
// An answer is a guess. So it may keep files apart or refuse a job, but must never change a value or a column.
package names

import (
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/uuidtext"
)

var (
	// ownName matches model.DefaultFileName, also in a bucket or a subset.
	ownName = lazy.Regexp(`^(\d+_0_)?(` + subsetWords + `(` + oneShard + `)?)?part-\d{5,}-` + uuidtext.Pattern +
		`(_\d+)?\.c\d{3,}\.`)
	sparkName = lazy.Regexp(`^part-\d{5,}-` + uuidtext.Pattern + `[-.]c\d{3,}\.`)
)

// IsOwn reports whether a file has the name that Sluice gives by default.
func IsOwn(name string) bool { return ownName().MatchString(name) }

// Data returns those of the files in a directory whose names are data, so that a merge would lose something: readers
// select ACME.parquet, and a scheduler writes 2026-03-02.parquet again. dir is the path of the directory, in which a
// date can begin.
//
// A name is data unless a program has made all that tells it from the others: random ids, moments, the counters of
// writers, and numbers that count. A single file is judged as if it had neighbours with default names.
func Data(dir string, files []string) []string {
	return dataWith(dir, files, func(*series) bool { return false })
}

// dataWith is Data for a directory with some series that count together with those of other directories.
func dataWith(dir string, files []string, continues func(*series) bool) []string {
	all := seriesIn(dir, files)
	if len(all) == 0 && !slices.ContainsFunc(files, subsetName().MatchString) {
		return nil
	}
	hasGaps := slices.ContainsFunc(files, ExplainsGaps)
	for _, s := range all {
		s.mayHaveGaps = hasGaps || (s.lacksNumbers() && continues(s))
	}
	isData := dataAmong(all)
	hasSubsets := slices.ContainsFunc(files, func(name string) bool { return Subset(name) != Subset(files[0]) })
	return lists.Filter(files, func(name string) bool { return isData[name] || (hasSubsets && Subset(name) != "") })
}

// seriesIn returns the series of a directory whose names can be data.
func seriesIn(dir string, files []string) []*series {
	if !slices.ContainsFunc(files, func(name string) bool { return !sparkName().MatchString(name) }) {
		return nil // most files of large datasets, which are spared the other patterns
	}
	// Sluice's names say nothing about the others, whose earlier ones it may have merged.
	return seriesOf(parse(dir, lists.Filter(files, func(name string) bool { return !IsOwn(name) && !ExplainsGaps(name) })))
}

// dataAmong returns the files of the series whose names are data. The words of a series are data if they tell it from
// another one, as in eu-UUID and us-UUID.
func dataAmong(all []*series) map[string]bool {
	labels, sources := map[string]bool{}, map[string]bool{}
	odd := oddAmong(all)
	for _, s := range all {
		if s != odd {
			labels[s.label()] = true
		}
		if s.isUnique() && !s.hasDefaultWords() {
			sources[s.label()] = true
		}
	}
	isData := map[string]bool{}
	for _, s := range all {
		rivals := labels
		if s.isUnique() { // a stream has these files next to those that a compaction of any program has merged
			rivals = sources
		}
		if !s.isMade() || (!s.isAnonymous() && len(rivals) > 1) {
			for _, p := range s.files {
				isData[p.name] = true
			}
		}
	}
	return isData
}

// oddAmong returns the only file that is unlike all others, such as backfill.parquet, or nil. It does not make their
// words data.
func oddAmong(all []*series) *series {
	numTails := map[string]int{}
	for _, s := range all {
		numTails[s.tail()]++
	}
	odd := lists.Filter(all, func(s *series) bool {
		return s.isBare() || (len(s.files) == 1 && !s.isMade() && numTails[s.tail()] == 1)
	})
	if len(odd) != 1 {
		return nil
	}
	return odd[0]
}

// A dataset for machine learning has its subsets in one folder, and only the file names tell them apart. Merged
// files would train a model on its test rows.

// subsetWords matches the word that names a subset.
const subsetWords = `(?:train|test|validation)-`

// oneShard follows that word in place of the numbers of a shard. If any file of a folder has such numbers, the library
// of Hugging Face reads only the files that have them.
const oneShard = "00000-of-00001-"

var (
	subsetName = lazy.Regexp(`^` + subsetWords)
	shardName  = lazy.Regexp(`^` + subsetWords + `\d{5}-of-\d{5}`)
)

// Subset returns the beginning of a file's name that names its subset, such as "train-"; "" if it has none.
func Subset(name string) string { return subsetName().FindString(name) }

// InSubset returns the pattern for the files that replace some files of one subset.
func InSubset(pattern string, replaced []string) string {
	prefix := Subset(replaced[0])
	if strings.HasPrefix(pattern, prefix) {
		return pattern
	}
	if slices.ContainsFunc(replaced, shardName().MatchString) {
		prefix += oneShard
	}
	return prefix + pattern
}
