package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
)

// File is an open object. ReadAt, Prefetch, Pin and PrefetchAll may be called concurrently. Close must only be called
// when all other calls have returned.
type File struct {
	b      *Bucket
	ctx    context.Context
	cancel context.CancelFunc
	info   Info
	wg     sync.WaitGroup // spans being fetched
	direct atomic.Int64   // reads that have taken a request of their own
	// answered is the version of the first answer, if info has no ETag.
	answered atomic.Pointer[Info]
	// latest is the metadata of the last answer that had the right version.
	latest atomic.Pointer[Info]

	mu    sync.Mutex // guards the following fields; no request is sent and nothing is waited for while it is locked
	spans []*span    // by offset, without overlaps
	holds []*hold
	queue []Range // announced ranges that are not being fetched yet, by offset
	held  int64   // bytes of spans
	warm  bool    // there is a span for the whole object
}

// span is a part of the object that is in memory or being fetched.
type span struct {
	Range
	buf  []byte
	done chan struct{} // closed when buf is filled or err is set
	err  error
	left int64 // announced bytes that were not read yet
	kept bool  // keep the span even if left is 0: it is the whole object, or it is held
	held int   // number of calls of Pin that need the span
}

// hold has the ranges of one call of Pin.
type hold struct {
	queue []Range // ranges that are not being fetched yet, by offset
	spans []*span
}

// Open returns an object for reading. It sends no request. want comes from a listing or Stat: the object is read only
// while it has that size and ETag; otherwise reading fails with kind Changed. Without an ETag, that of the first answer
// applies. ctx applies to all reads. The file must be closed, because it keeps memory.
func (b *Bucket) Open(ctx context.Context, want Info) *File {
	f := &File{b: b, info: want}
	f.ctx, f.cancel = context.WithCancel(ctx)
	return f
}

// maxSparseReads is the number of requests after which Config.SparseBytes no longer applies to a file. A footer takes
// up to three.
const maxSparseReads = 4

// Small reports whether the whole object is fetched, whatever range is needed.
func (f *File) Small() bool { return f.info.Size <= cmp.Or(f.b.cfg.SparseBytes, f.b.cfg.WholeBytes) }

// Info returns the metadata that the file was opened with.
func (f *File) Info() Info { return f.info }

// Answered waits for the first prefetched bytes of an object that was opened without an ETag, and returns the metadata
// of their answer. ok is false if no bytes are prefetched, or if their request has failed.
func (f *File) Answered() (info Info, ok bool) {
	s := f.firstSpan()
	if s == nil {
		return Info{}, false
	}
	<-s.done
	if answered := f.answered.Load(); s.err == nil && answered != nil {
		return *answered, true
	}
	return Info{}, false
}

// LatestAnswer returns the metadata of the last answer, which has more than a listing; nil if there has been none.
func (f *File) LatestAnswer() *Info { return f.latest.Load() }

// Head returns the bytes at the beginning of the object that one request has brought into memory; nil if there are
// none. They stay valid after Close, and must not be changed.
func (f *File) Head() []byte {
	s := f.firstSpan()
	if s == nil || s.Offset > 0 {
		return nil
	}
	select {
	case <-s.done:
		if s.err == nil {
			return s.buf
		}
	default:
	}
	return nil
}

func (f *File) firstSpan() *span {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.spans) == 0 {
		return nil
	}
	return f.spans[0]
}

// Size returns the object's size in bytes.
func (f *File) Size() int64 { return f.info.Size }

// Name returns the object's URL.
func (f *File) Name() string { return f.b.URL(f.info.Key) }

// ReadAt implements io.ReaderAt. Prefetched data comes from memory; other data is read into p with as few requests as
// the limits allow. An error is a *model.Failure: of ReasonInput if the object was removed or changed, of ReasonUser if
// access is denied, of ReasonIO if the store did not answer.
func (f *File) ReadAt(p []byte, off int64) (int, error) {
	if off < 0 {
		return 0, model.Failf(model.ReasonInternal, "%s: reading at %d", f.Name(), off)
	}
	if off >= f.info.Size {
		return 0, io.EOF
	}
	short := int64(len(p)) > f.info.Size-off
	if short {
		p = p[:f.info.Size-off]
	}
	if f.Small() {
		f.PrefetchAll()
	} else if f.info.Size <= f.b.cfg.WholeBytes && f.direct.Load() >= maxSparseReads {
		f.direct.Store(0)
		f.Pin(Range{Bytes: f.info.Size})
	}
	n := 0
	for n < len(p) {
		m, err := f.readSome(p[n:], off+int64(n))
		n += m
		if err != nil {
			return n, failure(err)
		}
	}
	if short {
		return n, io.EOF
	}
	return n, nil
}

// readSome reads at least one byte: from the span at off, or from the store up to the next span.
func (f *File) readSome(p []byte, off int64) (int, error) {
	f.mu.Lock()
	i, found := f.find(off)
	if !found {
		// There may be memory now that was lacking before. These calls may add spans before and at off.
		f.beginHolds()
		f.queue = f.fetchAll(f.queue, nil)
		i, found = f.find(off)
	}
	if found {
		s := f.spans[i]
		f.mu.Unlock()
		return f.readSpan(s, p, off)
	}
	if i < len(f.spans) {
		p = p[:min(int64(len(p)), f.spans[i].Offset-off)]
	}
	f.unqueue(Range{off, int64(len(p))})
	f.mu.Unlock()
	f.direct.Add(1)
	if err := f.readRange(off, p); err != nil {
		return 0, err
	}
	return len(p), nil
}

// find returns the index of the span at off, or of the next one.
func (f *File) find(off int64) (int, bool) {
	return slices.BinarySearchFunc(f.spans, off, func(s *span, off int64) int {
		switch {
		case s.End() <= off:
			return -1
		case s.Offset > off:
			return 1
		}
		return 0
	})
}

// readSpan copies data from a span after it was fetched, and drops the span when all of it was read.
func (f *File) readSpan(s *span, p []byte, off int64) (int, error) {
	select {
	case <-s.done:
	case <-f.ctx.Done():
		return 0, context.Cause(f.ctx)
	}
	if s.err != nil {
		return 0, s.err
	}
	n := copy(p, s.buf[off-s.Offset:])
	f.mu.Lock()
	defer f.mu.Unlock()
	s.left -= int64(n)
	if s.left <= 0 && !s.kept {
		f.drop(s)
	}
	f.queue = f.fetchAll(f.queue, nil)
	return n, nil
}

// drop removes a span. Another reader may still use its buffer, so the buffer is not reused.
func (f *File) drop(s *span) {
	if i := slices.Index(f.spans, s); i >= 0 {
		f.spans = slices.Delete(f.spans, i, i+1)
		f.held -= s.Bytes
		f.b.ahead.Release(s.Bytes)
	}
}

// PrefetchAll starts to fetch the whole object if it is small enough for one request. It returns false if there is no
// memory for it.
func (f *File) PrefetchAll() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.warm || f.info.Size == 0 || !f.Small() || len(f.spans) > 0 {
		return true
	}
	f.warm = f.fetch(&span{Range: Range{0, f.info.Size}, kept: true})
	return f.warm
}

// Prefetch announces ranges that will be read approximately in this order, each byte once. They are prefetched while
// there is memory, with one request for ranges that are close together. Ranges that cannot be prefetched are read on
// demand. An announcement never causes data to be fetched twice.
func (f *File) Prefetch(ranges ...Range) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, r := range ranges {
		r.Offset = max(r.Offset, 0)
		r.Bytes = min(r.Bytes, f.info.Size-r.Offset)
		if r.Bytes > 0 {
			f.queue = append(f.queue, r)
		}
	}
	f.queue = f.fetchAll(f.queue, nil)
}

// Pin fetches ranges, with one request for ranges that are close together, and keeps them in memory until release is
// called. They may be read in any order and more than once. Ranges for which there is no memory yet are fetched when
// one of them is read, or are read from the store each time.
func (f *File) Pin(ranges ...Range) (release func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	h := &hold{}
	for _, r := range ranges {
		r.Offset = max(r.Offset, 0)
		r.Bytes = min(r.Bytes, f.info.Size-r.Offset)
		for _, s := range f.spans {
			if s.Offset >= r.End() || r.Offset >= s.End() {
				continue
			}
			s.kept = true // it was fetched for an announcement or another hold
			if s.held > 0 && !slices.Contains(h.spans, s) {
				h.add(s)
			}
			if s.End() >= r.End() {
				r.Bytes = s.Offset - r.Offset
			}
		}
		if r.Bytes > 0 {
			h.queue = append(h.queue, r)
		}
	}
	slices.SortFunc(h.queue, func(a, b Range) int { return cmp.Compare(a.Offset, b.Offset) })
	f.holds = append(f.holds, h)
	f.beginHolds()
	return func() { f.release(h) }
}

func (h *hold) add(s *span) {
	s.held++
	h.spans = append(h.spans, s)
}

// beginHolds starts to fetch held ranges while there is memory.
func (f *File) beginHolds() {
	for _, h := range f.holds {
		h.queue = f.fetchAll(h.queue, h)
		if len(h.queue) > 0 {
			break
		}
	}
}

// fetchAll starts to fetch ranges while there is memory, and returns the remaining ranges. h is the hold that they
// belong to, or nil.
func (f *File) fetchAll(queue []Range, h *hold) []Range {
	for len(queue) > 0 && f.ctx.Err() == nil {
		s, rest := f.join(queue)
		s.kept = h != nil
		if s.Bytes > 0 {
			if !f.fetch(s) {
				break
			}
			if h != nil {
				h.add(s)
			}
		}
		queue = rest
	}
	return queue
}

func (f *File) release(h *hold) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, s := range h.spans {
		s.held--
		if s.held == 0 {
			f.drop(s)
		}
	}
	if i := slices.Index(f.holds, h); i >= 0 {
		f.holds = slices.Delete(f.holds, i, i+1)
	}
}

// join returns one span for the first range and the following ranges that are close to it, up to RangeBytes. It
// excludes data that another span has.
func (f *File) join(queue []Range) (*span, []Range) {
	first := f.trim(queue[0])
	if first.Bytes > f.b.cfg.RangeBytes {
		head := Range{first.Offset, f.b.cfg.RangeBytes}
		rest := slices.Clone(queue)
		rest[0] = Range{head.End(), first.Bytes - head.Bytes}
		return &span{Range: head, left: head.Bytes}, rest
	}
	s := &span{Range: first, left: first.Bytes}
	queue = queue[1:]
	for len(queue) > 0 && s.Bytes > 0 {
		next := queue[0]
		gap := next.Offset - s.End()
		if gap < 0 || gap > cmp.Or(f.b.cfg.SparseBytes, f.b.cfg.GapBytes) || next.End()-s.Offset > f.b.cfg.RangeBytes ||
			f.touches(Range{s.End(), gap + next.Bytes}) {
			break
		}
		s.Bytes = next.End() - s.Offset
		s.left += next.Bytes
		queue = queue[1:]
	}
	return s, queue
}

// trim removes from a range the data that spans have. Of a range that contains a span only the part before that span
// remains, because ranges rarely overlap.
func (f *File) trim(r Range) Range {
	for _, s := range f.spans {
		if s.Offset <= r.Offset && r.Offset < s.End() {
			cut := min(s.End()-r.Offset, r.Bytes)
			r.Offset, r.Bytes = r.Offset+cut, r.Bytes-cut
		}
		if r.Offset < s.Offset && s.Offset < r.End() {
			r.Bytes = s.Offset - r.Offset
		}
	}
	return r
}

func (f *File) touches(r Range) bool {
	return slices.ContainsFunc(f.spans, func(s *span) bool { return s.Offset < r.End() && r.Offset < s.End() })
}

// unqueue removes a range that is read directly from the announcements.
func (f *File) unqueue(r Range) {
	var left []Range
	for _, q := range f.queue {
		if before := min(q.End(), r.Offset) - q.Offset; before > 0 {
			left = append(left, Range{q.Offset, before})
		}
		if from := max(q.Offset, r.End()); from < q.End() {
			left = append(left, Range{from, q.End() - from})
		}
	}
	f.queue = left
}

// fetch starts to fill a span if there is memory for it.
func (f *File) fetch(s *span) bool {
	if f.ctx.Err() != nil {
		return false
	}
	overFileLimit := !s.kept && f.held+s.Bytes > f.b.cfg.FileAheadBytes
	if overFileLimit || !f.b.ahead.TryAcquire(s.Bytes) {
		return false
	}
	s.buf, s.done = make([]byte, s.Bytes), make(chan struct{})
	i, _ := slices.BinarySearchFunc(f.spans, s.Offset,
		func(t *span, off int64) int { return int(min(max(t.Offset-off, -1), 1)) })
	f.spans = slices.Insert(f.spans, i, s)
	f.held += s.Bytes
	f.wg.Go(func() {
		defer close(s.done)
		defer parallel.Recover(&s.err)
		s.err = f.readRange(s.Offset, s.buf)
	})
	return true
}

// Close ends reading and releases all memory.
func (f *File) Close() error {
	f.cancel()
	f.wg.Wait()
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, s := range f.spans {
		f.b.ahead.Release(s.Bytes)
	}
	f.spans = nil
	f.holds = nil
	f.queue = nil
	f.held = 0
	return nil
}

// readRange fills p with the object's bytes from off on. The range must be within the object.
func (f *File) readRange(off int64, p []byte) error {
	size := f.b.cfg.RangeBytes
	pieces := int((int64(len(p)) + size - 1) / size)
	return parallel.Each(f.ctx, f.b.cfg.RangeParallel, pieces, func(i int) error {
		from := int64(i) * size
		return f.readPiece(off+from, p[from:min(from+size, int64(len(p)))])
	})
}

// check returns an error if an answer is that of another version than the one that is read.
func (f *File) check(info Info) error {
	if info.Size != f.info.Size {
		return &Error{Kind: Changed,
			Err: fmt.Errorf("it had %d bytes when it was listed and has %d now", f.info.Size, info.Size)}
	}
	if f.info.ETag == "" && !f.answered.CompareAndSwap(nil, &info) && f.answered.Load().ETag != info.ETag {
		return &Error{Kind: Precondition}
	}
	f.latest.Store(&info)
	return nil
}

// readPiece fills p with one request. After an interruption it continues at the same position.
func (f *File) readPiece(off int64, p []byte) error {
	b, want := f.b, &f.info
	n := 0
	err := b.do(f.ctx, OpGet, want.Key, int64(len(p)), func(ctx context.Context) error {
		r, info, err := b.backend.Get(ctx, want.Key, Range{off + int64(n), int64(len(p) - n)}, want.ETag)
		if err != nil {
			return err
		}
		if err := f.check(info); err != nil {
			return errors.Join(err, r.Close())
		}
		m, err := b.fill(ctx, r, p[n:])
		n += m
		return err
	})
	if IsKind(err, Precondition) {
		e := *asError(err)
		e.Kind, e.Err = Changed, errors.New("its ETag differs from the listing: the object changed while the job ran")
		err = &e
	}
	return err
}
