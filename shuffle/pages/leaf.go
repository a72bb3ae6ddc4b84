package pages

import (
	"cmp"
	"sync/atomic"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/shuffle/block"
)

// Leaf is one output leaf: its encoder, and its chunks in every partition. One goroutine at a time uses it.
type Leaf struct {
	column    *schema.Column // in the output schema
	paths     bool           // it holds the paths of rows in shared partitions
	revises   bool           // see Config.Revise
	enc       *block.Encoder
	wait      block.Collected // rows of a sorted job that wait for later runs
	pieceRows int64
	sole      block.Sole // see ExpectSole
	parts     []leafPart // by partition id
	held      int64      // bytes in chunks, open pages and the dictionary, at the time of the last measure
	closed    int64      // bytes in chunks
	closing   []closing
	plain     atomic.Bool // see Plain
}

// leafPart is one partition of a leaf. Invariant: between units of work, chunk i has the same rows in every leaf of a
// partition, and so has the open chunk.
type leafPart struct {
	open   block.Open
	chunks []block.Chunk
	// over is the number of rows in closed chunks modulo pieceRows: an early seal cuts at any row.
	// Gathering.KeepTogether changes it to move the next cut.
	over    int64
	id      uint32
	dropped int // the number of chunks before the first one
}

func newLeaf(column *schema.Column, pieceRows int64, o block.Options) *Leaf {
	return &Leaf{column: column, pieceRows: pieceRows, enc: block.NewEncoder(column, o)}
}

// Column returns the leaf's column in the output schema.
func (l *Leaf) Column() *schema.Column { return l.column }

// Grouped is the rows of a batch, grouped by partition.
type Grouped struct {
	// Order has the row indices of the batch, ascending in each group.
	Order  []uint32
	Groups []Group
}

// Group is some or all rows of one partition in a batch: Order[End of the previous group:End].
type Group struct {
	ID  uint32
	End uint32
	// Done is how many of the first rows are left out, because the output already has them.
	Done uint32
}

// Sorted is the rows of a run in the order in which they are appended. They are numbered in the order in which they
// were collected, beginning with rows that have waited since earlier runs.
type Sorted struct {
	Rows   []uint32 // one partition after another
	Groups []SortedGroup
	Wait   []uint32 // rows that wait for the next run
}

// SortedGroup is the rows of one partition: Rows[End of the previous group:End].
type SortedGroup struct {
	ID  uint32
	End int
	// Cuts are the ends of pieces: a piece ends before each of these rows, counted from the beginning of the group.
	Cuts []int
	// Final reports that full pieces usually become row groups of the output.
	Final bool
	// Unsorted reports that the rows have no order. Pieces then end when they are full.
	Unsorted bool
	// Shared reports that the partition is a shared one. Only these have paths.
	Shared bool
}

// Gathering appends rows to a leaf; see Leaf.Gather.
type Gathering struct {
	l *Leaf
	s block.Session
}

// Gather calls do with a Gathering. Idle goroutines of crew make pages, also afterwards; see Store.Settle.
func (l *Leaf) Gather(crew *parallel.Crew, do func(g Gathering) error) error {
	defer l.measure()
	return l.enc.Continue(crew, func(s block.Session) error { return do(Gathering{l, s}) })
}

// announced is how many partitions in advance the end of an open chunk is prefetched.
const announced = 8

// Append appends the rows of a batch. v has the values of the leaf.
func (g Gathering) Append(b *Grouped, v *vector.Vector) error {
	r, err := g.s.Rows(v)
	if err != nil {
		return err
	}
	if g.l.enc.Plain() {
		g.l.plain.Store(true)
	}
	return g.appendGroups(r, b)
}

// Plain reports whether the leaf accepts AppendOrdered. That is permanent, and any goroutine may ask.
func (l *Leaf) Plain() bool { return l.plain.Load() }

// AppendOrdered is Append for values that have the order of b already.
func (g Gathering) AppendOrdered(b *Grouped, values *block.Ordered) error {
	r, err := g.s.Ordered(values)
	if err != nil {
		return err
	}
	return g.appendGroups(r, &Grouped{Order: r.All(), Groups: b.Groups})
}

// appendGroups appends each group of rows to its partition.
func (g Gathering) appendGroups(r block.Rows, b *Grouped) error {
	l := g.l
	start := uint32(0)
	for i, group := range b.Groups {
		if next := i + announced; next < len(b.Groups) {
			to := &b.Groups[next]
			r.Announce(&l.parts[to.ID].open, int(to.End-b.Groups[next-1].End))
		}
		rows := b.Order[start+group.Done : group.End]
		start = group.End
		if len(rows) == 0 {
			continue
		}
		if err := g.appendRows(r, &l.parts[group.ID], rows); err != nil {
			return err
		}
	}
	return nil
}

// appendRows appends rows to the open chunk of a partition. It cuts the chunk after every multiple of pieceRows,
// counted from the first row of the partition. So every attempt of a task has these cuts, even if it seals at other
// rows in between: slices of a partition begin there.
func (g Gathering) appendRows(r block.Rows, p *leafPart, rows []uint32) error {
	pieceRows := g.l.pieceRows
	for int64(len(rows)) > pieceRows-p.over-p.open.Rows() {
		n := pieceRows - p.over - p.open.Rows()
		if err := r.Append(&p.open, rows[:n]); err != nil {
			return err
		}
		if err := g.l.cut(g.s.Hand, p); err != nil {
			return err
		}
		rows = rows[n:]
	}
	if err := r.Append(&p.open, rows); err != nil {
		return err
	}
	if p.over+p.open.Rows() == pieceRows {
		return g.l.cut(g.s.Hand, p)
	}
	return nil
}

// Cut ends the open chunk of a partition. All leaves must be cut at the same rows.
func (g Gathering) Cut(id uint32) error { return g.l.cut(g.s.Hand, &g.l.parts[id]) }

// AppendChunk adds a finished chunk as a piece of its own.
func (g Gathering) AppendChunk(id uint32, c block.Chunk) error {
	p := &g.l.parts[id]
	if p.open.Rows() > 0 {
		if err := g.l.cut(g.s.Hand, p); err != nil {
			return err
		}
	}
	g.l.add(p, c)
	return nil
}

// Collecting collects the rows of a run, so that they can be appended in another order.
type Collecting struct {
	g   Gathering
	all *block.Collected
	to  block.Collector
}

// Collect begins with the rows that have waited since earlier runs. rows is the number of rows that will be added. The
// rows are stored in all, which can be used again after Append.
func (g Gathering) Collect(all *block.Collected, rows int) (Collecting, error) {
	c := Collecting{g: g, all: all, to: g.s.Collect(all, g.l.wait.Rows()+rows)}
	if g.l.wait.Rows() == 0 {
		return c, nil
	}
	return c, c.to.AddAll(g.s.Collected(&g.l.wait))
}

// Add adds a batch.
func (c Collecting) Add(v *vector.Vector) error {
	r, err := c.g.s.Rows(v)
	if err != nil {
		return err
	}
	return c.to.AddAll(r)
}

// Append appends the rows to their partitions, and stores those that wait.
func (c Collecting) Append(sorted *Sorted) error {
	l, s := c.g.l, c.g.s
	r := s.Collected(c.all)
	whole, err := r.Chunks(l.wholePieces(sorted))
	if err != nil {
		return err
	}
	from := 0
	for i := range sorted.Groups {
		group := &sorted.Groups[i]
		p, rows := &l.parts[group.ID], sorted.Rows[from:group.End]
		from = group.End
		switch {
		case l.paths && !group.Shared:
		case group.Unsorted:
			err = c.g.appendRows(r, p, rows)
		default:
			err = c.g.appendSorted(r, p, rows, group.Cuts, &whole)
		}
		if err != nil {
			return err
		}
	}
	return s.Collect(&l.wait, len(sorted.Wait)).Add(r, sorted.Wait)
}

// isWhole reports whether the rows from to to-1 of a sorted group are a large piece without rows of earlier runs.
func (p *leafPart) isWhole(from, to int, isFirst bool) bool {
	return to-from >= block.MinWholeRows && (!isFirst || p.open.Rows() == 0)
}

// wholePieces returns the pieces of a run that are encoded side by side.
func (l *Leaf) wholePieces(sorted *Sorted) (all []block.Whole) {
	start := 0
	for _, group := range sorted.Groups {
		rows, at := sorted.Rows[start:group.End], 0
		start = group.End
		for i, cut := range group.Cuts {
			if (group.Shared || !l.paths) && l.parts[group.ID].isWhole(at, cut, i == 0) {
				all = append(all, block.Whole{Rows: rows[at:cut], Revise: group.Final})
			}
			at = cut
		}
	}
	return all
}

// appendSorted appends rows to the open chunk of a partition, and cuts the chunk before the rows in cuts. It removes
// the chunks of its whole pieces from the beginning of whole.
func (g Gathering) appendSorted(r block.Rows, p *leafPart, rows []uint32, cuts []int, whole *[]block.Chunk) error {
	at := 0
	for i, cut := range cuts {
		if p.isWhole(at, cut, i == 0) {
			g.l.add(p, (*whole)[0])
			*whole, at = (*whole)[1:], cut
			continue
		}
		if err := r.Append(&p.open, rows[at:cut]); err != nil {
			return err
		}
		if err := g.l.cut(g.s.Hand, p); err != nil {
			return err
		}
		at = cut
	}
	return r.Append(&p.open, rows[at:])
}

// add adds a closed chunk to a partition without an open one.
func (l *Leaf) add(p *leafPart, c block.Chunk) {
	l.closed += chunkMemory(&c)
	p.chunks = append(p.chunks, c)
	p.over = (p.over + c.Rows) % l.pieceRows
}

// close closes the open chunks of partitions.
func (l *Leaf) close(ids []uint32, crew *parallel.Crew) error {
	err := l.enc.Encode(crew, func(s block.Session) error {
		for _, id := range ids {
			if p := &l.parts[id]; p.open.Rows() > 0 {
				if err := l.cut(s.HandLast, p); err != nil {
					return err
				}
			}
		}
		return nil
	})
	return cmp.Or(err, l.collect(true))
}

// closeFrom closes the open pages with at least a number of bytes in all partitions.
func (l *Leaf) closeFrom(bytes int, crew *parallel.Crew) error {
	return l.enc.Encode(crew, func(s block.Session) error {
		for id := range l.parts {
			if err := s.CloseFrom(&l.parts[id].open, bytes); err != nil {
				return err
			}
		}
		return nil
	})
}

// measure updates the memory of the leaf.
func (l *Leaf) measure() {
	open := l.enc.PendingBytes()
	for i := range l.parts {
		open += openMemory(&l.parts[i].open) + l.enc.OwedBytes(&l.parts[i].open)
	}
	l.enc.DropDictionary(&l.wait)
	l.held = l.closed + open + l.enc.DictionaryBytes() + int64(len(l.parts))*openSize + l.wait.Bytes()
}

// pageOut moves the bytes of closed pages to a file. It returns how much memory the closed chunks have released.
func (p *leafPart) pageOut(f *pageFile) (freed int64, err error) {
	for i := range p.chunks {
		c := &p.chunks[i]
		before := chunkMemory(c)
		if _, err := f.add(c.Pages); err != nil {
			return freed, err
		}
		for _, b := range c.Buffers {
			f.buffers.Put(b)
		}
		c.Buffers = nil
		freed += before - chunkMemory(c)
	}
	return freed, p.open.Evict(f.add)
}
