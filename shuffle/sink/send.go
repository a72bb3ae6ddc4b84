package sink

import (
	"cmp"
	"sync"
	"sync/atomic"

	"github.com/sluice-engine/sluice/storage/vfs"
)

// earlyBytes is how much an attempt writes between two syncs before its end. A disk with a cache may not write anything
// before a sync, and the attempt would wait for all of it at the end.
const earlyBytes = 8 << 20

// earlySyncs lets an attempt make one such sync at a time. So a disk whose syncs are slow gets few of them.
type earlySyncs struct {
	unsynced atomic.Int64
	running  atomic.Bool
}

// begin counts written bytes, and reports whether the caller must sync and then call end.
func (e *earlySyncs) begin(bytes int64) bool {
	if e.unsynced.Add(bytes) < earlyBytes || e.running.Swap(true) {
		return false
	}
	e.unsynced.Store(0)
	return true
}

func (e *earlySyncs) end() { e.running.Store(false) }

// sender passes the row groups of an open file to the disk, in the background.
type sender struct {
	early *earlySyncs // nil if the file has only its last sync
	// uncached reports that the attempt had written cachedBytes when it began the file.
	uncached bool
	// reread reports that the whole file is read again to count its rows, so that it stays in the page cache.
	reread bool

	sending, syncing sync.WaitGroup
	err              error // of an early sync; the system reports a lost write only once
}

// send passes a part of the file to the disk. The system call waits while the queue of the disk is full. Only one part
// of a file is sent at a time, so a slow disk still slows down the writer.
func (s *sender) send(f vfs.File, start, end int64) {
	s.sending.Wait()
	s.sending.Go(func() {
		isLocal := vfs.WriteBack(f, start, end-start)
		if !s.reread && (s.uncached || end > cachedBytes) {
			vfs.Uncache(f, start)
		}
		if isLocal && s.early != nil && s.early.begin(end-start) {
			s.syncing.Go(func() {
				defer s.early.end()
				s.err = cmp.Or(s.err, f.Sync())
			})
		}
	})
}

// wait waits until the sender does not use the file any more. After an error, bytes of the file may be lost.
func (s *sender) wait() error {
	s.sending.Wait()
	s.syncing.Wait()
	return s.err
}
