package write

import (
	"context"
	"fmt"
	"time"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/shuffle/sink"
)

// overlapShare is the part of the budget up to which full row groups are written while the next run is gathered. The
// run takes another such part, and encoding the row groups again at most two.
const overlapShare = 4

// dueGroups is the closed pieces of a partition that fill a row group. They are written while the next run is gathered:
// few partitions fill one in the same run, so between two runs most threads would be idle.
type dueGroups struct {
	id     uint32
	pieces []*block.Piece // they stay in the page store until dropWritten
	sizes  []int64
	taken  int // how many pieces the sink has got
}

// overlaps reports whether there is memory for writing and gathering at the same time.
func (d *fused) overlaps() bool {
	return d.spills == 0 && d.usedBytes() <= d.MemoryBytes/overlapShare
}

// postponeFullGroups is passFullGroups, except that writeDue passes the pieces. No page may be in a file.
func (d *fused) postponeFullGroups() error {
	for _, id := range d.withFullGroups() {
		due := dueGroups{id: id, sizes: d.pieceSizes(id)}
		for i := range due.sizes {
			b := new(block.Piece)
			if err := d.pages.Partition(id).Load(i, b); err != nil {
				return fmt.Errorf("partition %s: %w", d.key(id), err)
			}
			due.pieces = append(due.pieces, b)
		}
		d.due = append(d.due, due)
	}
	return nil
}

func (d *fused) numDue() int { return len(d.due) }

// writeDue does not use the page store, to which other goroutines append rows.
func (d *fused) writeDue(ctx context.Context, i int, crew *parallel.Crew) error {
	defer d.Meter.Part(resources.Writing, time.Now())
	due := &d.due[i]
	p := d.writing[due.id]
	p.Share(crew)
	defer p.Share(nil)
	for ; due.taken < len(due.pieces) && d.takes(p, due.sizes[due.taken:]); due.taken++ {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		b := due.pieces[due.taken]
		if err := p.Append(sink.Piece{Piece: b, From: d.Attempt, Release: func() { d.pages.Recycle(b) }}); err != nil {
			return err
		}
	}
	return nil
}

// dropWritten removes the pieces that writeDue has passed from the page store.
func (d *fused) dropWritten() {
	for _, due := range d.due {
		d.pages.Partition(due.id).Drop(due.taken)
	}
	d.due = nil
}
