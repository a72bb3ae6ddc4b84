package write

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/shuffle/order"
	"github.com/sluice-engine/sluice/shuffle/partition"
)

// keyStage finds the partitions of the rows of each batch, in three steps. The keys of several row groups are read at
// the same time. Then partitions get their ids, one batch after another, because the id of a new partition depends on
// the order of the rows. Then the rows of several batches are grouped at the same time.
//
// A step starts the steps that have waited for it, so no thread waits.
type keyStage struct {
	m *mapper
	// leaves are the input leaves that are read first: the assigned leaves that the assigner needs, in its order; then
	// leaves that are not in the output and are only hashed; then those that are only needed for sorting.
	leaves   []int
	assigned int
	// keyer makes the sort keys; nil in a job that does not sort. sorted has the indices of its leaves in leaves.
	keyer  *order.Keyer
	sorted []int
	// shared makes the keys of rows in shared partitions, which begin with the path; nil before the first such row.
	shared  *order.Keyer
	sharing atomic.Bool

	// pools has the memory of each leaf. A common pool would let all readers grow to the size of the widest leaf.
	pools    []pool
	orders   parallel.Spares[rowOrder]
	prepared parallel.Spares[partition.Prepared]

	mu        sync.Mutex // guards the following fields, and the flags of keyState
	changed   sync.Cond  // signals that awaited is ready, or a failure
	awaited   *batch
	last      *batch // the last batch with ids
	assigning bool   // a thread gives ids
	err       error  // of the first batch that has failed
}

// keyState is the progress of a batch in the keyStage.
type keyState struct {
	isDecoded bool // the readers of its row group can continue
	isRead    bool
	err       error
	prepared  *partition.Prepared
}

func newKeyStage(m *mapper, head *batch) (*keyStage, error) {
	k := &keyStage{m: m, leaves: m.assign.Leaves(), last: head}
	k.changed.L = &k.mu
	k.assigned = len(k.leaves)
	slot := func(leaf int) int {
		if !slices.Contains(k.leaves, leaf) {
			k.leaves = append(k.leaves, leaf)
		}
		return slices.Index(k.leaves, leaf)
	}
	for leaf, output := range m.outputs {
		if output < 0 {
			slot(leaf)
		}
	}
	if m.Conf.SortsRuns() {
		var err error
		if k.keyer, err = order.ForJob(m.in, &m.Conf); err != nil {
			return nil, err
		}
		for _, leaf := range k.keyer.Leaves() {
			k.sorted = append(k.sorted, slot(leaf))
		}
	}
	k.pools = make([]pool, len(k.leaves))
	for i := range k.pools {
		k.pools[i].readers = new(readers)
	}
	// If sharing began later, the first run could copy row groups, and the cuts of a value would depend on the memory.
	k.sharing.Store(m.Conf.Partitioning.TwoLevels)
	return k, nil
}

// sorts reports whether the rows of later runs are sorted.
func (k *keyStage) sorts() bool { return k.keyer != nil || k.sharing.Load() }

// add appends a batch to the list.
func (k *keyStage) add(last, b *batch) {
	k.mu.Lock()
	defer k.mu.Unlock()
	last.next.Store(b)
	if b.first == 0 || last.isDecoded {
		k.start(b)
	}
}

// start starts the first step of a batch.
func (k *keyStage) start(b *batch) {
	k.m.background(parallel.Ahead, func() {
		err := parallel.Call(func() error { return k.read(b) })
		k.mu.Lock()
		b.isRead, b.err = true, err
		k.assignNext()
		k.mu.Unlock()
	})
}

// read reads the key leaves of a batch, and computes what depends on no other batch.
func (k *keyStage) read(b *batch) (err error) {
	if !k.m.Conf.NoHash {
		b.hash = k.m.hash.Batch(b.rows)
	}
	b.rowOrder, b.prepared = k.orders.Take(), k.prepared.Take()
	b.Groups = b.Groups[:0]
	if b.group.Background && b.first == 0 { // the bytes may not have arrived
		k.m.crew.Lend(func() { err = k.decode(b) })
	} else {
		err = k.decode(b)
	}
	if err != nil {
		return err
	}
	k.mu.Lock()
	b.isDecoded = true
	if next := b.next.Load(); next != nil && !b.last() {
		k.start(next)
	}
	k.mu.Unlock()
	if k.keyer != nil {
		b.sortKeys.Reset()
		k.keyer.Append(&b.sortKeys, k.sortVectors(b))
	}
	return k.m.assign.Prepare(b.source(), k.vectors(b), b.rows, b.prepared)
}

// decode decodes and hashes the key leaves of a batch.
func (k *keyStage) decode(b *batch) error {
	g := b.group
	if b.first == 0 {
		g.keys = make([]*leafReader, len(k.leaves))
	}
	b.values = make([]*decoded, len(k.leaves))
	for i, leaf := range k.leaves {
		d := k.pools[i].get(leaf, g.keys[i])
		if err := d.read(b, nil); err != nil {
			return err
		}
		b.values[i], g.keys[i] = d, d.detach(b)
	}
	return nil
}

// vectors returns the vectors that the assigner needs.
func (k *keyStage) vectors(b *batch) []*vector.Vector {
	vecs := make([]*vector.Vector, k.assigned)
	for i := range vecs {
		vecs[i] = b.values[i].vec
	}
	return vecs
}

// sortVectors returns the vectors of the columns to sort by.
func (k *keyStage) sortVectors(b *batch) []*vector.Vector {
	vecs := make([]*vector.Vector, len(k.sorted))
	for i, slot := range k.sorted {
		vecs[i] = b.values[slot].vec
	}
	return vecs
}

// assignNext gives ids to the batches that are next in order and are read, unless another thread does that. The caller
// holds the lock, which is released meanwhile.
func (k *keyStage) assignNext() {
	for !k.assigning && k.err == nil {
		b := k.last.next.Load()
		if b == nil || !b.isRead {
			return
		}
		err := b.err
		if err == nil {
			k.assigning = true
			k.mu.Unlock()
			err = parallel.Call(func() error { return k.assign(b) })
			k.mu.Lock()
			k.assigning = false
		}
		k.last = b
		k.fail(err)
	}
}

// fail records an error, which may be nil. The caller holds the lock.
func (k *keyStage) fail(err error) {
	if err != nil && k.err == nil {
		k.err = err
		k.changed.Signal()
	}
}

// assign assigns a partition to every row of a batch, and starts its last step.
func (k *keyStage) assign(b *batch) (err error) {
	assign := k.m.assign
	rows := b.rows
	if p := &k.m.Conf.Partitioning; k.m.copying && k.assigned == 0 && !p.InPlace() && !k.sorts() {
		rows = min(rows, 1) // there is only one partition
	}
	b.ids = slices.Grow(b.ids[:0], rows)[:rows]
	if err := assign.AssignPrepared(b.source(), k.vectors(b), rows, b.prepared, b.ids); err != nil {
		return partition.InRowGroup(err, b.group.Path, b.group.Index, b.first)
	}
	k.prepared.Put(b.prepared, 0)
	b.partitions, b.paths = assign.Keys(), assign.Paths()
	if b.paths != nil && k.shared == nil && !k.m.hasBands() {
		k.sharing.Store(true)
		if k.shared, err = sharedKeyer(k.keyer); err != nil {
			return err
		}
	}
	b.sharing = k.sharing.Load()
	k.m.background(parallel.Shared, func() { k.end(b, parallel.Call(func() error { k.group(b); return nil })) })
	return nil
}

// group is the last step of a batch.
func (k *keyStage) group(b *batch) {
	switch {
	case b.paths != nil && b.sharing:
		b.sharedKeys.Reset()
		k.shared.Append(&b.sharedKeys, append([]*vector.Vector{b.paths}, k.sortVectors(b)...))
	case b.sharing || k.keyer != nil:
	case k.m.copying:
		b.groupWhole()
	case !b.isSmall():
		groupBundle([]*batch{b})
		b.grouped = true
	}
	if b.pure() {
		k.m.copyAhead(b)
	}
	for i, d := range b.values {
		if output := k.m.outputs[k.leaves[i]]; output < 0 || b.pure() {
			d.release()
			b.values[i] = nil
		} else {
			d.order(k.m.outputLeaves[output], b, k.m.Threads)
		}
	}
}

// end makes a batch ready, unless its last step has failed.
func (k *keyStage) end(b *batch, err error) {
	k.mu.Lock()
	k.fail(err)
	b.ready.Store(err == nil)
	if b == k.awaited {
		k.changed.Signal()
	}
	k.mu.Unlock()
	k.m.lookAhead()
}

// wait waits until some batches are ready.
func (k *keyStage) wait(batches []*batch) (err error) {
	if !slices.ContainsFunc(batches, func(b *batch) bool { return !b.ready.Load() }) {
		return nil
	}
	k.m.crew.Lend(func() {
		k.mu.Lock()
		defer k.mu.Unlock()
		for _, b := range slices.Backward(batches) {
			k.awaited = b
			for !b.ready.Load() && k.err == nil {
				k.changed.Wait()
			}
		}
		k.awaited, err = nil, k.err
	})
	return err
}
