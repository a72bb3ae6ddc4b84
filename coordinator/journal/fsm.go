package journal

import (
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// Machine is the state that results from the entries of a replicated journal. Every server has one; equal entries in
// equal order must result in equal states. Its methods are not called concurrently.
type Machine interface {
	// Apply applies one committed entry. The bytes are only valid during the call. After an error this server cannot
	// continue: its data is damaged, or its version is older than that of the entry.
	Apply(entry []byte) error
	// Snapshot returns the whole state. It must be fast, because no entry is applied during the call. The result
	// is written while further entries are applied, which must not change it.
	Snapshot() (io.WriterTo, error)
	// Restore replaces the state by a snapshot.
	Restore(snapshot []byte) error
}

// logPerSnapshot is how many times the size of the last snapshot the log grows before the next one. So the cost of
// snapshots follows the entries, and not the size of the state.
const logPerSnapshot = 2

// fsm adapts a Machine to raft. Raft cannot refuse a committed entry, so the first error is final: no further entry is
// applied, no snapshot is taken, and the server must stop.
type fsm struct {
	mu      sync.Mutex // guards machine and broken
	machine Machine
	broken  error
	failed  chan struct{} // closed after the first failure

	limit int64
	bytes atomic.Int64  // size of the entries applied since the last snapshot
	last  atomic.Int64  // size of that snapshot
	grown chan struct{} // capacity 1; receives when a snapshot is due
}

func newFSM(m Machine, limit int64) *fsm {
	return &fsm{machine: m, limit: limit, failed: make(chan struct{}), grown: make(chan struct{}, 1)}
}

func (f *fsm) failure() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.broken
}

// fail must be called with mu held.
func (f *fsm) fail(err error) {
	if f.broken == nil {
		f.broken = err
		close(f.failed)
	}
}

// Apply implements raft.FSM. Its result is passed to Append on the leader.
func (f *fsm) Apply(l *raft.Log) any {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.broken != nil {
		return f.broken
	}
	if err := decodeCommand(l.Data, f.machine.Apply); err != nil {
		f.fail(fmt.Errorf("journal: entry %d: %w", l.Index, err))
		return f.broken
	}
	f.bytes.Add(max(int64(len(l.Data)), f.limit/snapshotEveryEntries))
	if f.isLarge() {
		select {
		case f.grown <- struct{}{}:
		default:
		}
	}
	return nil
}

// isLarge reports whether a snapshot is due.
func (f *fsm) isLarge() bool { return f.bytes.Load() > max(f.limit, logPerSnapshot*f.last.Load()) }

// Snapshot implements raft.FSM.
func (f *fsm) Snapshot() (raft.FSMSnapshot, error) {
	f.bytes.Store(0) // also if it fails, or each further entry would cause another try
	state, err := f.state()
	if err != nil {
		return nil, err
	}
	return &snapshot{state: state, size: &f.last}, nil
}

// state returns the machine's state.
func (f *fsm) state() (io.WriterTo, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.broken != nil {
		return nil, f.broken
	}
	return f.machine.Snapshot()
}

// Restore implements raft.FSM. Raft has checked the checksum of a snapshot from disk.
func (f *fsm) Restore(r io.ReadCloser) error {
	b, err := io.ReadAll(r)
	if cerr := r.Close(); err == nil {
		err = cerr
	}
	f.last.Store(int64(len(b)))
	f.mu.Lock()
	defer f.mu.Unlock()
	if err == nil {
		err = f.machine.Restore(b)
	}
	if err != nil {
		f.fail(fmt.Errorf("journal: snapshot: %w", err))
		return f.broken
	}
	f.bytes.Store(0)
	return nil
}

type snapshot struct {
	state io.WriterTo
	size  *atomic.Int64 // is set when it has been written
}

// Persist implements raft.FSMSnapshot.
func (s *snapshot) Persist(to raft.SnapshotSink) error {
	n, err := s.state.WriteTo(to)
	if err != nil {
		if cerr := to.Cancel(); cerr != nil {
			err = fmt.Errorf("%w; and cancelling it: %w", err, cerr)
		}
		return err
	}
	if err := to.Close(); err != nil {
		return err
	}
	s.size.Store(n)
	return nil
}

// Release implements raft.FSMSnapshot.
func (s *snapshot) Release() { s.state = nil }
