package pages

import (
	"fmt"
	"slices"

	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/order"
)

// Size of the structs that describe pages, rounded up. With many small partitions they are a large part of the memory.
const (
	openSize     = 208
	chunkSize    = 160
	pageInfoSize = 192
	sketchSize   = 288
)

// MaxPartitions returns how many partitions can have chunks of their own in an attempt with this budget, if the output
// has a number of leaves: as long as the chunks have few rows, they take at most half of the budget, unless there are
// fewer than minPartitions. The rows of further partitions must share chunks.
func MaxPartitions(memory int64, leaves int) int {
	const minPartitions = 16
	return int(max(memory/PartitionMemory(1, leaves), minPartitions))
}

// PartitionMemory returns the budget with which a number of partitions can have chunks of their own.
func PartitionMemory(partitions int64, leaves int) int64 {
	const smallChunk = openSize + 256 + pageInfoSize // with the smallest buffer, and the page that is made of it
	return 2 * partitions * int64(max(leaves, 1)) * smallChunk
}

// descriptionMemory is the memory of a closed chunk whose pages are in files. Each of its bounds can share its memory
// with another value.
func descriptionMemory(c *block.Chunk) int64 {
	n := chunkSize + int64(len(c.Pages))*pageInfoSize + 2*int64(len(c.Min)+len(c.Max))
	for i := range c.Pages {
		if c.Pages[i].Loose {
			n += int64(len(c.Pages[i].Min) + len(c.Pages[i].Max))
		}
		if c.Pages[i].Sketch != nil {
			n += sketchSize
		}
	}
	return n
}

// chunkMemory is the memory of a closed chunk.
func chunkMemory(c *block.Chunk) int64 {
	n := descriptionMemory(c)
	for i := range c.Pages {
		if !c.Pages[i].Shared {
			n += int64(cap(c.Pages[i].Bytes))
		}
	}
	for _, buf := range c.Buffers {
		n += int64(cap(buf))
	}
	return n
}

// openMemory is the memory of an open chunk.
func openMemory(o *block.Open) int64 { return o.Bytes() + int64(o.Pages())*(pageInfoSize+sketchSize) }

// Partition is one partition of the page store. Different partitions may be used at the same time, but not while rows
// are gathered.
type Partition struct {
	s  *Store
	id uint32
}

// Partition returns a partition by its id.
func (s *Store) Partition(id uint32) Partition { return Partition{s, id} }

// Memory is the memory of the partition in all leaves.
func (p Partition) Memory() (n int64) {
	for _, l := range p.s.leaves {
		part := &l.parts[p.id]
		for i := range part.chunks {
			n += chunkMemory(&part.chunks[i])
		}
		n += openMemory(&part.open) + l.enc.OwedBytes(&part.open)
	}
	return n
}

// Away is the number of bytes of the partition in files.
func (p Partition) Away() (n int64) {
	for _, l := range p.s.leaves {
		part := &l.parts[p.id]
		n += part.open.Away()
		for i := range part.chunks {
			for k := range part.chunks[i].Pages {
				n += int64(part.chunks[i].Pages[k].Away)
			}
		}
	}
	return n
}

// ClosedMemory estimates the memory of the partition when it is closed and all of its pages are in files: only the
// descriptions of the pages remain.
func (p Partition) ClosedMemory() (n int64) {
	for _, l := range p.s.leaves {
		part := &l.parts[p.id]
		n += chunkSize + int64(part.open.Pages()+2)*(pageInfoSize+sketchSize) // codes get a dictionary and a page
		n += part.open.BoundBytes()
		for i := range part.chunks {
			n += descriptionMemory(&part.chunks[i])
		}
	}
	return n
}

// Shared reports whether this is a shared partition: it has rows of many values, each with its path.
func (p Partition) Shared() bool { return p.s.shared(p.id) }

// Overlaps reports whether the sorted pieces of the partition may overlap each other, or later ones.
func (p Partition) Overlaps() bool {
	return int(p.id) < len(p.s.orders) && p.s.orders[p.id].Overlaps()
}

// NumPieces is the number of closed pieces.
func (p Partition) NumPieces() int { return len(p.s.leaves[0].parts[p.id].chunks) }

// PieceRows is the number of rows of a closed piece.
func (p Partition) PieceRows(piece int) int64 { return p.s.leaves[0].parts[p.id].chunks[piece].Rows }

// PieceSize is the encoded size of a closed piece.
func (p Partition) PieceSize(piece int) (n int64) {
	for _, l := range p.s.leaves {
		if !l.paths || p.Shared() {
			n += l.parts[p.id].chunks[piece].CompressedSize()
		}
	}
	return n
}

// ExpandedSize is block.Piece.ExpandedSize of a closed piece.
func (p Partition) ExpandedSize(piece int) (n int64) {
	for _, l := range p.s.leaves {
		if !l.paths || p.Shared() {
			n += l.parts[p.id].chunks[piece].ExpandedSize()
		}
	}
	return n
}

// ClosedExpanded is the sum of ExpandedSize over all closed pieces.
func (p Partition) ClosedExpanded() (n int64) {
	for i := range p.NumPieces() {
		n += p.ExpandedSize(i)
	}
	return n
}

// Widest is the size of the closed chunks of the widest leaf, when they are decoded.
func (p Partition) Widest() (most int64) {
	for _, l := range p.s.leaves {
		n := int64(0)
		for i := range l.parts[p.id].chunks {
			n += l.parts[p.id].chunks[i].ExpandedSize()
		}
		most = max(most, n)
	}
	return most
}

// WidestOpen is the size of the largest open chunk, in memory and in files.
func (p Partition) WidestOpen() (most int64) {
	for _, l := range p.s.leaves {
		open := &l.parts[p.id].open
		most = max(most, open.Bytes()+open.Away())
	}
	return most
}

// ChunkSizes returns the encoded size of each leaf in a closed piece.
func (p Partition) ChunkSizes(piece int) []int64 {
	sizes := make([]int64, len(p.s.leaves))
	for i, l := range p.s.leaves {
		sizes[i] = l.parts[p.id].chunks[piece].CompressedSize()
	}
	return sizes
}

// Span is the range of the sort keys in a closed piece. The rows of the partition must have an order.
func (p Partition) Span(piece int) order.Span { return p.s.orders[p.id].spans[piece] }

// ClosedRows is the number of rows in closed pieces.
func (p Partition) ClosedRows() (n int64) {
	for i := range p.NumPieces() {
		n += p.PieceRows(i)
	}
	return n
}

// Rows is the number of rows in closed pieces and in the open chunks.
func (p Partition) Rows() int64 { return p.ClosedRows() + p.s.leaves[0].parts[p.id].open.Rows() }

// Recount makes the next piece end after the full number of rows, although the last one ended early. No slices may
// begin at the cuts of this partition; see Rules.AnyCut.
func (p Partition) Recount() {
	for _, l := range p.s.leaves {
		l.parts[p.id].over = 0
	}
}

// Load assembles a closed piece, with all pages in memory. It overwrites the chunks of to. The caller owns the bytes,
// must release them with Store.Recycle, and must then Drop the piece.
func (p Partition) Load(piece int, to *block.Piece) error { return p.s.load(p.id, piece, to) }

// LoadChunk is Load for one leaf of a piece. Different leaves may be loaded at the same time.
func (p Partition) LoadChunk(piece, leaf int) (c block.Chunk, err error) {
	l := p.s.leaves[leaf]
	c = l.parts[p.id].chunks[piece]
	c.Pages = slices.Clone(c.Pages) // Drop needs their sizes, and the caller may change them
	if len(p.s.files) > 0 {
		if err := p.s.fileOf(leaf, p.id).load(&c); err != nil {
			return block.Chunk{}, fmt.Errorf("column %s: %w", l.column.Path(), err)
		}
	}
	return c, nil
}

// Drop removes the first pieces, which must have been loaded.
func (p Partition) Drop(pieces int) {
	s := p.s
	for i, l := range s.leaves {
		if l.paths && !p.Shared() {
			continue
		}
		part := &l.parts[p.id]
		for k := range part.chunks[:pieces] {
			c := &part.chunks[k]
			n := chunkMemory(c)
			l.closed, l.held = l.closed-n, l.held-n
			if i == 0 {
				s.dropped += c.Rows
			}
			*c = block.Chunk{}
		}
		part.chunks = part.chunks[pieces:]
		part.dropped += pieces
		if len(part.chunks) == 0 {
			part.chunks = nil
		}
	}
	if int(p.id) < len(s.orders) && len(s.orders[p.id].spans) > 0 {
		s.orders[p.id].spans = s.orders[p.id].spans[pieces:]
	}
}
