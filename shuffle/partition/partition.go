// Package partition assigns each row of a batch to a partition.
package partition

import (
	"errors"
	"math"
	"slices"
	"strconv"
	"unsafe"

	"github.com/apache/arrow-go/v18/parquet/schema"
	"github.com/zeebo/xxh3"

	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/table/transform"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/order"
)

// BucketOf returns the bucket of a partition path, of a number of buckets. Each bucket has an equal range of the high
// 32 bits of xxh3, so the order of buckets is that of the hashes, for any number of buckets. BucketOf is part of the
// durable format: it determines the order of every map output and must never change.
func BucketOf(path string, buckets int) uint32 {
	return uint32((xxh3.HashString(path) >> 32) * uint64(buckets) >> 32)
}

// Source identifies the origin of a batch. Round-robin partitioning depends on it, so that a repeated task assigns the
// same partitions.
type Source struct {
	RelPath  string // path of the file, relative to its input
	RowGroup int
	FirstRow int64 // index of the batch's first row in its row group
	Number   int64 // of the batch's first row among all rows of the job, if rows are shuffled
	// Picked has the distance of each row from that first row, if the batch lacks rows of other passes; else nil.
	Picked []uint32
	// Buckets has the bucket of each row from that first row on, if the rows of each directory are shuffled.
	Buckets []uint32
}

// distance returns how many rows a row of the batch is after FirstRow.
func (s *Source) distance(row int) uint64 {
	if s.Picked != nil {
		return uint64(s.Picked[row])
	}
	return uint64(row)
}

// roundRobinStart returns the partition of the first row of a row group: xxh3 of the path, NUL and the row group's
// decimal number, modulo n. It determines the partition of rows and must never change.
func roundRobinStart(src Source, n uint64) uint64 {
	key := make([]byte, 0, 256)
	key = append(key, src.RelPath...)
	key = append(key, 0)
	key = strconv.AppendInt(key, int64(src.RowGroup), 10)
	return xxh3.Hash(key) % n
}

// Assigner returns the number of each row's partition for the batches of a task. It stores every partition that has
// occurred: ids are 0, 1, 2, ... in the order of their first row, and stay valid.
//
// A partition is identified by its key (number, path), never by the bytes of a value: any two values with the same
// directory are one partition. One goroutine at a time uses an assigner.
type Assigner struct {
	kind    model.PartitionerKind
	n       int
	buckets int
	ring    model.Ring
	// rowGroups is model.Partitioning.RowGroups.
	rowGroups bool

	leaves []int // leaf ordinals in the schema, ascending
	by     []hashColumn
	ranges *ranges // for range partitioning
	places *Shuffled
	curves map[string]*sections // by directory, for a compaction that clusters
	dirs   []*dirColumn

	keys []model.PartitionKey
	// An id is found in steps, each with small numbers: the value of each column has a number, the tuple of these
	// numbers is a path and has a number, and the pair (partition number, path number) has the id.
	limit   int      // of the names, tuples and paths that are stored
	tuples  []tuples // tuples[i] joins the tuple of columns 0..i with column i+1
	paths   []pathEntry
	ids     pairs
	pairID  []uint32          // id by number of ids
	plainID []uint32          // id + 1 by partition number, when there is no path
	numOwn  int               // of plainID
	byPath  map[string]uint32 // id by directory of the file, if files are partitioned by directory
	shared  shared
	planned planned
	bands   *bands  // nil if the partitioning has none
	merges  *merges // nil if each bucket is a partition

	current []uint32
	next    []uint32
}

// hashColumn is a column of hash partitioning.
type hashColumn struct {
	column *spark.Column
	slots  []int // positions of its leaves in Assigner.leaves
}

// pathEntry is a distinct tuple of partition values.
type pathEntry struct {
	path string
	id   uint32 // id + 1 in value partitioning; 0 if there is none yet
}

// New returns an assigner for the rows of a schema. The error is a *model.Failure of ReasonUser if a column does not
// exist (it suggests the most similar name), or cannot be used for this partitioning.
func New(p model.Partitioning, input *schema.Schema) (*Assigner, error) {
	a := &Assigner{kind: p.Kind, n: p.NumBuckets(), buckets: p.Buckets, rowGroups: p.RowGroups, limit: p.MaxValues}
	if a.ring = p.Ring(); a.ring > 0 {
		a.n = p.N
	}
	if a.limit <= 0 || a.limit > maxLimit {
		a.limit = maxLimit
	}
	if p.TwoLevels {
		a.limit = plannedNames
		a.planned = newPlanned(p.Own)
	}
	if p.Band > 0 {
		a.limit = plannedNames
		a.bands = newBands(p)
	}
	if p.Merges {
		a.merges = newMerges(p.Divided)
	}
	switch p.Kind {
	case model.PartitionHash, model.PartitionRange, model.PartitionRoundRobin, model.PartitionShuffled:
		if p.N < 1 || p.NumBuckets() > model.MaxPartitions {
			return nil, model.Failf(model.ReasonUser, "%s partitioning into %d partitions: choose 1 to %d", p.Kind, p.N,
				model.MaxPartitions)
		}
		if (p.Kind == model.PartitionHash || p.Kind == model.PartitionRange) && len(p.By) == 0 {
			return nil, model.Failf(model.ReasonUser, "the %s partitioner needs a column: give --by or --range-by", p.Kind)
		}
	case model.PartitionValue:
		if len(p.PartitionBy) == 0 {
			return nil, model.Failf(model.ReasonUser, "the value partitioner needs a column: give --partition-by")
		}
		if p.Buckets < 1 || p.Buckets > math.MaxInt32 {
			return nil, model.Failf(model.ReasonUser, "%d buckets: the number must be positive", p.Buckets)
		}
	case model.PartitionNone:
	case model.PartitionDirectory, model.PartitionSparkBucket, model.PartitionHiveBucket:
		a.byPath = map[string]uint32{}
		if err := a.addCurves(&p, input); err != nil {
			return nil, err
		}
	default:
		return nil, model.Failf(model.ReasonUser, "unknown partitioner %q", p.Kind)
	}
	if p.Kind == model.PartitionHash {
		for _, name := range p.By {
			if err := a.addHashColumn(input, name, slices.Contains(p.Long, name)); err != nil {
				return nil, err
			}
		}
	}
	if p.Kind == model.PartitionRange {
		if len(p.Bounds) >= a.n {
			return nil, model.Failf(model.ReasonInternal, "%d bounds for %d ranges", len(p.Bounds), a.n)
		}
		var err error
		if a.ranges, err = newRanges(p, input); err != nil {
			return nil, err
		}
	}
	if p.Kind == model.PartitionShuffled && !p.ShufflesDirectories() {
		a.places = NewShuffled(&p, 0)
	}
	if err := a.addDirColumns(&p, input); err != nil {
		return nil, err
	}
	for i, d := range a.dirs {
		d.keepSpellings(p.Spelled)
		d.emptyIsNull = slices.Contains(p.NullIfEmpty, p.PartitionBy[i])
	}
	if len(p.Dropped()) >= input.Root().NumFields() {
		if len(p.PartitionBy) == 0 {
			return nil, model.Failf(model.ReasonUser, "the input has no columns")
		}
		return nil, model.Failf(model.ReasonUser,
			"--partition-by names all columns of the input, so no column is left to write into the files: partition by "+
				"fewer columns")
	}
	a.placeLeaves()
	if len(a.dirs) > 1 {
		a.tuples = make([]tuples, len(a.dirs)-1)
	}
	if len(a.dirs) == 0 && a.bands == nil {
		a.plainID = make([]uint32, max(a.n, 1))
	}
	return a, nil
}

func (a *Assigner) addHashColumn(input *schema.Schema, name string, long bool) error {
	field, err := parquet.Field(input, name)
	if err != nil {
		return err
	}
	c, err := spark.NewColumn(input, field)
	if err != nil {
		return err
	}
	if err := c.Hashable(); err != nil {
		return err
	}
	if long {
		if err := c.HashLong(); err != nil {
			return err
		}
	}
	a.by = append(a.by, hashColumn{column: c, slots: c.Leaves()})
	return nil
}

// addDirColumns adds the columns that make the path of a partition.
func (a *Assigner) addDirColumns(p *model.Partitioning, input *schema.Schema) error {
	if len(p.Fields) > 0 {
		spec, err := transform.NewSpec(p, input)
		for _, f := range spec {
			a.dirs = append(a.dirs, newFieldColumn(f, a.limit))
		}
		return err
	}
	for i, name := range p.PartitionBy {
		if err := a.addDirColumn(input, name); err != nil {
			return err
		}
		if i < len(p.Periods) && p.Periods[i] != "" {
			if err := a.dirs[i].setPeriods(p.Periods[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

func (a *Assigner) addDirColumn(input *schema.Schema, name string) error {
	field, err := parquet.Field(input, name)
	if err != nil {
		return err
	}
	c, err := spark.NewColumn(input, field)
	if err != nil {
		return err
	}
	if !c.Flat() {
		return model.Failf(model.ReasonUser,
			"column %s is nested and cannot become a directory: partition by a column that holds one value per row", name)
	}
	leaf := c.Leaves()[0]
	d, err := newDirColumn(input.Column(leaf), a.limit)
	if err != nil {
		return err
	}
	d.slot = leaf
	a.dirs = append(a.dirs, d)
	return nil
}

// placeLeaves replaces the leaf ordinals in the columns by positions among Leaves.
func (a *Assigner) placeLeaves() {
	for _, c := range a.by {
		a.leaves = append(a.leaves, c.slots...)
	}
	if a.ranges != nil {
		a.leaves = append(a.leaves, a.ranges.slots...)
	}
	for _, c := range a.curves {
		a.leaves = append(a.leaves, c.slots...)
	}
	for _, d := range a.dirs {
		a.leaves = append(a.leaves, d.slot)
	}
	slices.Sort(a.leaves)
	a.leaves = slices.Compact(a.leaves)
	for i := range a.by {
		c := &a.by[i]
		for j, leaf := range c.slots {
			c.slots[j], _ = slices.BinarySearch(a.leaves, leaf)
		}
	}
	if a.ranges != nil {
		a.ranges.placeAmong(a.leaves)
	}
	for _, c := range a.curves {
		c.placeAmong(a.leaves)
	}
	for _, d := range a.dirs {
		d.slot, _ = slices.BinarySearch(a.leaves, d.slot)
	}
}

// Leaves returns the ordinals of the leaves that Assign needs, ascending.
func (a *Assigner) Leaves() []int { return slices.Clone(a.leaves) }

// NumKeys is the number of partitions that have occurred; every id is below it.
func (a *Assigner) NumKeys() int { return len(a.keys) }

// Key returns the key of a partition.
func (a *Assigner) Key(id uint32) model.PartitionKey { return a.keys[id] }

// Keys returns the keys of all partitions so far, by their ids. Later batches do not change the result.
func (a *Assigner) Keys() []model.PartitionKey { return slices.Clip(a.keys) }

// Assign sets ids[i] to the partition of row i. vecs are the indexed vectors of the batch for the leaves of Leaves, in
// that order, each with the same number of rows. The error is a *model.Failure: a value that no directory name can
// represent, or inconsistent levels of a nested column.
func (a *Assigner) Assign(src Source, vecs []*vector.Vector, rows int, ids []uint32) error {
	return a.AssignPrepared(src, vecs, rows, new(Prepared), ids)
}

// AssignPrepared is Assign with the result of Prepare for the batch.
func (a *Assigner) AssignPrepared(src Source, vecs []*vector.Vector, rows int, p *Prepared, ids []uint32) error {
	if len(vecs) != len(a.leaves) || len(ids) < rows {
		return model.Failf(model.ReasonInternal, "partition: %d vectors for %d leaves, %d ids for %d rows", len(vecs),
			len(a.leaves), len(ids), rows)
	}
	for _, v := range vecs {
		if v.Rows != rows {
			return model.Failf(model.ReasonInternal, "partition: column %s has %d rows in a batch of %d", v.Leaf.Path(), v.Rows,
				rows)
		}
	}
	ids = ids[:rows]
	a.shared.begin(rows)
	if a.byPath != nil {
		a.assignInPlace(src, vecs, p.numbers, ids)
		return nil
	}
	if len(a.dirs) == 0 {
		if err := a.numbers(src, vecs, p.numbers, ids); err != nil {
			return err
		}
		if a.bands != nil {
			a.bandNumbers(ids)
		} else {
			a.finishNumbers(ids)
		}
		return nil
	}
	if err := a.assignPaths(vecs, p, ids); err != nil {
		return err
	}
	if a.planned.own != nil {
		a.finishPlanned(ids)
		return nil
	}
	if a.kind == model.PartitionValue {
		if a.bands != nil {
			a.bandPaths(nil, ids)
		} else if !a.pathsAreIDs() {
			a.finishValues(ids)
		}
		return nil
	}
	a.next = slices.Grow(a.next[:0], rows)[:rows]
	if err := a.numbers(src, vecs, p.numbers, a.next); err != nil {
		return err
	}
	if a.merges != nil {
		a.merge(a.next, ids)
	}
	if a.bands != nil {
		a.bandPaths(a.next, ids)
	} else {
		a.finishPairs(a.next, ids)
	}
	return nil
}

// InRowGroup adds its place to an error of Assign, which may be nil. first is the first row of the batch.
func InRowGroup(err error, path string, rowGroup int, first int64) error {
	if bad, ok := errors.AsType[*RowError](err); ok {
		return model.Failf(model.ReasonUser, "%s: row group %d, row %d: %w", path, rowGroup, first+int64(bad.Row), err)
	}
	return err
}

// Numbers computes the buckets of a batch if they take long and depend on nothing but its rows: those of ranges and of
// shuffled rows. Otherwise it returns nil. Unlike Assign, it can be called by several goroutines at the same time. keys
// and out are buffers that are used again.
func (a *Assigner) Numbers(src Source, vecs []*vector.Vector, rows int, keys *order.Keys,
	out []uint32) ([]uint32, error) {
	r := a.ranges
	if c := a.curveOf(src); c != nil {
		r = c.ranges
	}
	if a.places == nil && r == nil {
		return nil, nil
	}
	out = slices.Grow(out[:0], rows)[:rows]
	if a.places != nil {
		return out, a.places.Buckets(src, out)
	}
	r.find(vecs, keys, out)
	return out, nil
}

// numbers fills in the partition number of each row. known are these numbers, if they were computed before.
func (a *Assigner) numbers(src Source, vecs []*vector.Vector, known, out []uint32) error {
	if known != nil {
		copy(out, known)
		return nil
	}
	switch a.kind {
	case model.PartitionRoundRobin:
		n := uint64(a.n)
		if a.rowGroups {
			fill(out, uint32(roundRobinStart(src, n)))
			return nil
		}
		next := (roundRobinStart(src, n) + uint64(src.FirstRow)%n) % n
		if src.Picked != nil {
			for i := range out {
				out[i] = uint32((next + src.distance(i)) % n)
			}
			return nil
		}
		for i := range out {
			out[i] = uint32(next)
			next++
			if next == n {
				next = 0
			}
		}
	case model.PartitionHash:
		return a.hashNumbers(vecs, out)
	case model.PartitionRange:
		a.ranges.numbers(vecs, out)
	case model.PartitionShuffled:
		if a.places != nil {
			return a.places.Buckets(src, out)
		}
		for i := range out {
			out[i] = src.Buckets[src.distance(i)]
		}
	default:
		clear(out)
	}
	return nil
}

func fill(out []uint32, number uint32) {
	for i := range out {
		out[i] = number
	}
}

// hashNumbers computes Spark's HashPartitioning: pmod(murmur3(columns; seed 42), n).
func (a *Assigner) hashNumbers(vecs []*vector.Vector, out []uint32) error {
	fill(out, spark.Seed)
	hashes := unsafe.Slice((*int32)(unsafe.Pointer(unsafe.SliceData(out))), len(out))
	for _, c := range a.by {
		leaves := lists.Of(c.slots, func(slot int) *vector.Vector { return vecs[slot] })
		if err := c.column.Murmur3(leaves, hashes); err != nil {
			return err
		}
	}
	n := int32(a.n)
	for i, h := range hashes {
		r := h % n
		if r < 0 {
			r += n
		}
		out[i] = uint32(r)
	}
	return nil
}

// finishNumbers replaces partition numbers by ids.
func (a *Assigner) finishNumbers(ids []uint32) {
	for i, number := range ids {
		id := a.plainID[number]
		if id == 0 && a.shared.groups > 0 && a.numOwn == a.shared.own {
			ids[i] = a.share(i, noPath, &number)
			continue
		}
		if id == 0 {
			a.numOwn++
			id = a.newKey(model.PartitionKey{Bucket: number}) + 1
			a.plainID[number] = id
		}
		ids[i] = id - 1
	}
}

// assignPaths fills in the number of each row's path.
func (a *Assigner) assignPaths(vecs []*vector.Vector, p *Prepared, out []uint32) error {
	if err := a.dirs[0].assign(p.column(0, vecs[a.dirs[0].slot]), out); err != nil {
		return err
	}
	a.current = slices.Grow(a.current[:0], len(out))[:len(out)]
	for i := range a.tuples {
		d := a.dirs[i+1]
		if err := d.assign(p.column(i+1, vecs[d.slot]), a.current); err != nil {
			return err
		}
		a.tuples[i].batch.reset()
		a.tuples[i].join(out, a.current, a.limit)
	}
	return nil
}

// pathsAreIDs reports whether the numbers of the paths in a batch are ids already. Both are given in the order of the
// rows, so they are equal if the batch has no new path, and no path was ever shared.
func (a *Assigner) pathsAreIDs() bool {
	paths, unstored := len(a.dirs[0].names), len(a.dirs[0].batchNames)
	if n := len(a.tuples); n > 0 {
		paths, unstored = len(a.tuples[n-1].kept.list), len(a.tuples[n-1].batch.list)
	}
	return unstored == 0 && len(a.shared.ids) == 0 && paths == len(a.keys)
}

// finishValues replaces path numbers by ids.
func (a *Assigner) finishValues(ids []uint32) {
	for i, path := range ids {
		if path >= temporary {
			ids[i] = a.share(i, path, nil)
			continue
		}
		if int(path) >= len(a.paths) || a.paths[path].id == 0 {
			text := a.path(path)
			a.paths[path].id = a.newKey(model.PartitionKey{Bucket: BucketOf(text, a.buckets), Path: text}) + 1
		}
		ids[i] = a.paths[path].id - 1
	}
}

// finishPairs replaces partition numbers and path numbers (in ids) by ids.
func (a *Assigner) finishPairs(numbers, ids []uint32) {
	lastNumber := uint32(0)
	lastPath := uint32(math.MaxUint32)
	last := uint32(0)
	for i, path := range ids {
		number := numbers[i]
		if number == lastNumber && path == lastPath {
			ids[i] = last
			continue
		}
		pair, kept := uint32(0), false
		if path < temporary {
			pair, kept = a.ids.get(number, path, a.limit)
		}
		if !kept {
			ids[i] = a.share(i, path, &number)
			continue
		}
		if int(pair) == len(a.pairID) {
			text := a.path(path)
			a.pairID = append(a.pairID, a.newKey(model.PartitionKey{Bucket: a.ring.Bucket(number, text), Path: text}))
		}
		lastNumber = number
		lastPath = path
		last = a.pairID[pair]
		ids[i] = last
	}
}

func (a *Assigner) newKey(k model.PartitionKey) uint32 {
	a.keys = append(a.keys, k)
	return uint32(len(a.keys) - 1)
}

// path returns the text of a stored path number. It is built once.
func (a *Assigner) path(number uint32) string {
	for int(number) >= len(a.paths) {
		a.paths = append(a.paths, pathEntry{})
	}
	e := &a.paths[number]
	if e.path == "" {
		e.path = a.join(len(a.dirs)-1, number)
	}
	return e.path
}

// join builds the path of the tuple of columns 0..last.
func (a *Assigner) join(last int, tuple uint32) string {
	if last == 0 {
		return a.dirs[0].nameOf(tuple)
	}
	left, right := a.tuples[last-1].at(tuple)
	return a.join(last-1, left) + "/" + a.dirs[last].nameOf(right)
}
