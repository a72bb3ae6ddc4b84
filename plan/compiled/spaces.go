package compiled

import (
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/lists"
)

// People type spaces after the commas of a list, as in --select 'a, b', but an input can also have the column " b".
// That is rare, so a job begins without the spaces, and a step that finds such a column puts its space back.

// nameLists returns the options that are lists of columns.
func (j *Job) nameLists() []*[]string {
	return []*[]string{&j.Select, &j.PartitionBy, &j.By, &j.RangeBy, &j.ClusterBy, &j.SortWithin, &j.BloomFilter,
		&j.UniqueBy, &j.NewestBy}
}

// trimNames removes the spaces around the names in the options, unless only they distinguish two names of a list.
func (j *Job) trimNames() {
	for option, list := range j.nameLists() {
		typed, count := *list, map[string]int{}
		for _, name := range typed {
			count[strings.TrimSpace(name)]++
		}
		*list = slices.Clone(typed)
		for i, name := range typed {
			if trimmed := strings.TrimSpace(name); trimmed != name && trimmed != "" && count[trimmed] == 1 {
				(*list)[i], j.spaced = trimmed, append(j.spaced, spacedName{option, i, name})
			}
		}
	}
}

// spacedName is a name as it was typed in one of nameLists.
type spacedName struct {
	option, position int
	typed            string
}

// HasTrimmedNames reports whether the job was given names with spaces around them.
func (j *Job) HasTrimmedNames() bool { return len(j.spaced) > 0 }

// FirstSpacedNames returns the names with spaces that begin a list. No comma explains these spaces, so they may be
// meant for a header that has them, and from which a reader would otherwise remove them.
func (j *Job) FirstSpacedNames() (names []string) {
	for _, s := range j.spaced {
		if s.position == 0 {
			names = append(names, s.typed)
		}
	}
	return names
}

// WithSpaces returns the job with the spaces that were typed around a name, wherever a column has these spaces.
func (j Job) WithSpaces(isColumn func(name string) bool) Job {
	for _, s := range lists.Filter(j.spaced, func(s spacedName) bool { return isColumn(s.typed) }) {
		list := j.nameLists()[s.option]
		if i := slices.Index(*list, strings.TrimSpace(s.typed)); i >= 0 {
			*list = slices.Clone(*list)
			(*list)[i] = s.typed
		}
	}
	return j
}

// HasNamesOf reports whether the options of two jobs list the same columns.
func (j *Job) HasNamesOf(other *Job) bool {
	return slices.EqualFunc(j.nameLists(), other.nameLists(), func(a, b *[]string) bool { return slices.Equal(*a, *b) })
}
