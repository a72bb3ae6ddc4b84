package read

import (
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/merge"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/shuffle/sink"
	"github.com/sluice-engine/sluice/shuffle/store"
)

// held collects the sorted pieces of one partition until all have arrived: in memory, and beyond a limit in files.
type held struct {
	r      *reader
	leaves []*schema.Column

	key    model.PartitionKey
	memory []sink.Piece
	bytes  int64 // of them
	spool  *store.Spool
	filed  []merge.Piece
}

func (r *reader) newHeld(leaves []*schema.Column) *held {
	return &held{r: r, leaves: leaves, spool: r.newSpool()}
}

func (h *held) any() bool { return len(h.memory)+len(h.filed) > 0 }

// add adds a piece and owns it. All pieces must belong to one partition.
func (h *held) add(p *fetched) error {
	h.key = p.key
	h.memory = append(h.memory, p.Piece)
	h.bytes += p.Size()
	if h.bytes <= h.r.limit(resources.Collecting) {
		return nil
	}
	return h.spill()
}

// spill writes the pieces in memory to files. A pass of a merge reads only some of the sorted runs, and can remove only
// the files that no other run has a part in.
func (h *held) spill() error {
	for i, p := range h.memory {
		if i > 0 && !h.memory[i-1].Span.Before(*p.Span) {
			if err := h.spool.Divide(); err != nil {
				return err
			}
		}
		filed, err := merge.Store(h.spool, p.Piece, h.leaves, p.From)
		if err != nil {
			return err
		}
		h.filed = append(h.filed, filed)
	}
	h.r.counters.spills++
	h.r.counters.spilledBytes += h.bytes
	h.release()
	return h.spool.Flush()
}

// pieces returns all pieces in the order of their arrival.
func (h *held) pieces() []merge.Piece {
	pieces := h.filed
	for i := range h.memory {
		p := &h.memory[i]
		pieces = append(pieces, merge.Piece{Span: *p.Span, Rows: p.Rows, Bytes: merge.DecodedPiece(p.Piece),
			Load: func() (*block.Piece, func(), error) {
				release := p.Release
				p.Release = nil
				return p.Piece, release, nil
			}})
	}
	return pieces
}

// release releases the pieces in memory.
func (h *held) release() {
	for _, p := range h.memory {
		if p.Release != nil {
			p.Release()
		}
	}
	h.memory, h.bytes = nil, 0
}

// clear releases all pieces.
func (h *held) clear() error {
	h.release()
	h.filed = nil
	return h.spool.Clear()
}
