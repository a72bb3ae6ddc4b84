package compact

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/category"
	"github.com/sluice-engine/sluice/dataset/names"
	"github.com/sluice-engine/sluice/dataset/scope"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/uuidtext"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/model/units"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// The name of a file can be data: readers select train-* or AAPL.parquet, and a scheduler writes 2026-03-02.parquet
// again. A merge loses such names, so a compaction leaves the files, unless it has --drop-file-names.

// datasetOf returns the dataset of a job that has found some files. The counters in their names can continue in the
// partitions that it has not selected.
func datasetOf(ctx context.Context, fsys vfs.FS, job *compiled.Job, found []parquet.Found) *names.Dataset {
	selected := listing.RelPaths(found)
	return names.NewDataset(job.Out, func() []string {
		if job.Partitions != "" {
			if all, err := existing.List(ctx, fsys, job.Out); err == nil { // otherwise more names count as data
				return listing.RelPaths(all)
			}
		}
		return selected
	})
}

// findDataNames returns the RelPath of the files whose names are data, in the directories whose files the job can
// change. A job that is attended leaves fewer. It compares the names of a subset only with each other, because a merge
// keeps their word. And it unifies a file that is alone in its partition if others have the same name, as data.parquet
// has in each day.
func findDataNames(dataset *names.Dataset, found []parquet.Found, job *compiled.Job, attended bool) map[string]bool {
	if job.DropFileNames {
		return nil
	}
	type group struct{ dir, subset string }
	groups := map[group][]string{}
	numNamed := map[string]int{}
	for _, f := range found {
		if _, otherFormat := formats.Of(f.RelPath); !otherFormat && !scope.IsDocument(f) {
			dir, name := path.Split(f.RelPath)
			groups[group{dir: dir}] = append(groups[group{dir: dir}], name)
			if g := (group{dir, names.Subset(name)}); attended && g.subset != "" {
				groups[g] = append(groups[g], name)
			}
			numNamed[name]++
		}
	}
	named, isOwn := map[string]bool{}, ownNames(job.FileName)
	for g, files := range groups {
		recurs := attended && numNamed[files[0]] > 1 && strings.Contains(path.Base(g.dir), "=")
		if len(files) == 1 && (!job.Unify || recurs) {
			continue
		}
		files = slices.DeleteFunc(files, func(name string) bool { return isOwn(name) && !names.ExplainsGaps(name) })
		for _, name := range dataset.Data(g.dir, files) {
			if !attended || names.Subset(name) == g.subset {
				named[g.dir+name] = true
			}
		}
	}
	return named
}

// ownNames returns the test for the names that an earlier compaction with a pattern can have given.
func ownNames(pattern model.FileName) func(name string) bool {
	if pattern == "" {
		return names.IsOwn
	}
	shape := func(name string) string {
		stem, _ := names.Split(name)
		return names.Shape(strings.Replace(stem, uuidtext.Find(stem), uuid.Nil.String(), 1))
	}
	own := shape(pattern.Of(0, 0, uuid.Nil.String()))
	return func(name string) bool { return names.IsOwn(name) || shape(name) == own }
}

// markOfGaps returns the mark that the job's files need because files that it leaves would seem to be data afterwards.
// It returns none that would also expose a name which is data now.
func (s *Selection) markOfGaps(dataset *names.Dataset, found []parquet.Found) (mark names.GapsMark) {
	isChosen, left := map[string]bool{}, map[string][]string{}
	for _, i := range chosenOf(s.Partitions) {
		f := s.files[i].found
		isChosen[f.RelPath], left[path.Dir(f.RelPath)] = true, nil
	}
	if mark = dataset.MarkAfter(slices.Collect(maps.Keys(isChosen))); mark != "" {
		return mark
	}
	fullPaths := map[string]string{}
	for _, f := range found {
		dir := path.Dir(f.RelPath)
		if _, changes := left[dir]; changes && !isChosen[f.RelPath] {
			left[dir], fullPaths[dir] = append(left[dir], path.Base(f.RelPath)), path.Dir(f.Path)
		}
	}
	marked := model.DefaultFileName.Of(0, 0, names.GapsInDirectory.In(uuid.Nil.String())) + ".parquet"
	for dir, files := range left {
		exposed := lists.Without(names.Data(fullPaths[dir], files), names.Data(fullPaths[dir], append(files, marked)))
		for _, name := range exposed {
			if s.named[path.Join(dir, name)] {
				return ""
			}
			mark = names.GapsInDirectory
		}
	}
	return mark
}

// noteDataNames adds the note of a schedule for the files that it would merge if they had other names.
func (s *Selection) noteDataNames(found []parquet.Found, job *compiled.Job) {
	among := func(names map[string]bool) []string {
		return listing.RelPaths(lists.Filter(found, func(f parquet.Found) bool {
			return names[f.RelPath] && (job.Unify || layout.IsSmall(f.Size, int64(job.TargetFileSize)))
		}))
	}
	if left := among(s.hiveNamed); len(left) > 0 {
		s.notes = append(s.notes, model.CodeNotCompacted.Note(describeHiveNames(left)))
	}
	if left := among(s.named); len(left) > 0 {
		s.notes = append(s.notes, noteOnNames(left))
	}
}

func noteOnNames(left []string) model.Note {
	if len(left) == 1 {
		return model.CodeNotCompacted.Notef("not merged: %s, because another program may select or replace this file by "+
			"its name", left[0])
	}
	return model.CodeNotCompacted.Notef("not merged: %s whose names are data, such as %s, because another program may "+
		"select or replace these files by name", units.Counted(len(left), "file"), slices.Min(left))
}

func refusalOfNames(left []string) model.Note {
	if len(left) == 1 {
		return model.CodeNamesKept.Notef("not compacted: %s, whose name is data, since programs may select or replace the "+
			"file by it; to give it another name, add --drop-file-names", left[0])
	}
	return model.CodeNamesKept.Notef("not compacted: %s whose names are data, such as %s, since programs may select or "+
		"replace files by such names; to merge them anyway, add --drop-file-names", units.Counted(len(left), "file"),
		slices.Min(left))
}

// leaveNamed takes the files whose names would be lost out of a compaction that a user has started. Those that it would
// have written again get a note, with which the command reports that files wait. The only such file of a
// directory does not make it wait, unless it needs other columns: one more file does no harm.
func (s *Selection) leaveNamed(job *compiled.Job) {
	if len(s.named)+len(s.hiveNamed) == 0 {
		return
	}
	wanted := map[int]bool{}
	for _, group := range s.bySubset(s.mergeable()) {
		maps.Copy(wanted, lists.Set(chosenOf(s.decideGroup(group, job))))
	}
	numNamed := map[string]int{}
	for name := range s.named {
		numNamed[path.Dir(name)]++
	}
	var data, odd, ofHive []string
	for i, f := range s.files {
		// Only the choice among the remaining files finds out whose categories must change.
		mayChange := job.Unify && f.err == nil && len(category.Of(f.schema, f.keyValue)) > 0
		switch name := f.found.RelPath; {
		case !wanted[i] && !mayChange:
		case s.hiveNamed[name]:
			ofHive = append(ofHive, name)
		case !s.named[name]:
		case numNamed[path.Dir(name)] == 1 && !mayChange && !f.layout.OtherColumns && !f.layout.LateCodes:
			odd = append(odd, name)
		default:
			data = append(data, name)
		}
	}
	if len(odd) > 0 {
		s.notes = append(s.notes, noteOnNames(odd))
	}
	if len(data) > 0 {
		s.notes = append(s.notes, refusalOfNames(data))
	}
	if len(ofHive) > 0 {
		s.notes = append(s.notes, model.CodeNamesKept.Note(describeHiveNames(ofHive)))
	}
	s.left = lists.Filter(s.files, s.staysForName)
	s.files = slices.DeleteFunc(s.files, s.staysForName)
	if len(data)+len(ofHive) > 0 {
		s.nothing = onlyNamesAreLeft
	}
}

// staysForName reports whether a file is left out because of its name. A damaged file counts whatever its name is.
func (s *Selection) staysForName(f file) bool {
	return f.err == nil && (s.named[f.found.RelPath] || s.hiveNamed[f.found.RelPath])
}

// withLeft adds the result of leaveNamed to the figures of the partitions.
func (s *Selection) withLeft(parts []layout.Compaction) []layout.Compaction {
	for _, f := range s.left {
		var p *layout.Compaction
		if parts, p = withFile(parts, &f); p.Rewrite == 0 {
			p.Why = namesAreKept
		}
	}
	return parts
}
