package compact

import (
	"maps"
	"path"
	"slices"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/scope"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/model/units"
	"github.com/sluice-engine/sluice/plan/compiled"
)

// The name of a file can be data: readers select train-* or AAPL.parquet, and a scheduler writes 2026-03-02.parquet
// again. A merge loses such names, so a schedule leaves the files, and any other compaction warns.

// mergedName matches the default names of Sluice, which an earlier compaction may have given.
var mergedName = lazy.Regexp(`^(\d+_0_)?(` + subsetWords + `(` + oneShard + `)?)?` +
	`part-\d{5,}-[-0-9a-f]{36}(_\d+)?\.c\d{3,}\.`)

// dataNames returns those of the names in a directory that are data. own is the shape of the job's new files.
func dataNames(dir string, names []string, own nameShape) (data []string) {
	names = slices.DeleteFunc(slices.Clone(names), mergedName().MatchString)
	shapes := lists.Of(names, shapeOf)
	counters := map[string]bool{}
	continued := continuedDates(dir, names)
	for i := range shapes {
		s := &shapes[i]
		s.dates += continued[names[i]]
		counters[s.form] = counters[s.form] || s.dates == ""
	}
	kinds := map[[2]string]bool{}
	var last nameShape
	for i, s := range shapes {
		if counters[s.form] {
			s.dates = ""
		}
		if s.form == own.form && s.dates == own.dates {
			continue
		}
		kinds[[2]string{s.words, s.dates}] = true
		if !s.isDefault || s.dates != "" {
			data, last = append(data, names[i]), s
		}
	}
	// A single file can be the latest of a series whose earlier files are merged already.
	isSeries := len(data) > 1 || (last.isSerial && last.dates == "")
	if len(kinds) == 1 && isSeries {
		return nil
	}
	return data
}

// findDataNames returns the RelPath of the files whose names are data, in the directories with several files. With
// bySubset, the names of a subset are compared only with each other, because a merge keeps their word.
func findDataNames(found []parquet.Found, job *compiled.Job, bySubset bool) map[string]bool {
	type group struct{ dir, subset string }
	groups := map[group][]string{}
	fullPaths := map[string]string{} // a date can begin above the dataset
	for _, f := range found {
		if _, otherFormat := formats.Of(f.RelPath); !otherFormat && !scope.IsDocument(f) {
			dir, name := path.Split(f.RelPath)
			groups[group{dir: dir}] = append(groups[group{dir: dir}], name)
			if g := (group{dir, subsetOf(name)}); bySubset && g.subset != "" {
				groups[g] = append(groups[g], name)
			}
			fullPaths[dir] = path.Dir(f.Path)
		}
	}
	own := shapeOf(job.FileName.Of(0, 0, uuid.Nil.String()))
	named := map[string]bool{}
	for g, names := range groups {
		if len(names) == 1 && !job.Unify {
			continue
		}
		for _, name := range dataNames(fullPaths[g.dir], names, own) {
			if !bySubset || subsetOf(name) == g.subset {
				named[g.dir+name] = true
			}
		}
	}
	return named
}

// noteDataNames adds the note of a schedule for the files that it would merge if they had other names.
func (s *Selection) noteDataNames(found []parquet.Found, job *compiled.Job) {
	left := maps.Clone(s.named)
	for _, f := range found {
		if !job.Unify && !layout.IsSmall(f.Size, int64(job.TargetFileSize)) {
			delete(left, f.RelPath)
		}
	}
	if len(left) > 0 {
		s.notes = append(s.notes, model.CodeNotCompacted.Notef(
			"not merged: %s whose names contain a date or a distinctive word, such as %s, because another program may "+
				"select or replace these files by name",
			units.Counted(len(left), "file"), slices.Min(slices.Collect(maps.Keys(left)))))
	}
}

// lostName returns a file of a partition that is merged although its name is data, or "".
func (s *Selection) lostName(p layout.Compaction) string {
	for _, i := range p.Chosen {
		if rel := s.files[i].found.RelPath; s.named[rel] && len(p.Chosen) > 1 {
			return rel
		}
	}
	return ""
}

// nameNotes returns a warning if the compaction merges files whose names are data.
func (s *Selection) nameNotes() model.Notes {
	for _, p := range s.Partitions {
		if name := s.lostName(p); name != "" {
			return model.Notes{model.CodeFileNames.Warningf(
				"files with a date or a differing word in the name, such as %s, are "+
					"merged, and their names are lost. Readers can no longer select rows by these names, and a program that "+
					"writes such a file again adds its rows a second time", name)}
		}
	}
	return nil
}

// DataNames returns the RelPath of the files whose names are data, also in directories with one file.
func DataNames(found []parquet.Found) map[string]bool {
	return findDataNames(found, &compiled.Job{Source: compiled.Source{Unify: true}}, false)
}
