package write

import (
	"sync"
	"sync/atomic"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/shuffle/block"
)

// pureLeaf is the chunk of one leaf of a pure batch. It depends on no other batch, so any idle thread makes it, also
// before the run of the batch.
type pureLeaf struct {
	claimed atomic.Bool
	running sync.WaitGroup
	chunk   block.Chunk
	err     error
}

// copyAhead offers the leaves of a pure batch to idle threads. A whole partition is left to the thread that writes it.
func (m *mapper) copyAhead(b *batch) {
	if m.Threads == 1 || m.replacer != nil || b.group.Alone {
		return
	}
	b.chunks = make([]pureLeaf, len(m.outputs))
	for _, l := range m.outputLeaves {
		p := &b.chunks[l.input]
		p.running.Add(1)
		m.background(parallel.Spare, func() {
			if p.claimed.CompareAndSwap(false, true) {
				defer p.running.Done()
				p.err = parallel.Call(func() (err error) {
					p.chunk, err = m.pureChunk(l, b, m.crew)
					return err
				})
			}
		})
	}
}

// takePure returns the chunk of a leaf of a pure batch. It makes the chunk unless another thread has begun that.
func (m *mapper) takePure(l *leaf, b *batch) (block.Chunk, error) {
	if b.chunks == nil || b.chunks[l.input].claimed.CompareAndSwap(false, true) {
		return m.pureChunk(l, b, m.crew)
	}
	p := &b.chunks[l.input]
	m.crew.Lend(p.running.Wait)
	return p.chunk, p.err
}
