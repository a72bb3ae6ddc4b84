package write

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/input"
	"github.com/sluice-engine/sluice/shuffle/pages"
)

// gather appends every output leaf of the run to the open chunks, with one unit of work for each leaf. Threads without
// a leaf decode row groups in advance and make pages.
func (m *mapper) gather(ctx context.Context, r *run) error {
	if m.sorter != nil { // the sorter may be newer than some batches, and it needs the decoded rows of all of them
		for i := range r.batches {
			r.batches[i].maybePure = false
		}
	}
	if err := m.skipWrittenRows(r); err != nil {
		return err
	}
	lowMemory := !m.allRowsFit(r)
	m.pages.Begin(pages.Run{
		Rows: r.rows, Expected: m.expectedRows(r), Bytes: m.partitionBytes(r), Memory: m.MemoryBytes / 2,
		Shared: func(id uint32) bool { return m.key(id).Shared() },
	})
	if m.sorter != nil {
		var err error
		if r.sorted, err = m.sorter.arrange(ctx, m.Threads, r.batches, m.pages.Orders(), m.watermark(), m.Conf.PieceRows,
			m.mergedRows(r), m.done); err != nil {
			return err
		}
	}
	m.pausedReaders.held.Store(0)
	leaves := m.heaviestFirst(r)
	whole := m.wholePartitions(r)
	progress := m.progress(r, len(leaves)+len(whole))
	due := m.numDue()
	err := parallel.EachCrew(ctx, m.Threads, due+len(leaves)+len(whole), func(unit int, crew *parallel.Crew) error {
		if unit < due { // first, so that the leaves use the memory that writing releases
			return m.files.writeDue(ctx, unit, crew)
		}
		i := unit - due
		var err error
		if i < len(leaves) {
			u := leafUnit{mapper: m, leaf: leaves[i], batches: r.batches, sorted: r.sorted, lowMemory: lowMemory, crew: crew}
			err = u.run(ctx)
		} else {
			err = m.copyPartition(whole[i-len(leaves)], crew)
		}
		if err == nil {
			progress()
		}
		return err
	})
	if err != nil {
		return err
	}
	err = parallel.Each(ctx, m.Threads, len(r.batches), func(i int) error {
		b := &r.batches[i]
		defer func() { b.hash = nil }()
		if b.pure() {
			b.hash.Drop()
			return nil
		}
		return b.hash.Done()
	})
	if err != nil {
		return err
	}
	for i := range r.batches {
		if b := &r.batches[i]; b.pure() {
			m.unhashed += int64(b.rows)
		}
	}
	m.inRows += r.rows
	m.inBytes += r.bytes
	gathered := r.rows
	for _, b := range whole {
		gathered -= int64(b.rows)
	}
	m.pages.Gathered(gathered)
	return nil
}

// skipWrittenRows marks the rows that are in files of an earlier attempt. They are read and hashed, but not gathered.
func (m *mapper) skipWrittenRows(r *run) error {
	if !m.resumes() {
		return nil
	}
	for id := len(m.done); id < m.assign.NumKeys(); id++ {
		done, err := m.files.takeOver(m.key(uint32(id)))
		if err != nil {
			return err
		}
		m.done = append(m.done, done)
	}
	if m.sorter != nil { // see sorter.arrange
		return nil
	}
	for i := range r.batches {
		b := &r.batches[i]
		start := uint32(0)
		for k := range b.Groups {
			g := &b.Groups[k]
			g.Done = uint32(min(m.done[g.ID], int64(g.End-start)))
			m.done[g.ID] -= int64(g.Done)
			start = g.End
		}
	}
	return nil
}

// resumes reports whether an earlier attempt has left output files.
func (m *mapper) resumes() bool { return m.files != nil && m.files.resumes() }

// numDue is the number of partitions whose full row groups are written during the run.
func (m *mapper) numDue() int {
	if m.files == nil {
		return 0
	}
	return m.files.numDue()
}

// leafUnit processes one leaf of a run.
type leafUnit struct {
	*mapper
	leaf      *leaf
	batches   []batch
	sorted    *pages.Sorted // nil if rows are appended batch by batch
	lowMemory bool          // memory is short: nothing is kept that can be read again
	crew      *parallel.Crew
	ahead     map[int]*decoded // batches that are being decoded in advance
	own       decoded          // the last batch that was not decoded in advance
	copied    []page.Copied    // of the decoded batches, until they are appended
}

// decoded is a batch of a leaf.
type decoded struct {
	reader *leafReader    // owns vec
	vec    *vector.Vector // the values
	copied []page.Copied  // pages that begin in the batch, or after it
	err    error
	done   chan struct{} // closed when another goroutine has decoded the batch
}

func (u *leafUnit) run(ctx context.Context) error {
	defer func() {
		if r := u.leaf.reader; r != nil {
			if u.lowMemory {
				r.releaseBuffers()
			}
			u.pausedReaders.keep(r)
		}
	}()
	return u.leaf.Gather(u.crew, func(g pages.Gathering) error {
		defer u.drain()
		if u.sorted != nil {
			return u.gatherSorted(ctx, g)
		}
		if u.copying {
			return u.gatherCopying(ctx, g)
		}
		return u.gather(ctx, g)
	})
}

// gatherSorted collects the rows of all batches, and appends them in their order.
func (u *leafUnit) gatherSorted(ctx context.Context, g pages.Gathering) error {
	all := u.collected.Get()
	if all == nil {
		all = new(block.Collected)
	}
	defer u.collected.Put(all, 0)
	rows := 0
	for i := range u.batches {
		rows += u.batches[i].rows
	}
	c, err := g.Collect(all, rows)
	if err != nil {
		return err
	}
	if err := u.each(ctx, nil, func(_ *batch, v *vector.Vector) error { return c.Add(v) }); err != nil {
		return err
	}
	return c.Append(u.sorted)
}

// each decodes every batch and calls do with it. If pure is set, pure batches are not decoded, and pure is called
// instead.
func (u *leafUnit) each(ctx context.Context, pure func(b *batch) error,
	do func(b *batch, v *vector.Vector) error) error {
	for k := range u.batches {
		b := &u.batches[k]
		if err := ctx.Err(); err != nil {
			return context.Cause(ctx)
		}
		if pure != nil && b.pure() {
			if err := pure(b); err != nil {
				return err
			}
			continue
		}
		d := u.decoded(k)
		if d.err != nil {
			return d.err
		}
		u.lookAhead(k, d.reader)
		u.copied = append(u.copied, d.copied...)
		if err := do(b, d.vec); err != nil {
			return err
		}
		if b.last() {
			u.readers.put(d.reader)
		}
	}
	return nil
}

// decoded returns batch k. It decodes the batch unless that was done in advance.
func (u *leafUnit) decoded(k int) *decoded {
	d := u.ahead[k]
	if d == nil {
		u.lookAhead(k, nil)
		d = &u.own
		*d = decoded{reader: u.leaf.reader}
		u.decode(&u.batches[k], d)
	} else {
		delete(u.ahead, k)
		d.wait(u.crew)
	}
	u.leaf.reader = nil
	if !u.batches[k].last() {
		u.leaf.reader = d.reader
	}
	return d
}

// decode reads and hashes one batch. It continues with the reader of the previous batch, if there is one.
func (u *leafUnit) decode(b *batch, d *decoded) {
	defer parallel.Recover(&d.err)
	if d.reader == nil {
		d.reader = u.readers.get(u.leaf.input)
	}
	if u.leaf.isPath() {
		d.vec = b.pathVector()
		return
	}
	copier := u.copier(b)
	d.err = d.reader.readCopying(b.extent, copier)
	if d.err != nil {
		return
	}
	if copier != nil {
		d.copied = copier.Pages
	}
	d.vec = d.reader.vec
	if !b.pure() {
		d.err = b.hash.Add(d.reader.leaf, d.vec)
	}
}

// maxAhead is how many batches of a leaf may be decoded in advance.
const maxAhead = 4

// lookAhead lets idle goroutines decode batches after k: those that begin a row group, and batch k+1. The latter needs
// the reader of batch k, and is only decoded if the values of batch k remain valid meanwhile.
func (u *leafUnit) lookAhead(k int, reader *leafReader) {
	if u.leaf.isPath() || !u.crew.Idle() {
		return
	}
	for j := k + 1; j < len(u.batches) && len(u.ahead) < maxAhead; j++ {
		b := &u.batches[j]
		if u.ahead[j] != nil || b.pure() {
			continue
		}
		d := &decoded{done: make(chan struct{})}
		if b.first > 0 {
			if j > k+1 || reader == nil || !reader.keepsValues() {
				continue
			}
			d.reader = reader
		}
		ok := u.crew.Try(func() {
			defer close(d.done)
			u.decode(b, d)
		})
		if !ok {
			return
		}
		if u.ahead == nil {
			u.ahead = make(map[int]*decoded, maxAhead)
		}
		u.ahead[j] = d
	}
}

// wait waits until another goroutine has decoded the batch.
func (d *decoded) wait(crew *parallel.Crew) {
	select {
	case <-d.done:
	default:
		crew.Help()
		<-d.done
	}
}

// drain waits for the batches that are still being decoded after a failure.
func (u *leafUnit) drain() {
	for _, d := range u.ahead {
		d.wait(u.crew)
	}
}

// repeatedWeight is about how much more work a byte of a repeated leaf takes than a byte of other leaves.
const repeatedWeight = 4

// heaviestFirst sorts the leaves by their size in the row groups of the run. A large leaf at the end would leave the
// other threads idle. The output does not depend on this order.
func (m *mapper) heaviestFirst(r *run) []*leaf {
	bytes := make(map[*leaf]int64, len(m.leaves))
	for i := range r.batches {
		e := &r.batches[i].extent
		for _, l := range m.leaves {
			if l.isPath() {
				continue
			}
			n := input.Share(e.group.Leaves.LeafBytes(l.input), int64(e.rows), e.group.Rows)
			if l.Column().MaxRepetitionLevel() > 0 {
				n *= repeatedWeight
			}
			bytes[l] += n
		}
	}
	leaves := slices.Clone(m.leaves)
	slices.SortStableFunc(leaves, func(a, b *leaf) int { return cmp.Compare(bytes[b], bytes[a]) })
	return leaves
}

// partitionBytes estimates the size of each partition at the end of the attempt, from its rows until now.
func (m *mapper) partitionBytes(r *run) []int64 {
	for i := len(m.partitionRows); i < m.assign.NumKeys(); i++ {
		m.partitionRows = append(m.partitionRows, 0)
	}
	for i := range r.batches {
		b := &r.batches[i]
		if m.sorter != nil { // rows are not grouped
			for _, id := range b.ids[:b.rows] {
				m.partitionRows[id]++
			}
			continue
		}
		start := uint32(0)
		for _, g := range b.Groups {
			m.partitionRows[g.ID] += int64(g.End - start)
			start = g.End
		}
	}
	perRow := float64(r.memory) / float64(r.rows) * max(float64(m.expectedRows(r))/float64(m.inRows+r.rows), 1)
	bytes := make([]int64, len(m.partitionRows))
	for i, n := range m.partitionRows {
		bytes[i] = int64(float64(n) * perRow)
	}
	return bytes
}

// expectedRows is how many rows the attempt reads in all. If the plan does not know the number, it is assumed that half
// of the rows have been read at the end of this run.
func (m *mapper) expectedRows(r *run) int64 {
	if m.Rows > 0 {
		return m.Rows
	}
	return 2 * (m.inRows + r.rows)
}

// allRowsFit reports whether half of the budget is enough for all rows of the attempt, if they are like those of the
// run.
func (m *mapper) allRowsFit(r *run) bool {
	return float64(r.memory)/float64(r.rows)*float64(m.expectedRows(r)) <= float64(m.MemoryBytes/2)
}

// progress returns a function that reports one more unit of work of the run as done.
func (m *mapper) progress(r *run, units int) func() {
	var mu sync.Mutex // orders the calls of Progress, so that its figures never decrease
	done, all := int64(0), int64(units)
	return func() {
		mu.Lock()
		defer mu.Unlock()
		done++
		m.Progress(m.inRows+r.rows*done/all, m.inBytes+input.Share(r.bytes, done, all))
	}
}
