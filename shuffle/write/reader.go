package write

import (
	"errors"
	"io"
	"sync/atomic"
	"time"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/input"
	"github.com/sluice-engine/sluice/shuffle/resources"
)

// leafReader reads one leaf, extent after extent. Its buffers can be used for any leaf.
type leafReader struct {
	leaf int // in the input schema
	rd   input.LeafReader
	vec  *vector.Vector // the last extent; it belongs to rd
	// group is the row group that rd has begun and not finished.
	group *rowGroup
	// dict stands for its dictionary in values that are used after it has continued.
	dict *vector.Dictionary
}

// stored returns the reader for the stored pages of a leaf.
func (r *leafReader) stored() *parquet.LeafReader {
	rd, ok := r.rd.(*parquet.LeafReader)
	if !ok {
		rd = new(parquet.LeafReader)
		r.rd = rd
	}
	return rd
}

// releaseBuffers releases memory that only decoding needs, until the next run continues in the row group.
func (r *leafReader) releaseBuffers() {
	if rd, ok := r.rd.(input.Holder); ok {
		rd.ReleaseBuffers()
		r.vec = nil
	}
}

// pausedReaders limits the memory of readers that pause between two runs in the middle of a row group. Each leaf has
// such a reader, and its pages may have a megabyte.
type pausedReaders struct {
	limit int64
	held  atomic.Int64
}

// keep lets a reader keep its memory if the limit allows it. Otherwise the reader decodes a page again when it
// continues.
func (w *pausedReaders) keep(r *leafReader) {
	rd, ok := r.rd.(input.Holder)
	if !ok {
		return
	}
	if n := rd.HeldBytes(); w.held.Add(n) > w.limit {
		w.held.Add(-n)
		rd.ReleaseAll()
		r.vec, r.dict = nil, nil
	}
}

// readers is a pool of idle readers. They are reused because a decoded row group of one leaf takes megabytes.
type readers struct {
	maxIdle int // limits the idle readers; 0 means no limit
	unused  parallel.Spares[leafReader]
}

// get returns a reader for a leaf of the input schema.
func (p *readers) get(leaf int) *leafReader {
	r := p.unused.Take()
	r.leaf = leaf
	return r
}

// put returns a reader to the pool. Its values are not valid afterwards.
func (p *readers) put(r *leafReader) {
	r.group, r.dict = nil, nil
	p.unused.Put(r, p.maxIdle)
}

// readCopying sets vec to the rows of the extent, which must begin its row group, or follow the previous one. The
// copier, which may be nil, gets pages only if the rows are the stored ones: no value or level is converted, and no
// row is left out.
func (r *leafReader) readCopying(e extent, c *page.Copier) (err error) {
	defer e.group.meter.Part(resources.Reading, time.Now())
	if r.group != e.group {
		if r.rd, err = e.group.Leaves.ReadLeaf(r.leaf, r.rd); err != nil {
			return err
		}
		r.group = e.group
	}
	if stored, ok := r.rd.(*parquet.LeafReader); ok {
		r.vec, err = stored.NextCopying(e.rows, c)
	} else {
		r.vec, err = r.rd.Next(e.rows)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if err != nil || r.vec.Rows != e.rows {
		return model.Failf(model.ReasonInput, "%s: row group %d, column %d: fewer than the stated %d rows",
			e.group.Path, e.group.Index, r.leaf, e.group.Rows)
	}
	if e.last() {
		r.group = nil
	}
	return nil
}
