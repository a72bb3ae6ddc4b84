package write

import (
	"cmp"
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/shuffle/sink"
)

// outbox passes the closed pieces of a partition to the sink while later runs are gathered. After each run a task gets
// the new pieces, and follows the task of the run before. So the files do not depend on when the tasks run. The pieces
// stay in the page store until dropWritten.
type outbox struct {
	to       *sink.Partition
	promised int            // pieces of the page store that tasks have got
	last     *parallel.Task // the last of these tasks
	taken    atomic.Int64   // how many of these pieces the sink has got
	open     atomic.Int64   // the size of the sink's open row group

	// The other pieces with their sizes. Only the tasks use them.
	pieces []*block.Piece
	sizes  []int64
}

// overlaps reports whether there is memory for writing and gathering at the same time.
func (d *fused) overlaps() bool {
	return d.spills == 0 && d.usedBytes()+d.w.Backlog() <= d.Budget(resources.Overlapping)
}

// backlogBytes limits the row groups that wait for their files. Two files are enough to keep several writers busy, and
// with a slow disk more would only take memory.
func (a *attempt) backlogBytes() int64 {
	if a.Threads < manyThreads {
		return 0
	}
	return 2 * min(a.Budget(resources.Backlog)/2, a.Conf.TargetFileBytes)
}

// startWriting is passFullGroups, except that it does not wait. No page may be in a file.
func (d *fused) startWriting(ctx context.Context) {
	var tasks []*parallel.Task
	for _, id := range d.pages.Partitions() {
		held := d.pages.Partition(id)
		if held.NumPieces() == 0 || held.Overlaps() {
			continue
		}
		o := d.outboxes[id]
		if o == nil {
			if !d.mayFillGroup(id) || !d.openFile(id) {
				continue
			}
			o = &outbox{to: d.writing[id]}
			o.open.Store(o.to.Bytes())
			d.outboxes[id] = o
		}
		var promises []func() (*block.Piece, error)
		for ; o.promised < held.NumPieces(); o.promised++ {
			promises = append(promises, held.Promise(o.promised))
		}
		if before := o.last; len(promises) > 0 {
			o.last = d.crew.Start(parallel.Urgent, func() error {
				if err := before.Wait(); err != nil {
					return err
				}
				return d.writePromised(ctx, o, promises)
			})
			tasks = append(tasks, o.last)
		}
	}
	d.writes = append(d.writes, tasks)
}

// mayFillGroup reports whether the closed pieces of a partition are worth an open file. It judges by the rows, because
// the sizes are known only when other threads have finished the pieces.
func (d *fused) mayFillGroup(id uint32) bool {
	held := d.pages.Partition(id)
	return 2*held.ClosedRows() >= d.Conf.PieceRows
}

// writePromised does not use the page store, to which other goroutines append rows.
func (d *fused) writePromised(ctx context.Context, o *outbox, promises []func() (*block.Piece, error)) error {
	for _, promise := range promises {
		b, err := promise()
		if err != nil {
			return fmt.Errorf("closing a row group: %w", err)
		}
		o.pieces, o.sizes = append(o.pieces, b), append(o.sizes, b.Size())
	}
	if !d.fillsGroup(o.to, o.sizes) {
		return nil
	}
	defer d.Meter.Part(resources.Writing, time.Now())
	o.to.Share(d.crew)
	defer o.to.Share(nil)
	o.to.WriteBehind(true)
	defer o.to.WriteBehind(false)
	for len(o.pieces) > 0 && d.takes(o.to, o.sizes) {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		n := 1
		if d.prints() {
			n = min(len(o.pieces), d.Threads)
		}
		var pieces []sink.Piece
		for _, b := range o.pieces[:n] {
			pieces = append(pieces, sink.Piece{Piece: b, From: d.Attempt, Release: func() { d.pages.Recycle(b) }})
		}
		o.pieces, o.sizes = o.pieces[n:], o.sizes[n:]
		if err := o.to.AppendAll(pieces); err != nil {
			return err
		}
		o.open.Store(o.to.Bytes())
		o.taken.Add(int64(n))
	}
	return nil
}

// dropWritten waits for the tasks of all but some of the last runs, also after a failure. It removes the pieces that
// the sink has got from the page store.
func (d *fused) dropWritten(runs int) (err error) {
	for ; len(d.writes) > runs; d.writes = d.writes[1:] {
		for _, t := range d.writes[0] {
			err = cmp.Or(err, t.Wait())
		}
	}
	taken := make(map[uint32]int, len(d.outboxes))
	for id, o := range d.outboxes {
		taken[id] = int(o.taken.Swap(0))
	}
	if err = cmp.Or(err, d.pages.Collect()); err != nil { // all chunks of the taken pieces are finished
		return err
	}
	for id, n := range taken {
		d.pages.Partition(id).Drop(n)
		d.outboxes[id].promised -= n
	}
	return nil
}

// settle waits until no other thread uses the page store or the sink.
func (d *fused) settle() error {
	err := cmp.Or(d.dropWritten(0), d.pages.Settle())
	clear(d.outboxes)
	return err
}
