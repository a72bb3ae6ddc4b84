package layout

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/uuidtext"
	"github.com/sluice-engine/sluice/model"
)

// Compaction describes what happens to the files of one directory, which is a partition, when an output is compacted.
type Compaction struct {
	Dir   string `json:"partition"` // below the output; "." for the output itself
	Files int    `json:"files"`
	Bytes int64  `json:"bytes"`
	// Rewrite is the number of files that are written again, RewriteBytes their size, and After about the number of new
	// files. If Rewrite is 0, the partition is left unchanged.
	Rewrite      int   `json:"rewrite"`
	RewriteBytes int64 `json:"rewrite_bytes"`
	After        int   `json:"after"`
	// RewriteRows is the number of rows in the files that are written again, including those that a table has deleted.
	RewriteRows int64 `json:"rewrite_rows"`
	// Why states what is wrong with the files, or why they are left unchanged.
	Why string `json:"why"`
	// Later is the number of files that are left to a later job, for example because they have another schema.
	Later int `json:"later,omitempty"`

	// Since is when a partition that is rewritten has become due; zero if that is not known.
	Since time.Time `json:"-"`
	// Chosen are the indexes of the files that are written again.
	Chosen []int `json:"-"`
}

// Files and row groups with sizes between these limits are left unchanged. The files that a compaction writes are
// within the limits, so that a second compaction has nothing to do.
const (
	smallFile     = 0.75    // of the target; each partition may keep one smaller remainder
	largeFile     = 2       // times the target
	smallRowGroup = 1.0 / 8 // of the configured size of row groups
)

// IsSmall reports whether a compaction merges a file of a size with other small files.
func IsSmall(size, target int64) bool { return float64(size) < smallFile*float64(target) }

// Compact chooses the files of an output that are written again. RelPath of each file is relative to the output.
// Compactions are ordered by directory. Only files of the same partition of kind are merged: of one directory, or of
// one bucket in it.
//
// A file is chosen if its size is at least twice the target, if it has many small row groups, OtherColumns,
// OtherCategories or LateCodes. Small files are chosen if half as many files can replace them, or together with other
// chosen files of the partition.
//
// The files of a partition have an order: see inOrder. Chosen has the same order. It includes all files between the
// first and the last chosen one, so that only neighbours are merged and the rows keep their order.
func Compact(files []File, kind model.PartitionerKind, target, rowGroup int64) []Compaction {
	rowGroup = min(rowGroup, target) // a file that is smaller than a row group has a smaller row group
	return eachBucket(files, kind, func(dir string, in []int) Compaction {
		return compactBucket(dir, in, files, target, rowGroup, true)
	})
}

// eachBucket returns the decisions for the partitions of some files, by directory. decide gets the files in their
// order.
func eachBucket(files []File, kind model.PartitionerKind, decide func(dir string, in []int) Compaction) []Compaction {
	byBucket := map[string][]int{}
	buckets := map[string][]string{} // by directory
	for i, f := range files {
		dir, bucket := path.Dir(f.RelPath), kind.PathOf(f.RelPath)
		if byBucket[bucket] == nil {
			buckets[dir] = append(buckets[dir], bucket)
		}
		byBucket[bucket] = append(byBucket[bucket], i)
	}
	var out []Compaction
	for _, dir := range slices.Sorted(maps.Keys(buckets)) {
		var parts []Compaction
		for _, bucket := range slices.Sorted(slices.Values(buckets[dir])) {
			parts = append(parts, decide(dir, inOrder(files, byBucket[bucket])))
		}
		out = append(out, joinBuckets(parts))
	}
	return out
}

// CompactPartition is Compact for the files of one partition of a table, in their order. It also chooses the files with
// ManyDeletes or AmbiguousPath, and needs no row groups. The rows of a table have no order, so it does not choose the
// files in between.
func CompactPartition(dir string, files []File, target int64) Compaction {
	return compactBucket(dir, lists.Indexes(len(files)), files, target, 0, false)
}

// joinBuckets returns what happens to a directory with several buckets.
func joinBuckets(parts []Compaction) Compaction {
	if len(parts) == 1 {
		return parts[0]
	}
	all := Compaction{Dir: parts[0].Dir}
	changed := 0
	for _, c := range parts {
		all.Files, all.Bytes = all.Files+c.Files, all.Bytes+c.Bytes
		if c.Rewrite == 0 {
			continue
		}
		changed++
		if changed == 1 {
			all.Why = c.Why
		}
		all.Rewrite = all.Rewrite + c.Rewrite
		all.RewriteBytes = all.RewriteBytes + c.RewriteBytes
		all.After = all.After + c.After
		all.Chosen = append(all.Chosen, c.Chosen...)
	}
	if changed == 0 {
		all.Why = fmt.Sprintf("none of %d buckets would have better files", len(parts))
		return all
	}
	all.Why = fmt.Sprintf("%d of %d buckets; the first: %s", changed, len(parts), all.Why)
	return all
}

func compactBucket(dir string, in []int, files []File, target, rowGroup int64, keepsOrder bool) Compaction {
	c := Compaction{Dir: dir, Files: len(in)}
	var small, large, split, other, categories, deletes, ambiguous, misread []int
	var smallBytes int64
	first, last := len(in), -1 // of the files that may be chosen, in their order
	for at, i := range in {
		f := files[i]
		c.Bytes += f.Size
		switch {
		case f.LateCodes:
			misread = append(misread, i)
		case f.OtherColumns:
			other = append(other, i)
		case f.OtherCategories:
			categories = append(categories, i)
		case f.ManyDeletes:
			deletes = append(deletes, i)
		case f.AmbiguousPath:
			ambiguous = append(ambiguous, i)
		case f.Size >= largeFile*target:
			large = append(large, i)
		case unhealthy(f, rowGroup):
			split = append(split, i)
		case IsSmall(f.Size, target):
			small = append(small, i)
			smallBytes += f.Size
		default:
			continue
		}
		first, last = min(first, at), at
		c.Chosen = append(c.Chosen, i)
	}
	after := FilesFor(smallBytes, target)
	switch {
	case len(misread) > 0:
		c.Why = fmt.Sprintf("%d that Spark misreads", len(misread))
	case len(other) > 0:
		c.Why = fmt.Sprintf("%d with other columns than the dataset", len(other))
	case len(categories) > 0:
		c.Why = fmt.Sprintf("%d whose categories need another index or order", len(categories))
	case len(deletes) > 0:
		c.Why = fmt.Sprintf("%d with many deletes", len(deletes))
	case len(ambiguous) > 0:
		c.Why = fmt.Sprintf("%d whose path other writers spell differently", len(ambiguous))
	case len(large) > 0:
		c.Why = fmt.Sprintf("%d too large", len(large))
	case len(split) > 0:
		c.Why = fmt.Sprintf("%d with many small row groups", len(split))
	case len(small) > 0 && 2*after <= len(small):
		c.Why = fmt.Sprintf("%d small files", len(small))
	default:
		c.Chosen, c.Why = nil, whyUnchanged(len(in), len(small), after)
		return c
	}
	if between := last + 1 - first - len(c.Chosen); between > 0 && keepsOrder {
		c.Chosen = in[first : last+1]
		c.Why += fmt.Sprintf(", %d between them", between)
	}
	c.Rewrite = len(c.Chosen)
	for _, i := range c.Chosen {
		c.RewriteBytes += files[i].Size
	}
	c.After = FilesFor(c.RewriteBytes, target)
	return c
}

// whyUnchanged describes a partition that is not compacted. Its small files would become after files.
func whyUnchanged(files, small, after int) string {
	switch {
	case small > 1:
		return fmt.Sprintf("%d small files would be %d again", small, after)
	case small == 1 && files > 1:
		return "right-sized, with one remainder"
	case small == 1:
		return "one file"
	}
	return "right-sized"
}

// inOrder returns the files of a partition ordered by their smallest sort key if every file has one, else by
// modification time, else by name.
func inOrder(files []File, in []int) []int {
	keys := make(map[int][]byte, len(in))
	for _, i := range in {
		if len(files[i].RowGroups) > 0 {
			keys[i] = files[i].sortMin(lists.Indexes(len(files[i].RowGroups)))
		}
	}
	sorted := !slices.ContainsFunc(in, func(i int) bool { return keys[i] == nil })
	in = slices.Clone(in)
	slices.SortFunc(in, func(a, b int) int {
		if sorted {
			if c := bytes.Compare(keys[a], keys[b]); c != 0 {
				return c
			}
		}
		return cmp.Or(cmp.Compare(files[a].ModTime, files[b].ModTime), cmp.Compare(files[a].RelPath, files[b].RelPath))
	})
	if !sorted {
		orderWithinJobs(files, in)
	}
	return in
}

// orderWithinJobs sorts the files of each job by name, in the places that they have. The tasks of a job write at the
// same time, so only the names show the order of their rows.
func orderWithinJobs(files []File, in []int) {
	places := map[string][]int{}
	for at, i := range in {
		if uuid := uuidtext.Find(path.Base(files[i].RelPath)); uuid != "" {
			places[uuid] = append(places[uuid], at)
		}
	}
	for _, own := range places {
		named := lists.Of(own, func(at int) int { return in[at] })
		slices.SortFunc(named, func(a, b int) int {
			x, y := files[a].RelPath, files[b].RelPath
			return cmp.Or(cmp.Compare(len(x), len(y)), cmp.Compare(x, y)) // c999 is before c1000
		})
		for k, at := range own {
			in[at] = named[k]
		}
	}
}

// FilesFor returns about how many files of the target size hold the given number of bytes.
func FilesFor(bytes, target int64) int { return int((bytes + target - 1) / max(target, 1)) }

// unhealthy reports whether a file has so many small row groups that readers spend most of their time on opening row
// groups.
func unhealthy(f File, rowGroup int64) bool {
	bytes := lists.Sum(f.RowGroups, func(g RowGroup) int64 { return g.Bytes })
	n := int64(len(f.RowGroups))
	return n > 2 && float64(bytes)/float64(n) < smallRowGroup*float64(rowGroup)
}
