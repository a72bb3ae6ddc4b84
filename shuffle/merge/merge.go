// Package merge merges the sorted pieces of one partition.
//
// Pieces whose sort keys do not overlap stay unchanged and follow each other. Rows of overlapping pieces are decoded
// and sorted: first the keys, then every leaf, one after another. Overlapping pieces form sequences of pieces that do
// not overlap, and only one piece of each sequence is in memory, so the memory does not depend on their total size. If
// there are more sequences than memory allows, some of them are merged to the disk first, from which they are removed
// while they are read again. If there is memory to spare, several new pieces are made side by side.
//
// The same method separates the values of a shared partition: its pieces are sorted by the path of the value.
package merge

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/order"
	"github.com/sluice-engine/sluice/shuffle/store"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Piece is a sorted piece that can be loaded.
type Piece struct {
	Span order.Span
	Rows int64
	// Bytes estimates the size of the decoded piece.
	Bytes int64
	// Load returns the piece and the function that releases it. A merge makes one of these calls at a time, and
	// loads each piece once.
	Load func() (*block.Piece, func(), error)

	at int // index among the pieces of Merge
}

// Rows returns the total number of rows.
func Rows(pieces []Piece) (n int64) {
	for i := range pieces {
		n += pieces[i].Rows
	}
	return n
}

// Bytes estimates the total size of the decoded pieces.
func Bytes(pieces []Piece) (n int64) {
	for i := range pieces {
		n += pieces[i].Bytes
	}
	return n
}

// Config describes the merges of all partitions.
type Config struct {
	Leaves []*schema.Column // of the pieces
	Keyer  *order.Keyer     // of the pieces
	// Split reports that the last leaf, and the first column of the sort key, is the path of the row's value. Every
	// value then gets pieces of its own, without that leaf.
	Split bool
	// Block describes how sorted rows are encoded. Its DictionaryBytes follows from MemoryBytes.
	Block block.Options
	// PieceRows is the number of rows of the new pieces.
	PieceRows int64
	// KeyBytes is that of model.Writing.
	KeyBytes int64
	// MemoryBytes limits the decoded pieces of one merge.
	MemoryBytes int64
	// MaxPieceBytes ends a new piece whose rows are far larger than PieceRows assumes. With 0, pieces end by their
	// rows alone.
	MaxPieceBytes int64
	// Threads limits the new pieces that are made at the same time; 0 means 1. It does not change them.
	Threads int
	// SpareBytes is further memory for all but the first of these pieces.
	SpareBytes int64
	// Revise applies block.Revise to such pieces. The sink would do that for one row group of a file at a time.
	Revise bool
	// FS, Dir, Attempt and NextFile name the scratch files of merges that do not fit into memory. Files are removed
	// after reading. NextFile returns another number in every call.
	FS       vfs.FS
	Dir      string
	Attempt  model.AttemptID
	NextFile func() int
}

// Merger merges one partition after another, and keeps its buffers. One goroutine at a time uses it.
type Merger struct {
	Config
	leaves  []leaf
	loading sync.Mutex // held during Piece.Load and the release of its result
	crew    *parallel.Crew
	Spills  int   // merges to the disk
	merged  int64 // rows that were sorted
	rounds  int   // in which they were sorted

	ahead bool      // the current merge decodes pieces in advance
	spare []*cursor // of the current merge, without rows
}

// leastDictionaryBytes is the limit of a leaf's dictionary if memory is short.
const leastDictionaryBytes = 1 << 20

// New returns a merger.
func New(c Config) *Merger {
	// A dictionary exceeds its limit by up to a piece before it is given up, and has room for as much again.
	c.Block.DictionaryBytes = int(min(max(c.MemoryBytes/8, leastDictionaryBytes), block.DefaultDictionaryBytes))
	m := &Merger{Config: c}
	m.leaves = m.newLeaves()
	return m
}

func (m *Merger) newLeaves() []leaf {
	leaves := make([]leaf, len(m.Leaves))
	for i, l := range m.Leaves {
		leaves[i].enc = block.NewEncoder(l, m.Block)
	}
	return leaves
}

// recycle releases the memory of a new piece.
func (m *Merger) recycle(p *block.Piece) {
	for i := range p.Chunks {
		p.Chunks[i].Recycle(m.Block.Buffers)
	}
}

// Emit gets pieces in order. It must call release when the piece is not needed any more. path is the path of a
// separated value; the pieces of one value follow each other.
type Emit func(path string, p *block.Piece, release func()) error

// Merge passes the rows of all pieces to emit in one order. Rows of one piece with equal keys keep their order. The
// order of equal rows of different pieces depends only on the pieces; with Split, it is that of the pieces. crew may be
// nil.
func (m *Merger) Merge(ctx context.Context, crew *parallel.Crew, pieces []Piece, emit Emit) error {
	m.crew = crew
	pieces = slices.Clone(pieces)
	for i := range pieces {
		pieces[i].at = i
		pieces[i].Bytes += KeyMemory(pieces[i].Rows, m.KeyBytes)
	}
	slices.SortStableFunc(pieces, func(a, b Piece) int { return bytes.Compare(a.Span.Min, b.Span.Min) })
	for len(pieces) > 0 {
		n := 1
		span := pieces[0].Span
		for n < len(pieces) && (!span.Before(pieces[n].Span) || (m.Split && bytes.Equal(span.Max, pieces[n].Span.Min))) {
			span = span.Join(pieces[n].Span)
			n++
		}
		var err error
		if n == 1 && !m.Split {
			err = pass(&pieces[0], emit)
		} else {
			err = m.stretch(ctx, pieces[:n], emit)
		}
		if err != nil {
			return err
		}
		pieces = pieces[n:]
	}
	return nil
}

// Rows is the number of rows that were decoded and sorted.
func (m *Merger) Rows() int64 { return m.merged }

// pass passes a piece on unchanged.
func pass(p *Piece, emit Emit) error {
	b, release, err := p.Load()
	if err != nil {
		return err
	}
	return emit("", b, release)
}

// leastPartRows is the number of rows that a round should take from each sequence, because each part has a fixed cost
// in every leaf. A round with one decoded piece of each sequence has about the rows of one piece in all. If that is too
// few, the merge has half as many sequences, and decodes pieces in advance; see loadAhead.
const leastPartRows = 16

// stretch merges pieces that overlap.
func (m *Merger) stretch(ctx context.Context, pieces []Piece, emit Emit) (err error) {
	most := int64(1)
	for i := range pieces {
		most = max(most, pieces[i].Bytes)
	}
	chains := m.chains(pieces)
	spool := &store.Spool{FS: m.FS, Dir: m.Dir, Attempt: m.Attempt, NextFile: m.NextFile,
		FileBytes: SpoolFileBytes(m.MemoryBytes)}
	defer func() { err = errors.Join(err, spool.Clear()) }()
	at := int(max(m.MemoryBytes/most, 2))
	m.ahead = Rows(pieces)/int64(len(pieces)) < leastPartRows*int64(min(at/2, len(chains)))
	if m.ahead {
		at = max(at/2, 2)
	}
	for len(chains) > at {
		m.Block.Buffers.Shrink(m.MemoryBytes) // memory is short, and decoded pieces are on the heap
		first, n := shortest(chains, min(at, len(chains)-at+1))
		merged, err := m.spill(ctx, spool, chains[first:first+n], most)
		if err != nil {
			return err
		}
		chains = slices.Replace(chains, first, first+n, merged)
	}
	return m.run(ctx, chains, true, m.PieceRows, emit)
}

// shortest finds the n adjacent sequences with the fewest rows; these are written twice. Only neighbours are merged, so
// that the order of rows with equal keys does not depend on the memory.
func shortest(chains [][]Piece, n int) (first, _ int) {
	rows := func(i int) int64 { return Rows(chains[i]) }
	sum := int64(0)
	for i := range n {
		sum += rows(i)
	}
	least := sum
	for i := n; i < len(chains); i++ {
		sum += rows(i) - rows(i-n)
		if sum < least {
			first, least = i-n+1, sum
		}
	}
	return first, n
}

// chains divides pieces, which are sorted by their least keys, into sequences. In a sequence, every piece comes after
// the previous one. Equal rows of different sequences are merged in the order of the sequences.
func (m *Merger) chains(pieces []Piece) [][]Piece {
	if !m.Split {
		return fewest(pieces)
	}
	slices.SortFunc(pieces, func(a, b Piece) int { return cmp.Compare(a.at, b.at) })
	var chains [][]Piece
	for i, p := range pieces {
		if i == 0 || !pieces[i-1].Span.Before(p.Span) {
			chains = append(chains, nil)
		}
		last := len(chains) - 1
		chains[last] = append(chains[last], p)
	}
	return chains
}

// fewest returns as few sequences as possible.
func fewest(pieces []Piece) [][]Piece {
	var chains [][]Piece
next:
	for _, p := range pieces {
		for i, c := range chains {
			if c[len(c)-1].Span.Before(p.Span) {
				chains[i] = append(c, p)
				continue next
			}
		}
		chains = append(chains, []Piece{p})
	}
	return chains
}

// run merges sequences of pieces into pieces of pieceRows. last reports that these are not merged again.
func (m *Merger) run(ctx context.Context, chains [][]Piece, last bool, pieceRows int64, emit Emit) (err error) {
	rows := int64(0)
	cursors := make([]*cursor, len(chains))
	for i, c := range chains {
		cursors[i] = newCursor(m, c)
		rows += Rows(c)
	}
	defer func() {
		resetAll(m.leaves)
		m.spare = nil
	}()
	if cursors, err = m.load(cursors); err != nil {
		return err
	}
	split := last && m.Split
	w := waves{Merger: m, cursors: cursors, sequences: len(chains), pieceRows: pieceRows, revises: last && m.Revise,
		emit: emit, rowBytes: widestRows(chains)}
	if !split && rows > pieceRows && w.width() > 0 {
		return w.run(ctx)
	}
	out := output{m: m, leaves: m.leaves, split: split, pieceRows: pieceRows, emit: emit}
	if split {
		out.leaves = m.leaves[:len(m.leaves)-1]
	}
	for {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		cursors, err = m.load(cursors)
		if err == nil && m.ahead {
			cursors, err = m.loadAhead(cursors, 2*len(chains))
		}
		if err != nil {
			return err
		}
		if len(cursors) == 0 {
			return out.finish()
		}
		err = out.round(m.take(ready(cursors)))
		if err == nil && out.isOversized() {
			err = out.finish()
			resetAll(out.leaves)
		}
		if err != nil {
			return err
		}
	}
}

// load makes sure that every cursor has rows, and removes those without further rows.
func (m *Merger) load(cursors []*cursor) ([]*cursor, error) {
	live := cursors[:0]
	var moved []*cursor
	for _, c := range cursors {
		switch {
		case c.at < c.rows:
			live = append(live, c)
		case len(c.pieces) > 0:
			c.advance()
			live, moved = append(live, c), append(moved, c)
		case m.ahead:
			m.spare = append(m.spare, c)
		}
	}
	return live, m.loadAll(moved)
}

// loadAll decodes the pieces of some cursors side by side.
func (m *Merger) loadAll(cursors []*cursor) error {
	return m.crew.Each(len(cursors), func(i int) error { return cursors[i].load() })
}

// successor returns a cursor that takes over the further pieces of c. Its first piece is not decoded yet.
func (m *Merger) successor(c *cursor) (next *cursor) {
	if n := len(m.spare); n > 0 {
		next, m.spare = m.spare[n-1], m.spare[:n-1]
	} else {
		next = newCursor(m, nil)
	}
	next.pieces, c.pieces = c.pieces, nil
	next.advance()
	return next
}

// loadAhead decodes further pieces of the sequences that limit the next round, until there is a number of cursors. The
// rest of such a sequence gets a new cursor after the old one, so rows with equal keys keep their order.
func (m *Merger) loadAhead(cursors []*cursor, most int) ([]*cursor, error) {
	for len(cursors) < most {
		at := limiting(cursors)
		if at < 0 {
			break
		}
		next := m.successor(cursors[at])
		if err := next.load(); err != nil {
			return nil, err
		}
		cursors = slices.Insert(cursors, at+1, next)
	}
	return cursors, nil
}

// limiting returns the first cursor with the least last key among those with further pieces; -1 if there is none.
func limiting(cursors []*cursor) int {
	at := -1
	for i, c := range cursors {
		if len(c.pieces) == 0 {
			continue
		}
		if at < 0 || c.keys.Compare(uint32(c.rows-1), &cursors[at].keys, uint32(cursors[at].rows-1)) < 0 {
			at = i
		}
	}
	return at
}

// part is a range of rows of a cursor that is gathered in one round.
type part struct {
	*cursor
	from, to int
}

func (p part) len() int { return p.to - p.from }

func numRows(parts []part) (n int) {
	for _, p := range parts {
		n += p.len()
	}
	return n
}

// take moves the cursors past the rows of a round, and returns its parts.
func (m *Merger) take(parts []part) []part {
	for _, p := range parts {
		p.at = p.to
	}
	m.merged += int64(numRows(parts))
	m.rounds++
	return parts
}

// ready selects the rows that can be written now: those that are not above the last key of any decoded piece with a
// successor in its sequence. No smaller key can follow. At least one piece is used up completely. Further rows with
// exactly that key may follow in the same sequence, so such rows of later sequences wait for them.
func ready(cursors []*cursor) []part {
	var limit []byte
	at := limiting(cursors)
	if at >= 0 {
		limit = cursors[at].keys.AppendKey(nil, uint32(cursors[at].rows-1))
	}
	var parts []part
	for i, c := range cursors {
		to := c.rows
		switch {
		case limit == nil:
		case i <= at:
			to = c.at + c.keys.UpTo(c.index[c.at:c.rows], limit)
		default:
			to = c.at + c.keys.Below(c.index[c.at:c.rows], limit)
		}
		if p := (part{cursor: c, from: c.at, to: to}); p.to > p.from {
			parts = append(parts, p)
		}
	}
	return parts
}

var errUnsorted = errors.New("the rows of a piece are not sorted, or have sort keys outside of its span")
