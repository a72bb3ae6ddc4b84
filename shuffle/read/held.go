package read

import (
	"fmt"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/merge"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/shuffle/sink"
)

// held collects the sorted pieces of one partition until all have arrived: in memory, and beyond a limit in files.
type held struct {
	r      *reader
	leaves []*schema.Column

	key    model.PartitionKey
	memory []sink.Piece
	bytes  int64 // of them
	files  []*file
	filed  []merge.Piece
}

func (h *held) any() bool { return len(h.memory)+len(h.files) > 0 }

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

// spill writes the pieces in memory to a file.
func (h *held) spill() error {
	f, err := h.r.spill(blocksOf(h.memory))
	if err != nil {
		return err
	}
	h.files = append(h.files, f)
	for i, e := range f.reader.Entries() {
		decoded := merge.DecodedPiece(h.memory[i].Piece)
		h.memory[i].Release()
		h.filed = append(h.filed,
			merge.Stored(f.reader, e, decoded, h.leaves,
				fmt.Sprintf("scratch of attempt %s, from map output %s", h.r.Attempt, h.memory[i].From)))
	}
	h.memory, h.bytes = nil, 0
	return nil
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

// clear releases all pieces.
func (h *held) clear() error {
	for _, p := range h.memory {
		if p.Release != nil {
			p.Release()
		}
	}
	files := h.files
	h.memory = nil
	h.filed = nil
	h.files = nil
	h.bytes = 0
	return removeFiles(h.r.FS, files)
}
