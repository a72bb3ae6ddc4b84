// Package pages is the page store of a map attempt: it keeps rows in memory as Parquet pages, by partition and leaf,
// until they are written.
//
// Every Leaf gathers the rows of one output leaf. One goroutine at a time uses it; different leaves may be used at the
// same time. All leaves end their chunks at the same rows of a partition. The chunks between two such cuts are a piece
// (block.Piece), which is written as a whole.
//
// If memory is short, the bytes of closed pages can be moved to files; see Store.PageOut. They are loaded with their
// piece.
package pages

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Rules are the requirements of the destination of the pages.
type Rules struct {
	SmallBytes int // a smaller chunk remains one uncompressed page
	MinBytes   int // pages are closed at a size between MinBytes and MaxBytes, as memory allows
	MaxBytes   int
	// AnyCut allows pieces to end at any row. Otherwise they end at the same rows in every attempt of a task,
	// independent of its memory, because slices of a partition begin there.
	AnyCut bool
}

// Sizes of a data page, uncompressed. Small pages compress badly, and each has a header.
var (
	// Staged is for map outputs.
	Staged = Rules{SmallBytes: block.DefaultSmallBytes, MinBytes: 4 << 10, MaxBytes: block.DefaultPageBytes}
	// Fused is for output files. Pages below the minimum would be encoded again. Not all open pages need to fit into
	// memory, because the rest can be moved to files.
	Fused = Rules{MinBytes: 64 << 10, MaxBytes: block.DefaultPageBytes, AnyCut: true}
)

// Config describes a page store.
type Config struct {
	Leaves    *schema.Schema // of the output
	PieceRows int64          // largest number of rows in a piece
	Rules     Rules
	Encoding  block.Options // SmallBytes and PageBytes are set by the store
	// Sorted reports that the rows of a partition have an order; see Order.
	Sorted bool
	// Revise applies block.Revise to each chunk when it is closed, so that pieces have about their size in the output.
	// That is not worth its time for pieces that are decoded again.
	Revise bool
	// Threads is how many leaves close pages at the same time.
	Threads int

	// FS, Dir and Attempt determine the files of PageOut. Without FS, PageOut does nothing.
	FS      vfs.FS
	Dir     string
	Attempt model.AttemptID
}

// Store holds the open and the closed chunks of every partition and leaf.
type Store struct {
	leaves    []*Leaf
	threads   int
	rules     Rules
	encoding  block.Options
	pieceRows int64
	sorted    bool
	orders    []Order // by partition id; empty unless rows have an order

	rows    int64 // added until now
	dropped int64 // of these, rows that are no longer in the store
	perRow  int64 // see RowBytes

	files []*pageFile
}

// New returns an empty store.
func New(c Config) *Store {
	c.Encoding.SmallBytes = c.Rules.SmallBytes
	s := &Store{threads: c.Threads, rules: c.Rules, encoding: c.Encoding, pieceRows: c.PieceRows, sorted: c.Sorted}
	for i := range c.Leaves.NumColumns() {
		s.leaves = append(s.leaves, newLeaf(c.Leaves.Column(i), c.PieceRows, c.Encoding))
		s.leaves[i].revises = c.Revise
	}
	if c.FS != nil {
		s.files = newPageFiles(&c)
	}
	return s
}

// Leaves returns one Leaf for each leaf of the output.
func (s *Store) Leaves() []*Leaf { return s.leaves }

// AddPaths adds the leaf for the paths of rows in shared partitions, when the first such rows occur. From then on the
// rows of all partitions have an order. waiting has the paths of the rows that wait already; see Sorted.Wait.
func (s *Store) AddPaths(column *schema.Column, waiting *vector.Vector) (*Leaf, error) {
	l := newLeaf(column, s.pieceRows, s.encoding)
	l.paths = true
	s.leaves = append(s.leaves, l)
	s.sorted = true
	return l, l.enc.Encode(nil, func(e block.Session) error {
		rows, err := e.Rows(waiting)
		if err != nil {
			return err
		}
		return e.Collect(&l.wait, waiting.Rows).AddAll(rows)
	})
}

// AddLabels adds a last leaf that the pieces of all partitions have. It is called before the first run.
func (s *Store) AddLabels(column *schema.Column) *Leaf {
	l := newLeaf(column, s.pieceRows, s.encoding)
	s.leaves = append(s.leaves, l)
	return l
}

// Run describes the rows that are gathered next.
type Run struct {
	Rows int64
	// Expected is the total number of rows of the attempt.
	Expected int64
	// Bytes is the expected size of each partition at the end, by partition id. The size of pages depends on it.
	Bytes []int64
	// Memory is the limit for open pages.
	Memory int64
	// Plentiful reports that the memory has room for pages that are not compressed yet.
	Plentiful bool
	// Uncompressed leaves the chunks uncompressed that begin from now on.
	Uncompressed bool
	// OnlyRecode gives no dictionary to values that arrive without one.
	OnlyRecode bool
	// Shared reports whether a partition is a shared one.
	Shared func(id uint32) bool
}

// Begin prepares for the rows of a run. Gathered must be called after them.
func (s *Store) Begin(r Run) error {
	if slices.ContainsFunc(s.leaves, func(l *Leaf) bool { return len(r.Bytes) > cap(l.parts) }) { // the open chunks move
		if err := s.Settle(); err != nil {
			return err
		}
	}
	size, fits := pageSize(r.Bytes, len(s.leaves), r.Memory, s.rules)
	large, _ := pageSize(r.Bytes, len(s.leaves), r.Memory, Rules{MinBytes: size, MaxBytes: block.LargePageBytes})
	expected := r.Expected
	if !fits { // some pages will be written after the run
		expected = s.rows + r.Rows
	}
	if s.sorted {
		for id := len(s.orders); id < len(r.Bytes); id++ {
			s.orders = append(s.orders, Order{shared: r.Shared(uint32(id))})
		}
	}
	for _, l := range s.leaves {
		l.enc.SetPageBytes(size, large)
		l.enc.SetUncompressed(r.Uncompressed)
		l.enc.OnlyRecode(r.OnlyRecode)
		l.enc.Postpone(l.revises && r.Plentiful)
		l.enc.Expect(s.rows, expected, !fits)
		l.parts = slices.Grow(l.parts, len(r.Bytes)-len(l.parts))
		for len(l.parts) < len(r.Bytes) {
			l.parts = append(l.parts, leafPart{id: uint32(len(l.parts))})
		}
	}
	return nil
}

// Gathered counts rows that were gathered since Begin.
func (s *Store) Gathered(rows int64) { s.rows += rows }

// EndReading releases memory that only gathering needs. No rows may wait.
func (s *Store) EndReading() {
	for _, l := range s.leaves {
		l.wait = block.Collected{}
	}
}

// pageSize returns the largest page size, within the limits of the rules, with which the open pages of all partitions
// and leaves fit into memory. bytes[i] is the total size of a partition. Small partitions never fill a page, so with
// skewed data the result is much larger than memory divided by the number of pages.
//
// All leaves are assumed to have the same width. This is the worst case: of leaves with the same total size, equal ones
// fill most of their pages. fits reports whether the open pages fit into memory; with the smallest page size they may
// not.
func pageSize(bytes []int64, leaves int, memory int64, rules Rules) (size int, fits bool) {
	for size = rules.MaxBytes; ; size = max(size/2, rules.MinBytes) {
		open := int64(0)
		for _, b := range bytes {
			open += min(b, int64(size)*int64(leaves))
		}
		fits = open <= memory
		if fits || size == rules.MinBytes {
			return size, fits
		}
	}
}

// Bytes is the memory of all leaves.
func (s *Store) Bytes() int64 {
	var n int64
	for _, l := range s.leaves {
		n += l.held
	}
	return n
}

// RowBytes estimates the memory of one more row from the rows in the store. If there are none, it returns the last
// estimate.
func (s *Store) RowBytes() int64 {
	if n := s.rows - s.dropped; n > 0 {
		s.perRow = s.Bytes() / n
	}
	return s.perRow
}

// Measure updates the memory of all leaves.
func (s *Store) Measure() {
	for _, l := range s.leaves {
		l.measure()
	}
}

// ReleaseDictionaries releases the dictionaries of all leaves. Every chunk must be closed. Output files have
// dictionaries of their own, and with many columns the memory limit has no room for both.
func (s *Store) ReleaseDictionaries() {
	for _, l := range s.leaves {
		l.enc.GiveUp()
		l.enc.DropDictionary(&l.wait)
	}
}

// Closing returns units of work that close the open chunks of some partitions. They may run at the same time. The
// largest is the first.
func (s *Store) Closing(ids []uint32) []func(crew *parallel.Crew) error {
	if len(ids) == 0 {
		return nil
	}
	if s.sorted {
		for _, id := range ids {
			if p := &s.orders[id]; p.rows > 0 {
				p.cut()
			}
		}
	}
	leaves := s.heaviest()
	units := make([]func(crew *parallel.Crew) error, len(leaves))
	for i, l := range leaves {
		units[i] = func(crew *parallel.Crew) error { return l.close(ids, crew) }
	}
	return units
}

// Close closes the open chunks of some partitions.
func (s *Store) Close(ctx context.Context, ids []uint32) error {
	units := s.Closing(ids)
	return parallel.EachCrew(ctx, s.threads, len(units), func(i int, crew *parallel.Crew) error { return units[i](crew) })
}

// CloseFrom closes open pages of at least a number of bytes. Their chunks stay open.
func (s *Store) CloseFrom(ctx context.Context, bytes int) error {
	leaves := s.heaviest()
	return parallel.EachCrew(ctx, s.threads, len(leaves),
		func(i int, crew *parallel.Crew) error { return leaves[i].closeFrom(bytes, crew) })
}

// heaviest returns the leaves sorted by their memory, largest first.
func (s *Store) heaviest() []*Leaf {
	leaves := slices.Clone(s.leaves)
	slices.SortStableFunc(leaves, func(a, b *Leaf) int { return cmp.Compare(b.held, a.held) })
	return leaves
}

// Partitions returns the ids of the partitions with rows, ascending.
func (s *Store) Partitions() []uint32 {
	var ids []uint32
	for id := range s.leaves[0].parts {
		if p := &s.leaves[0].parts[id]; len(p.chunks) > 0 || p.open.Rows() > 0 {
			ids = append(ids, uint32(id))
		}
	}
	return ids
}

// OpenAbove returns the partitions whose open pieces have closed pages of more than a number of bytes. Before Settle it
// can return others too.
func (s *Store) OpenAbove(bytes int64) (ids []uint32) {
	sizes := make([]int64, len(s.leaves[0].parts))
	for _, l := range s.leaves {
		bytes -= 2 * l.enc.PendingBytes() // a page that does not compress grows a little
		for id := range l.parts {
			sizes[id] += l.parts[id].open.ClosedBytes()
		}
	}
	for id, size := range sizes {
		if size > bytes {
			ids = append(ids, uint32(id))
		}
	}
	return ids
}

// PageOut moves the bytes of all closed pages to files.
func (s *Store) PageOut(ctx context.Context) error {
	freed := make([]atomic.Int64, len(s.leaves))
	err := parallel.Each(ctx, len(s.files), len(s.files), func(i int) error {
		for leaf, l := range s.leaves {
			for id := range l.parts {
				if s.fileOf(leaf, uint32(id)) != s.files[i] {
					continue
				}
				n, err := l.parts[id].pageOut(s.files[i])
				freed[leaf].Add(n)
				if err != nil {
					return err
				}
			}
		}
		return s.files[i].flush()
	})
	for i, l := range s.leaves {
		l.closed -= freed[i].Load()
		l.measure()
	}
	return err
}

// fileOf returns the file of a partition in leaf number leaf. The pages of a leaf are in all files, because one leaf
// can be most of the rows.
func (s *Store) fileOf(leaf int, id uint32) *pageFile { return s.files[(leaf+int(id))%len(s.files)] }

// ReadBack reports how much was read from the files of PageOut.
func (s *Store) ReadBack() (c model.FetchCounters) {
	for _, f := range s.files {
		f.count(&c)
	}
	return c
}

// FileBytes returns how much PageOut has written to files.
func (s *Store) FileBytes() (n int64) {
	for _, f := range s.files {
		n += f.size
	}
	return n
}

// RemoveFiles removes the files of PageOut.
func (s *Store) RemoveFiles() error {
	var errs []error
	for _, f := range s.files {
		errs = append(errs, f.close())
	}
	return errors.Join(errs...)
}

// uneven is the failure of a partition whose leaves have different cuts.
func (s *Store) uneven(id uint32, l *Leaf) error {
	return model.Failf(model.ReasonInternal, "partition %d: the pieces of column %s and column %s end at different rows",
		id, l.column.Path(), s.leaves[0].column.Path())
}

// Recycle releases the memory of a loaded piece.
func (s *Store) Recycle(p *block.Piece) {
	for i := range p.Chunks {
		p.Chunks[i].Recycle(s.encoding.Buffers)
	}
}

// load assembles piece i of a partition from its leaves, with all pages in memory. It overwrites the chunks of p.
func (s *Store) load(id uint32, i int, p *block.Piece) error {
	if err := s.assemble(id, i, p); err != nil || len(s.files) == 0 {
		return err
	}
	for leaf := range p.Chunks {
		if err := s.fileOf(leaf, id).load(&p.Chunks[leaf]); err != nil {
			return fmt.Errorf("column %s: %w", s.leaves[leaf].column.Path(), err)
		}
	}
	return nil
}

func (s *Store) assemble(id uint32, i int, p *block.Piece) error {
	p.Chunks = p.Chunks[:0]
	for _, l := range s.leaves {
		if l.paths && !s.shared(id) {
			continue
		}
		if i >= len(l.parts[id].chunks) {
			return s.uneven(id, l)
		}
		p.Chunks = append(p.Chunks, l.parts[id].chunks[i])
	}
	p.Rows = p.Chunks[0].Rows
	p.Span = nil
	if int(id) < len(s.orders) && i < len(s.orders[id].spans) {
		span := s.orders[id].spans[i]
		p.Span = &span
	}
	for k, c := range p.Chunks {
		if c.Rows != p.Rows {
			return s.uneven(id, s.leaves[k])
		}
	}
	return nil
}

// shared reports whether a partition is a shared one.
func (s *Store) shared(id uint32) bool { return int(id) < len(s.orders) && s.orders[id].shared }
