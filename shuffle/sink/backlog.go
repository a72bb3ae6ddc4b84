package sink

import (
	"cmp"
	"errors"
	"sync"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
)

// File systems let one thread at a time write to a file, and many threads make row groups faster than that. So finished
// row groups can wait in memory for the goroutine of their file. The assembler continues meanwhile, and several files
// of one partition are written at the same time.

// backlog counts the bytes that wait for the files of a writer.
type backlog struct {
	mu      sync.Mutex // guards the following fields
	written sync.Cond  // signals that bytes has decreased
	bytes   int64
	err     error // of the first write that has failed; nothing is written after it
}

// await returns when at most a number of bytes wait, and then counts some more.
func (b *backlog) await(most, more int64) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	for b.bytes > most {
		b.written.Wait()
	}
	b.bytes += more
	return b.err
}

// done records the end of a write.
func (b *backlog) done(bytes int64, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.bytes -= bytes
	b.err = cmp.Or(b.err, err)
	b.written.Broadcast()
}

func (b *backlog) state() (bytes int64, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.bytes, b.err
}

// Backlog returns the size of the row groups that wait for their files. Any goroutine may call it.
func (w *Writer) Backlog() int64 {
	bytes, _ := w.backlog.state()
	return bytes
}

// Drain waits until no row group waits for its file.
func (w *Writer) Drain() error { return w.backlog.await(0, 0) }

// WriteBehind decides whether the next row groups may wait in memory, up to Config.BacklogBytes for all partitions. An
// error of their writes is returned by a later call. The files are the same either way.
func (p *Partition) WriteBehind(on bool) {
	w := p.asm.w
	p.asm.behind = on && w.cfg.BacklogBytes > 0 && w.records == nil && w.cfg.Conf.Spec.WritersPerTask == 0
}

// queue is the part of the backlog that belongs to one file.
type queue struct {
	backlog *backlog
	// collects reports that outFile.write adds its bytes to parts.
	collects bool
	parts    [][]byte
	last     chan struct{} // closed when all that was queued is written; nil if nothing was queued since wait
	err      error         // of the backlog; the file may lack bytes
}

// wait waits for the queued writes.
func (q *queue) wait() error {
	if q.last != nil {
		<-q.last
		q.last = nil
		_, q.err = q.backlog.state()
	}
	return q.err
}

// writeBehind queues the collected parts, and then a last step. It waits while the backlog would exceed limit. release
// is called when the parts are not needed any more, also after an error.
func (o *outFile) writeBehind(crew *parallel.Crew, limit int64, then func() error, release func()) (err error) {
	q := &o.queue
	parts, before, written := q.parts, q.last, make(chan struct{})
	q.collects, q.parts = false, nil
	q.last = written
	size := int64(0)
	for _, p := range parts {
		size += int64(len(p))
	}
	crew.Lend(func() { err = q.backlog.await(max(limit-size, 0), size) })
	go func() {
		defer close(written)
		if before != nil {
			<-before
		}
		_, err := q.backlog.state()
		if err == nil {
			err = parallel.Call(func() error { return o.writeParts(parts, then) })
		}
		release()
		q.backlog.done(size, err)
	}()
	return err
}

// finishBehind hands a file over when its queue is written. The collected parts are its last bytes.
func (o *outFile) finishBehind(w *Writer, staged model.StagedFile) error {
	err := o.queue.wait()
	if err == nil {
		err = parallel.Call(func() error { return o.handOver(w, staged) })
	}
	if err == nil {
		return nil
	}
	w.backlog.done(0, err)
	<-w.writers
	return errors.Join(err, o.abort())
}

func (o *outFile) writeParts(parts [][]byte, then func() error) error {
	for _, p := range parts {
		if _, err := o.buf.Write(p); err != nil {
			return err
		}
	}
	return then()
}
