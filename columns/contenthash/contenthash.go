// Package contenthash computes the hash of a set of rows. The hash does not depend on the order of the rows, nor on
// their distribution over files, row groups and batches.
//
// # Definition
//
// The cell of a flat column is Spark's xxhash64(column name, value) with Spark's seed 42: all NaN are equal, -0.0
// equals 0.0, and the cell of a null is the hash of the name. The column hash is the sum of its cells. The row hash is
// xxhash64 of the sum of the row's cells as a bigint. The hash of the data set is the sum of the row hashes. All sums
// are modulo 2^64. The row hash detects a column whose rows were reordered relative to other columns.
//
// For flat columns, named a and b here, Spark SQL computes the same numbers:
//
//	SELECT count(*)                                            AS rows,
//	       sum(cast(xxhash64('a', a) AS decimal(38,0)))        AS a, -- pmod 2^64
//	       sum(cast(xxhash64('b', b) AS decimal(38,0)))        AS b,
//	       sum(cast(xxhash64(cast(
//	         pmod(cast(xxhash64('a', a) AS decimal(38,0)) + xxhash64('b', b)
//	              + 9223372036854775808, 18446744073709551616)
//	         - 9223372036854775808 AS bigint)) AS decimal(38,0))) AS row_sum
//	FROM t
//
// where each sum is taken pmod 18446744073709551616. A partition column whose values are in directory names is hashed
// like any other column, under its own name.
//
// A leaf that is not a top-level flat column is hashed row by row under its dotted path. The hash starts with the hash
// of the path. For each of the row's level entries it continues with xxhash64 of the int repetition level * 65536 +
// definition level, and then with the value if there is one.
//
// These numbers are printed on receipts and compared between releases. The definition must never change.
package contenthash

import (
	"slices"
	"sync"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
)

// Hasher sums the hashes of the rows of many batches. Its methods may be called concurrently.
type Hasher struct {
	leaves []leaf
	unused parallel.Spares[Batch]

	mu   sync.Mutex // guards the following fields; never locked during work per row
	hash model.ContentHash
}

// leaf is one column of the hash.
type leaf struct {
	name      string
	seed      uint64 // xxhash64(name): the cell of a null
	eval      *spark.Leaf
	flat      bool
	repeated  bool
	emptyNull bool
	// starts has the cell before its value for each definition level, if the leaf is not repeated.
	starts []uint64

	boolean  bool
	booleans [2]uint64 // cells of false and true
}

// New returns a hasher for the given leaves. names are the names under which the columns are hashed; nil stands for the
// leaves' dotted paths. The error is a *model.Failure that names the column.
func New(names []string, leaves []*schema.Column) (*Hasher, error) {
	if names != nil && len(names) != len(leaves) {
		return nil, model.Failf(model.ReasonInternal, "content hash: %d names for %d leaves", len(names), len(leaves))
	}
	h := &Hasher{}
	for i, sc := range leaves {
		name := sc.Path()
		if names != nil {
			name = names[i]
		}
		eval, err := spark.NewLeaf(sc)
		if err != nil {
			return nil, err
		}
		l := leaf{
			name: name,
			seed: spark.XXHashBytes([]byte(name), spark.Seed),
			eval: eval,
			flat: eval.Flat(),
		}
		l.repeated = sc.MaxRepetitionLevel() > 0
		start := l.seed
		for def := range uint32(sc.MaxDefinitionLevel()) + 1 {
			if !l.flat {
				start = spark.XXHashInt(def, l.seed)
			}
			l.starts = append(l.starts, start)
		}
		l.boolean = sc.PhysicalType() == parquet.Types.Boolean
		if l.boolean {
			l.booleans = [2]uint64{start, start}
			eval.XXHash64(&vector.Values{Width: 1, Data: []byte{0, 1}}, 0, l.booleans[:])
		}
		h.leaves = append(h.leaves, l)
		h.hash.Columns = append(h.hash.Columns, model.ColumnHash{Name: name})
	}
	return h, nil
}

// EmptyAsNull makes an empty string in column i equal to null. It is for columns that are or become directory columns,
// which do not distinguish the two. It must be called before the first batch.
func (h *Hasher) EmptyAsNull(i int) { h.leaves[i].emptyNull = true }

// Sum returns the hash of all completed batches.
func (h *Hasher) Sum() model.ContentHash {
	h.mu.Lock()
	defer h.mu.Unlock()
	out := h.hash
	out.Columns = append([]model.ColumnHash(nil), h.hash.Columns...)
	return out
}

// Batch starts a batch of rows. Several batches may be open at the same time. Each takes 8 bytes per row until it is
// done.
func (h *Hasher) Batch(rows int) *Batch {
	b := h.unused.Get()
	if b == nil {
		b = &Batch{hasher: h, columns: make([]uint64, len(h.leaves)), added: make([]bool, len(h.leaves))}
	}
	b.reset(rows)
	return b
}

// stripeRows is the number of rows that share a lock. It is large enough to make the cost of locking negligible, and
// small enough that the cells of a stripe (8 KiB) fit in the first-level cache.
const stripeRows = 1024

// Batch collects the cells of a batch of rows, leaf by leaf in any order. Add and AddConstant may be called
// concurrently for different leaves. Done must be called after all of them have returned.
type Batch struct {
	hasher  *Hasher
	rows    int
	columns []uint64 // sum of cells per leaf; written by the goroutine that adds the leaf
	added   []bool
	sums    []uint64 // sum of cells per row
	locks   []sync.Mutex
}

func (b *Batch) reset(rows int) {
	b.rows = rows
	clear(b.columns)
	clear(b.added)
	if cap(b.sums) < rows {
		b.sums = make([]uint64, rows)
	}
	b.sums = b.sums[:rows]
	clear(b.sums)
	if stripes := (rows + stripeRows - 1) / stripeRows; len(b.locks) < stripes {
		b.locks = make([]sync.Mutex, stripes)
	}
}

// Add adds leaf i. v must be indexed and have as many rows as the batch. Add does not keep v. An error is a programming
// error (*model.Failure of ReasonInternal).
func (b *Batch) Add(i int, v *vector.Vector) error {
	if err := b.begin(i); err != nil {
		return err
	}
	l := &b.hasher.leaves[i]
	if v.Rows != b.rows {
		return model.Failf(model.ReasonInternal, "content hash: column %s has %d rows in a batch of %d", l.name, v.Rows,
			b.rows)
	}
	entries := l.entries(v, b.rows)
	var cells [stripeRows]uint64
	total := uint64(0)
	for from := 0; from < b.rows; from += stripeRows {
		c := cells[:min(stripeRows, b.rows-from)]
		switch {
		case entries != nil:
			l.codedCells(v, from, c, entries)
		case l.repeated:
			l.nestedCells(v, from, c)
		default:
			l.flatCells(v, from, c)
		}
		total += b.addRows(from, c)
	}
	b.columns[i] = total
	return nil
}

// AddConstant adds leaf i with the same value in every row, for a column whose value is in a directory name. value has
// the form of vector.Values; it is ignored if null is set.
func (b *Batch) AddConstant(i int, value []byte, null bool) error {
	if err := b.begin(i); err != nil {
		return err
	}
	l := &b.hasher.leaves[i]
	cell := l.seed
	if !null && (!l.emptyNull || len(value) > 0) {
		vals := vector.Values{Width: vector.Width(l.eval.Column())}
		if vals.Width > 0 && len(value) != vals.Width {
			return model.Failf(model.ReasonInternal, "content hash: column %s: a value of %d bytes, want %d", l.name, len(value),
				vals.Width)
		}
		vals.Append(value)
		if !l.flat {
			return model.Failf(model.ReasonInternal, "content hash: column %s is nested and cannot be constant", l.name)
		}
		one := [1]uint64{l.seed}
		l.eval.XXHash64(&vals, 0, one[:])
		cell = one[0]
	}
	b.columns[i] = cell * uint64(b.rows)
	var cells [stripeRows]uint64
	fill(cells[:min(stripeRows, b.rows)], cell)
	for from := 0; from < b.rows; from += stripeRows {
		b.addRows(from, cells[:min(stripeRows, b.rows-from)])
	}
	return nil
}

func (b *Batch) begin(i int) error {
	if b.added[i] {
		return model.Failf(model.ReasonInternal, "content hash: column %s was added twice", b.hasher.leaves[i].name)
	}
	b.added[i] = true
	return nil
}

// addRows adds the cells of one stripe to the sums of its rows and returns the sum of these cells. The order of the
// leaves does not matter, because sums are commutative.
func (b *Batch) addRows(from int, cells []uint64) uint64 {
	lock := &b.locks[from/stripeRows]
	lock.Lock()
	sums := b.sums[from:][:len(cells)]
	total, n := addFirst(sums, cells)
	for j := n; j < len(cells); j++ {
		total += cells[j]
		sums[j] += cells[j]
	}
	lock.Unlock()
	return total
}

// Drop ends the batch without adding it to the hasher.
func (b *Batch) Drop() { b.hasher.unused.Put(b, 0) }

// Done adds the batch to the hasher. The batch must not be used afterwards. A missing leaf is an error, because the sum
// would be that of another data set.
func (b *Batch) Done() error {
	for i, added := range b.added {
		if !added {
			return model.Failf(model.ReasonInternal, "content hash: column %s is missing from a batch", b.hasher.leaves[i].name)
		}
	}
	total := uint64(0)
	var hashes [stripeRows]uint64
	for sums := range slices.Chunk(b.sums, stripeRows) {
		rows := hashes[:len(sums)]
		fill(rows, spark.Seed)
		spark.XXHashLongs(sums, rows)
		for _, h := range rows {
			total += h
		}
	}
	defer b.Drop()
	h := b.hasher
	h.mu.Lock()
	defer h.mu.Unlock()
	h.hash.Rows += int64(b.rows)
	h.hash.RowSum += model.HashSum(total)
	for i, c := range b.columns {
		h.hash.Columns[i].Sum += model.HashSum(c)
	}
	return nil
}
