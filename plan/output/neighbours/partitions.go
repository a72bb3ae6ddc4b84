package neighbours

import (
	"context"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/names"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/storage"
)

// level is one of the name=value directories at the end of the path of the output. Plain dates have no column.
type level struct {
	parent, name  string
	column, value string
}

// levelsOf returns the levels of an output; none if it is no partition.
func levelsOf(out string) (levels []level) {
	for dir := out; ; {
		i := strings.LastIndexByte(dir, '/')
		column, value, _, ok := hive.ParseDir(dir[i+1:])
		if i < 1 || dir[i-1] == '/' || !ok { // the second condition finds the name of a bucket
			break
		}
		levels = slices.Insert(levels, 0, level{parent: dir[:i], name: dir[i+1:], column: column, value: value})
		dir = dir[:i]
	}
	if len(levels) == 0 {
		return dateLevels(out)
	}
	return levels
}

// prefix returns the beginning of the names of all directories of the level.
func (l *level) prefix() string {
	if l.isPlain() && len(l.name) >= len("2026") {
		return l.name[:len("20")]
	}
	return l.name[:strings.IndexByte(l.name, '=')+1]
}

// has reports whether a name is that of a directory of the level.
func (l *level) has(name string) bool {
	return strings.HasPrefix(name, l.prefix()) && (!l.isPlain() || shapeOf(name) == shapeOf(l.name))
}

// isText reports whether the directories have names, and so can be different tables, as table=orders is.
func (l *level) isText() bool {
	kind, _ := hive.Meaning(l.value)
	return kind == hive.KindText && !l.isTime()
}

// isTime reports whether the directories are times, and so come from one source.
func (l *level) isTime() bool { return l.isPlain() || names.IsTime(l.name) }

// areTimes reports whether a level and all within it are times.
func (s *Set) areTimes(from int) bool {
	return !slices.ContainsFunc(s.levels[from:], func(l level) bool { return !l.isTime() })
}

// onlyTimesDiffer reports whether a partition in the parent of a level differs from the output in nothing but times.
func (s *Set) onlyTimesDiffer(dir string, from int) bool {
	dirs := strings.Split(strings.TrimPrefix(dir, s.levels[from].parent+"/"), "/")
	for i, l := range s.levels[from:] {
		if !l.isTime() && dirs[i] != l.name {
			return false
		}
	}
	return true
}

// hasNames reports whether a level, or one within it, is text.
func (s *Set) hasNames(from int) bool {
	return slices.ContainsFunc(s.levels[from:], func(l level) bool { return l.isText() })
}

// inPath reports whether a column is in the path of the output.
func (s *Set) inPath(column string) bool {
	return slices.ContainsFunc(s.levels, func(l level) bool { return strings.EqualFold(l.column, column) })
}

// contains reports whether a path is in one of the partitions.
func (s *Set) contains(path string) bool {
	if len(s.levels) == 0 {
		return false
	}
	rest, below := strings.CutPrefix(path, s.levels[0].parent+"/")
	name, _, _ := strings.Cut(rest, "/")
	return below && s.levels[0].has(name)
}

// search calls visit for the partitions among the directories of a level, until it returns false. own is empty in a
// directory that does not contain the output. With onlyTimes the other levels have the names of the output, and the
// partition need not exist.
func (s *Set) search(ctx context.Context, dir string, at int, own string, onlyTimes bool,
	visit func(dir string) bool) bool {
	if at == len(s.levels) {
		return visit(dir)
	}
	dirs := []string{s.levels[at].name}
	if !onlyTimes || s.levels[at].isTime() {
		dirs = nearestFirst(s.directories(ctx, dir, at), func(name string) string { return name }, own)
	}
	for _, name := range dirs {
		if name != own && !s.search(ctx, dir+"/"+name, at+1, "", onlyTimes, visit) {
			return false
		}
	}
	return true
}

// directories returns the names of the directories of a level in dir, as far as they can be listed.
func (s *Set) directories(ctx context.Context, dir string, at int) []string {
	return s.names.get(dir, func() (dirs []string) {
		if !readfs.MayRead(s.fs, dir) {
			return nil
		}
		_, err := readfs.HasEntry(ctx, s.fs, dir, s.levels[at].prefix(), func(entry string) bool {
			if name, isDir := strings.CutSuffix(entry, "/"); isDir && s.levels[at].has(name) {
				dirs = append(dirs, name)
			}
			return len(dirs) == maxNames
		})
		if err != nil {
			return nil
		}
		return dirs
	})
}

// firstPartition returns the partition from which readers take the types, among those that differ from the output in
// no level of text; nil if that is the output.
func (s *Set) firstPartition(ctx context.Context) *part {
	top := len(s.levels)
	for top > 0 && !s.levels[top-1].isText() {
		top--
	}
	if top == len(s.levels) {
		return nil
	}
	dir := s.levels[top].parent
	for at := top; at < len(s.levels); at++ {
		dirs := s.directories(ctx, dir, at)
		if len(dirs) == 0 {
			return nil
		}
		dir += "/" + slices.Min(dirs)
		if strings.HasPrefix(s.out, dir+"/") {
			top++
		}
	}
	if dir == s.out {
		return nil
	}
	return s.examine(ctx, dir, top)
}

// examine returns a partition; nil if it has no files of the job's format that can be read.
func (s *Set) examine(ctx context.Context, dir string, level int) *part {
	return s.parts.get(dir, func() *part {
		if !readfs.MayRead(s.fs, dir) {
			return nil
		}
		files, err := s.list(ctx, dir)
		if err != nil || len(files) == 0 {
			return nil
		}
		p := &part{path: dir, level: level, files: files, isDay: s.onlyTimesDiffer(dir, level)}
		if s.file != "" {
			f, ok := s.counterpart(files)
			if ok {
				p.path, p.files = f.Path, []parquet.Found{f}
			} else if s.levels[level].isPlain() {
				return nil
			}
			p.isDay = p.isDay && f.RelPath == s.file
		}
		if p.DataSet, err = existing.OfFiles(ctx, s.fs, dir, p.files, s.description(ctx, dir), &s.job); err != nil {
			return nil
		}
		return p
	})
}

// list returns the data files of a partition.
func (s *Set) list(ctx context.Context, dir string) ([]parquet.Found, error) {
	if !s.seesPending {
		return existing.List(ctx, s.fs, dir)
	}
	all, err := existing.AllFiles(ctx, s.fs, dir)
	data := lists.Filter(all, func(f layout.OldFile) bool { return publish.IsData(f) && !commit.IsEmptyFile(f.Path) })
	return lists.Of(data, func(f layout.OldFile) parquet.Found {
		return parquet.Found{Path: dir + "/" + f.Path, RelPath: f.Path, Size: f.Size, ModTime: f.ModTime, ETag: f.ETag}
	}), err
}

// description returns the description that a directory stores for files of the job's format, or nil.
func (s *Set) description(ctx context.Context, dir string) *description.Description {
	if !readfs.MayRead(s.fs, dir) {
		return nil
	}
	stored, err := existing.ReadStored(ctx, s.fs, dir)
	if err != nil || stored.Description == nil || stored.Description.Format != s.job.Format {
		return nil
	}
	return stored.Description
}

// above returns the nearest description above the output, as a part without files; nil if there is none.
func (s *Set) above(ctx context.Context) *part {
	return s.described.get("", func() *part {
		for i, l := range slices.Backward(s.levels) {
			if l.isPlain() {
				break
			}
			if d := s.description(ctx, l.parent); d != nil {
				return &part{DataSet: existing.OfDescription(l.parent, d), path: l.parent, level: i,
					isDay: s.file == "" && s.areTimes(i)}
			}
		}
		return nil
	})
}

// hasOnlyPartitions reports whether all data in the parent of a level is in directories of that level. It is false for
// plain dates, whose names an overwrite of the parent would not keep.
func (s *Set) hasOnlyPartitions(ctx context.Context, at int) bool {
	l := &s.levels[at]
	if l.isPlain() || !readfs.MayRead(s.fs, l.parent) {
		return false
	}
	foreign, err := readfs.HasEntry(ctx, s.fs, l.parent, "", func(name string) bool {
		return name != "" && !strings.HasPrefix(name, l.prefix()) && !storage.Hidden(name) && !commit.IsSummary(name)
	})
	return !foreign && err == nil
}
