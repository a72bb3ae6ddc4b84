package names

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/lists"
)

// Dataset judges the names in the directories below a root. A writer can have one counter for all of them, so f-0 and
// f-2 in one partition are made if another one has f-1. One goroutine at a time uses it.
type Dataset struct {
	root string
	list func() []string
	// counters has the series that count only over all directories, by their forms; nil until a directory needs them.
	counters map[string]*spread
}

// spread is a series of several directories.
type spread struct {
	series
	paths []string
	// isMarked states that a compaction has explained its gaps.
	isMarked bool
}

// NewDataset returns the dataset at a path. list returns the paths of all its files below that, and is called only if
// some directory has numbers that it does not explain itself.
func NewDataset(root string, list func() []string) *Dataset { return &Dataset{root: root, list: list} }

// Data is the function Data for a directory below the root.
func (d *Dataset) Data(dir string, files []string) []string {
	continues := func(s *series) bool { return d.findCounters()[s.files[0].form] != nil }
	return dataWith(path.Join(d.root, dir), files, continues)
}

// DataAmong returns those of some paths below the root whose names are data, by their directories as path.Split has
// them. It leaves out the directories with fewer files than least.
func (d *Dataset) DataAmong(files []string, least int) map[string][]string {
	named := map[string][]string{}
	for dir, own := range byDirectory(files) {
		if len(own) < least {
			continue
		}
		for _, name := range d.Data(dir, own) {
			named[dir] = append(named[dir], dir+name)
		}
	}
	return named
}

// MarkAfter returns the mark for the files that replace some paths, if files of a counter stay.
func (d *Dataset) MarkAfter(merged []string) GapsMark {
	isNumbered := func(s *series) bool { return len(s.files[0].numbers) > 0 }
	for dir, own := range byDirectory(merged) {
		if d.counters == nil && slices.ContainsFunc(seriesIn(path.Join(d.root, dir), own), isNumbered) {
			d.findCounters()
		}
	}
	for _, form := range slices.Sorted(maps.Keys(d.counters)) {
		c := d.counters[form]
		// The job may merge the file that has the mark so far.
		if left := len(lists.Without(c.paths, merged)); left > 0 && (left < len(c.paths) || c.isMarked) {
			return gapsInSeries(form)
		}
	}
	return ""
}

func (d *Dataset) findCounters() map[string]*spread {
	if d.counters != nil {
		return d.counters
	}
	files, numDirs, isLacking := d.list(), map[string]int{}, map[string]bool{}
	d.counters = map[string]*spread{}
	for dir, own := range byDirectory(files) {
		for _, s := range seriesIn(path.Join(d.root, dir), own) {
			form := s.files[0].form
			if d.counters[form] == nil {
				d.counters[form] = &spread{series: series{words: s.words}}
			}
			c := d.counters[form]
			c.files = append(c.files, s.files...)
			c.paths = append(c.paths, lists.Of(s.files, func(p parts) string { return dir + p.name })...)
			numDirs[form]++
			isLacking[form] = isLacking[form] || s.lacksNumbers()
		}
	}
	marks := lists.Set(lists.Of(files, func(file string) GapsMark { return markIn(path.Base(file)) }))
	for form, c := range d.counters {
		c.isMarked = marks[gapsInSeries(form)]
		if !c.isMarked && (!isLacking[form] || numDirs[form] < 2 || !c.countsOnce()) {
			delete(d.counters, form)
		}
	}
	return d.counters
}

// countsOnce reports whether the different numbers of the series count. A chunk can have a file in each partition.
func (c *spread) countsOnce() bool {
	byNumbers := map[string]parts{}
	for _, p := range c.files {
		byNumbers[strings.Join(p.numbers, " ")] = p
	}
	distinct := series{words: c.words, files: slices.Collect(maps.Values(byNumbers))}
	return len(distinct.files) > 1 && distinct.counts()
}

// byDirectory returns the names of some files by their directories.
func byDirectory(files []string) map[string][]string {
	byDir := map[string][]string{}
	for _, file := range files {
		dir, name := path.Split(file)
		byDir[dir] = append(byDir[dir], name)
	}
	return byDir
}
