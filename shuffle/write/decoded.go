package write

import (
	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/shuffle/block"
)

// decoded is the values of one leaf in a batch.
type decoded struct {
	pool   *pool
	reader *leafReader    // owns vec; nil if the values have memory of their own
	vec    *vector.Vector // nil if the values are in ordered
	copied []page.Copied  // pages that begin in the batch, or after it

	own, view vector.Vector
	ordered   block.Ordered
}

// pool has the memory for decoding.
type pool struct {
	readers *readers
	unused  parallel.Spares[decoded]
}

// get returns the memory for a batch of an input leaf. r is the reader of the batch before it, or nil at the beginning
// of a row group.
func (p *pool) get(leaf int, r *leafReader) *decoded {
	d := p.unused.Take()
	if r == nil {
		r = p.readers.get(leaf)
	}
	d.pool, d.reader = p, r
	return d
}

// read decodes and hashes the values. The copier may be nil.
func (d *decoded) read(b *batch, copier *page.Copier) error {
	if err := d.reader.readCopying(b.extent, copier); err != nil {
		return err
	}
	if copier != nil {
		d.copied = copier.Pages
	}
	d.vec = d.reader.vec
	if b.hash == nil {
		return nil
	}
	return b.hash.Add(d.reader.leaf, d.vec)
}

const (
	// orderingThreads is the number of threads from which the one that appends to a leaf can limit the others.
	orderingThreads = 6
	// manyThreads is the number from which it usually does, and so does the thread that writes a file. The others then
	// take work off these two, even if that takes more CPU time or memory in all.
	manyThreads = 9
)

// order puts the values into the order of their partitions, if that saves the time of the thread that appends them.
func (d *decoded) order(l *leaf, b *batch, threads int) {
	if threads < orderingThreads || !b.grouped || !l.Plain() || !d.ordered.Fill(d.vec, b.Order, threads >= manyThreads) {
		return
	}
	d.vec = nil
	if b.last() && d.reader.dict == nil { // otherwise earlier batches may still need its dictionary
		d.releaseReader()
	}
}

// detach returns the reader for the next batch of the row group, or nil after the last one. The values stay valid while
// it continues.
func (d *decoded) detach(b *batch) *leafReader {
	if b.last() {
		return nil
	}
	r := d.reader
	d.reader = nil
	if d.vec == nil {
		return r
	}
	stored, isStored := r.rd.(*parquet.LeafReader)
	if isStored && stored.Exchange(&d.own) {
		d.vec.Slice(&d.view, 0, b.rows)
		d.vec = &d.view
	} else {
		d.own.CopyFrom(d.vec)
		d.vec = &d.own
	}
	if dict := d.vec.Values.Dict; dict != nil {
		switch {
		case r.dict != nil && r.dict.ID == dict.ID && dict.ID != 0:
		case isStored:
			// The entries stay until the reader begins another chunk. That is after the release of the last batch, and
			// batches are released in order.
			r.dict = &vector.Dictionary{Values: dict.Values, N: dict.N, Uses: dict.Uses, ID: dict.ID}
		default:
			r.dict = dict.Clone()
		}
		d.vec.Values.Dict = r.dict
	}
	return r
}

// release returns the memory to the pool.
func (d *decoded) release() {
	d.releaseReader()
	d.vec, d.copied = nil, nil
	d.view.Values, d.own.Values.Dict = vector.Values{}, nil
	d.pool.unused.Put(d, 0)
}

func (d *decoded) releaseReader() {
	if d.reader != nil {
		d.pool.readers.put(d.reader)
		d.reader = nil
	}
}
