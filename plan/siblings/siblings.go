// Package siblings fits an output that is one partition of a dataset, such as mart/day=2026-03-02, to the other
// partitions. Readers of the dataset take the types of one file for all files, so after a day of whole numbers they
// read 2.5 as 2.
//
// The job owns only its output. So it is never refused because of the other partitions, it changes none of them, and it
// ignores whatever it cannot read of them.
//
//	siblings.go   finds the description above the output, or else a neighbour
//	follow.go     reads text with the types and forms of that description; fits.go checks the values
//	compare.go    finds the differences that remain; repair.go makes the warnings and their commands
//	units.go      compares numbers that count time
package siblings

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/publish/readfs"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/existing"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Limits on the search for a neighbour. With them a job costs the same on each day of a feed.
const (
	maxNames     = 10_000 // of a directory
	maxTries     = 3      // directories that are examined on each level, because some can be empty
	maxFilesRead = 8      // of a neighbour without a description; of more files only the largest one is read
)

// Set is the partitions around an output. They are examined when they are first needed. Several goroutines may use it.
type Set struct {
	fs     vfs.FS
	format model.Format
	text   model.TextOptions
	out    string
	levels []level // from the outermost to the innermost

	onceAbove, onceNext sync.Once // set the next two fields
	above, next         *other
}

// level is one of the name=value directories at the end of the path of the output.
type level struct {
	parent, name  string
	column, value string
}

// other is a part of the dataset with which the output is compared.
type other struct {
	*description.Description
	dir string
	// level is the index of the level whose parent contains both dir and the output, or is dir.
	level int
}

// Of returns the partitions around the output of a job, whose path is absolute; nil if the output is no partition.
func Of(fsys vfs.FS, spec *model.JobSpec) *Set {
	s := &Set{fs: fsys, format: spec.Format, text: spec.TextOptions, out: strings.TrimSuffix(spec.Out, "/")}
	for dir := s.out; ; {
		i := strings.LastIndexByte(dir, '/')
		column, value, _, ok := hive.ParseDir(dir[i+1:])
		if i < 1 || dir[i-1] == '/' || !ok { // the second condition finds the name of a bucket
			break
		}
		s.levels = slices.Insert(s.levels, 0, level{parent: dir[:i], name: dir[i+1:], column: column, value: value})
		dir = dir[:i]
	}
	if len(s.levels) == 0 {
		return nil
	}
	return s
}

// inPath reports whether a column is in the path of the output.
func (s *Set) inPath(column string) bool {
	return slices.ContainsFunc(s.levels, func(l level) bool { return l.column == column })
}

// contains reports whether a file is in one of the partitions.
func (s *Set) contains(file string) bool {
	return strings.HasPrefix(file, s.levels[0].parent+"/"+s.levels[0].prefix())
}

// prefix returns the beginning of the names of all directories of the level.
func (l *level) prefix() string { return l.name[:strings.IndexByte(l.name, '=')+1] }

// described returns the nearest description above the output; nil if there is none for files of the job's format.
func (s *Set) described(ctx context.Context) *other {
	s.onceAbove.Do(func() {
		for i, l := range slices.Backward(s.levels) {
			if d := s.stored(ctx, l.parent); d != nil {
				s.above = &other{Description: d, dir: l.parent, level: i}
				return
			}
		}
	})
	return s.above
}

// stored returns the description that a directory stores for files of the job's format, or nil.
func (s *Set) stored(ctx context.Context, dir string) *description.Description {
	if !readfs.MayRead(s.fs, dir) {
		return nil
	}
	stored, err := existing.ReadStored(ctx, s.fs, dir)
	if err != nil || stored.Description == nil || stored.Description.Format != s.format {
		return nil
	}
	return stored.Description
}

// neighbour returns the nearest partition with files; nil if there is none.
func (s *Set) neighbour(ctx context.Context) *other {
	s.onceNext.Do(func() {
		for i := range slices.Backward(s.levels) {
			s.next = s.search(ctx, s.levels[i].parent, i, s.levels[i].name)
			if s.next != nil {
				s.next.level = i
				return
			}
		}
	})
	return s.next
}

// search returns a partition with files among the directories of a level. It prefers the last names before own, because
// the day before is most like the present one. own is empty in a directory that does not contain the output.
func (s *Set) search(ctx context.Context, dir string, at int, own string) *other {
	if at == len(s.levels) {
		return s.examine(ctx, dir)
	}
	if !readfs.MayRead(s.fs, dir) {
		return nil
	}
	var before, after []string
	_, err := readfs.HasEntry(ctx, s.fs, dir, s.levels[at].prefix(), func(entry string) bool {
		switch name, isDir := strings.CutSuffix(entry, "/"); {
		case !isDir || name == own:
		case name < own || own == "":
			before = append(before, name)
		default:
			after = append(after, name)
		}
		return len(after) == maxTries || len(before) == maxNames
	})
	if err != nil {
		return nil
	}
	slices.Reverse(before)
	names := slices.Concat(before, after)
	for _, name := range names[:min(len(names), maxTries)] {
		if found := s.search(ctx, dir+"/"+name, at+1, ""); found != nil {
			return found
		}
	}
	return nil
}

// examine returns the columns of a partition; nil if it has no files of the job's format that can be read.
func (s *Set) examine(ctx context.Context, dir string) *other {
	if d := s.stored(ctx, dir); d != nil {
		return &other{Description: d, dir: dir}
	}
	if !readfs.MayRead(s.fs, dir) {
		return nil
	}
	files, err := existing.List(ctx, s.fs, dir)
	if err != nil || len(files) == 0 {
		return nil
	}
	read := dir
	if len(files) > maxFilesRead {
		read = slices.MaxFunc(files, func(a, b parquet.Found) int { return cmp.Compare(a.Size, b.Size) }).Path
	}
	d, err := existing.Complete(ctx, s.fs, read, existing.Stored{}, s.format, s.text)
	if err != nil || d == nil {
		return nil
	}
	return &other{Description: d.Description, dir: dir}
}

// hasOnlyPartitions reports whether all data in the parent of a level is in directories of that level.
func (s *Set) hasOnlyPartitions(ctx context.Context, at int) bool {
	l := &s.levels[at]
	if !readfs.MayRead(s.fs, l.parent) {
		return false
	}
	foreign, err := readfs.HasEntry(ctx, s.fs, l.parent, "", func(name string) bool {
		return name != "" && !strings.HasPrefix(name, l.prefix()) && !storage.Hidden(name)
	})
	return !foreign && err == nil
}
