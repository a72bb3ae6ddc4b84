// Package neighbours finds what is stored next to an output, in files that readers open together with it: the other
// partitions of mart/day=2026-03-02, or the files next to sales/2026-03-02.parquet. Readers take the types of one file
// for all files, so after a day of whole numbers they would read 2.5 as 2.
//
// Directories that differ only in a time are days of one dataset, and the job is fitted to them like an append, by
// package contract. All other neighbours are lenders: they can be other tables, so they only lend their types. The job
// owns only its output. So it changes no neighbour, and ignores whatever it cannot read of them.
//
//	partitions.go   finds the other partitions; plain.go does so for dates without a column, such as 2026/03/02
//	files.go        finds the files next to a single file, or next to those of a pattern with {input}
//	stored.go       selects the neighbours that count, and joins their columns
//	forms.go        selects the forms of text that the job shares with them
//	repair.go       makes the command that gives all of them another type; repairfiles.go does so for files
//	check.go        compares what the contract leaves open: the path, buckets, categories, and types that were given
//	again.go        compares once more before the commit
package neighbours

import (
	"context"
	"iter"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/sluice-engine/sluice/dataset/names"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Limits on the search. With them a job costs the same on each day of a feed.
const (
	maxNames   = 10_000 // of a directory
	maxDays    = 32     // because some can be empty or lack a column
	maxLenders = 8      // fewer, because a job among other tables tries all of them each time
	// maxSurveyed applies to a job that is about to be refused.
	maxSurveyed = 1000
)

// Set is the neighbours of an output. Each is examined once, when it is first needed. Several goroutines may use it.
type Set struct {
	fs     vfs.FS
	job    compiled.Job
	out    string   // the output, or the directory of file
	file   string   // the name of a single file; "" if the output is a directory
	levels []level  // from the outermost to the innermost
	inputs []string // the paths of the files after which the job names its own; nil without {input}
	// seesPending states that the files of jobs in a bucket count before their commit.
	seesPending bool

	names     memo[[]string]
	parts     memo[*part]
	described memo[*part]
	folder    memo[*folder]
}

// part is a neighbour: a partition, or a file.
type part struct {
	*existing.DataSet
	path string
	// level is the index of the level whose parent contains both the part and the output. It is that after the last level
	// for a file in the output.
	level int
	files []parquet.Found
	// isDay states that its path differs from that of the output in nothing but the times of directories.
	isDay bool
}

// isOneFile reports whether the part is a file, and not a whole directory.
func (p *part) isOneFile() bool { return p.path != p.Dir }

// Of returns the neighbours of the output of a job, whose path is absolute; nil if it can have none. inputs are the
// files that the job reads, as far as they are known.
func Of(fsys vfs.FS, job *compiled.Job, inputs []parquet.Found) *Set {
	s := &Set{fs: fsys, job: *job, out: strings.TrimSuffix(job.Out, "/")}
	if at := strings.LastIndexByte(job.File, '/'); at >= 0 {
		s.out, s.file = job.File[:at], job.File[at+1:]
	}
	s.levels = levelsOf(s.out)
	if job.FileName.HasInput() && job.OverwritesByName() {
		s.inputs = numbered(inputs)
	}
	if len(s.levels)+len(s.inputs) == 0 && !digits.MatchString(s.file) {
		return nil
	}
	return s
}

// days returns the partitions that differ from the output in nothing but times, the nearest first. The element is nil
// for one without files that can be read. For a single file it can be a lender, with another name.
func (s *Set) days(ctx context.Context) iter.Seq[*part] {
	return func(yield func(*part) bool) {
		for i, l := range slices.Backward(s.levels) {
			visit := func(dir string) bool { return yield(s.examine(ctx, dir, i)) }
			if l.isTime() && !s.search(ctx, l.parent, i, l.name, true, visit) {
				return
			}
		}
	}
}

// lenders is like days for the other neighbours.
func (s *Set) lenders(ctx context.Context) iter.Seq[*part] {
	return func(yield func(*part) bool) {
		for _, f := range s.otherOutputs(ctx).nearestFirst {
			if !yield(s.examineFile(ctx, f)) {
				return
			}
		}
		for i, l := range slices.Backward(s.levels) {
			visit := func(dir string) bool { return s.onlyTimesDiffer(dir, i) || yield(s.examine(ctx, dir, i)) }
			if !s.areTimes(i) && !s.search(ctx, l.parent, i, l.name, false, visit) {
				return
			}
		}
	}
}

// isFile reports whether a part is a file in the directory of the output.
func (s *Set) isFile(p *part) bool { return p.level == len(s.levels) }

// nearestFirst orders some names, beginning with the last ones before own, because the day before is most like the
// present one. All names are before the empty one.
func nearestFirst[T any](all []T, name func(T) string, own string) []T {
	type keyed struct {
		key string
		of  T
	}
	sorted := make([]keyed, len(all))
	for i, e := range all {
		sorted[i] = keyed{names.SortKey(name(e)), e}
	}
	slices.SortFunc(sorted, func(a, b keyed) int { return strings.Compare(a.key, b.key) })
	numBefore := len(sorted)
	if own != "" {
		numBefore, _ = slices.BinarySearchFunc(sorted, names.SortKey(own),
			func(k keyed, key string) int { return strings.Compare(k.key, key) })
	}
	slices.Reverse(sorted[:numBefore])
	return lists.Of(sorted, func(k keyed) T { return k.of })
}

var digits = regexp.MustCompile(`\d+`)

// memo has the results of a function by their keys.
type memo[T any] struct{ results sync.Map }

func (m *memo[T]) get(key string, compute func() T) T {
	result, _ := m.results.LoadOrStore(key, sync.OnceValue(compute))
	return result.(func() T)() //nolint:errcheck // only this method stores values
}
