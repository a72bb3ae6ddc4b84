package partition

import (
	"slices"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/model"
)

// Locator finds the key of each row's partition, also if the rows of many partitions share their pages. Unlike an
// Assigner it gives no ids, so its memory does not grow with the number of partitions. One goroutine at a time uses
// it.
type Locator struct {
	a        *Assigner
	prepared Prepared
	buckets  []uint32
	paths    []uint32 // of the last batch: the number of each row's path, or the id of its partition
	// stored and ofBatch have the bucket + 1 of partition 0 of a path, for stored and for temporary path numbers.
	stored, ofBatch []uint32
}

// NewLocator returns a locator for the rows of a schema. Its errors are those of New.
func NewLocator(p model.Partitioning, input *schema.Schema) (*Locator, error) {
	p.Band, p.TwoLevels = 0, false
	p.MaxValues = plannedNames
	a, err := New(p, input)
	return &Locator{a: a}, err
}

// Leaves is that of Assigner.
func (l *Locator) Leaves() []int { return l.a.Leaves() }

// Joins is that of Assigner.
func (l *Locator) Joins(slot int, lo, hi []byte) bool { return l.a.Joins(slot, lo, hi) }

// Locate returns the bucket of each row. The result and Path are valid until the next call. The arguments and the
// errors are those of Assigner.Assign.
func (l *Locator) Locate(src Source, vecs []*vector.Vector, rows int) ([]uint32, error) {
	a, p := l.a, &l.prepared
	l.buckets = slices.Grow(l.buckets[:0], rows)[:rows]
	l.paths = slices.Grow(l.paths[:0], rows)[:rows]
	if err := a.Prepare(src, vecs, rows, p); err != nil {
		return nil, err
	}
	if a.byPath != nil {
		a.assignInPlace(src, vecs, p.numbers, l.paths)
		for i, id := range l.paths {
			l.buckets[i] = a.keys[id].Bucket
		}
		return l.buckets, nil
	}
	if err := a.numbers(src, vecs, p.numbers, l.buckets); err != nil || len(a.dirs) == 0 {
		return l.buckets, err
	}
	if err := a.assignPaths(vecs, p, l.paths); err != nil {
		return nil, err
	}
	if a.merges != nil {
		a.merge(l.buckets, l.paths)
	}
	l.ofBatch = l.ofBatch[:0]
	for i, path := range l.paths {
		if first := l.firstBucket(path); a.kind == model.PartitionValue {
			l.buckets[i] = first
		} else {
			l.buckets[i] = a.ring.After(first, l.buckets[i])
		}
	}
	return l.buckets, nil
}

// firstBucket returns the bucket of a path or, if its partitions have numbers, that of its partition 0.
func (l *Locator) firstBucket(path uint32) uint32 {
	known, at := &l.stored, int(path)
	if path >= temporary {
		known, at = &l.ofBatch, int(path-temporary)
	}
	for len(*known) <= at {
		*known = append(*known, 0)
	}
	if a := l.a; (*known)[at] == 0 && a.kind == model.PartitionValue {
		(*known)[at] = BucketOf(a.textOf(path), a.buckets) + 1
	} else if (*known)[at] == 0 {
		(*known)[at] = a.ring.Bucket(0, a.textOf(path)) + 1
	}
	return (*known)[at] - 1
}

// Path returns the path of the partition of a row.
func (l *Locator) Path(row int) string {
	switch a := l.a; {
	case a.byPath != nil:
		return a.keys[l.paths[row]].Path
	case len(a.dirs) == 0:
		return ""
	default:
		return a.textOf(l.paths[row])
	}
}
