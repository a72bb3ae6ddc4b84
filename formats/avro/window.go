package avro

import (
	"io"

	"github.com/sluice-engine/sluice/formats/record"
)

// window holds a part of a file in memory, and moves towards its end.
type window struct {
	src  record.Source
	buf  []byte // the bytes from at
	at   int64
	own  []byte // the memory of buf, unless buf is the head of the file, which other windows share
	step int64  // the size of a read
	goal int64  // where the reader expects to stop; reads after it are short
}

// window returns a window for a reader that expects to stop at goal.
func (f *File) window(goal int64) *window {
	return &window{src: f.src, buf: f.head, step: int64(f.limits.ReadBytes), goal: goal}
}

// loaded returns the bytes from an offset that are in memory.
func (w *window) loaded(off int64) []byte {
	if off < w.at || off > w.at+int64(len(w.buf)) {
		return nil
	}
	return w.buf[off-w.at:]
}

// view returns at least n bytes from an offset, or all up to the end of the file. They are valid until the window
// moves.
func (w *window) view(off, n int64) ([]byte, error) { return w.scan(off, n, w.goal) }

// scan is view for a caller that continues up to an offset.
func (w *window) scan(off, n, until int64) ([]byte, error) {
	kept := w.loaded(off)
	if int64(len(kept)) >= min(n, w.src.Size-off) {
		return kept, nil
	}
	n = max(n, min(w.step, max(w.goal-off, until-off, 0)+HeadBytes))
	n = min(n, w.src.Size-off)
	if int64(cap(w.own)) < n {
		w.own = make([]byte, n)
	}
	w.buf, w.at = w.own[:n], off
	copy(w.buf, kept)
	if err := w.src.ReadFull(w.buf[len(kept):], off+int64(len(kept))); err != nil {
		w.buf = nil
		return nil, err
	}
	return w.buf, nil
}

// peek returns n bytes from an offset without moving the window.
func (w *window) peek(off int64, n int) ([]byte, error) {
	if b := w.loaded(off); len(b) >= n {
		return b[:n], nil
	}
	b := make([]byte, n)
	return b, w.src.ReadFull(b, off)
}

// section reads the bytes from at to end through a window.
type section struct {
	w       *window
	at, end int64
	err     error // of the file; a decompressor may not return it unchanged
}

func (s *section) Read(p []byte) (int, error) {
	if s.at == s.end {
		return 0, io.EOF
	}
	var b []byte
	b, s.err = s.w.scan(s.at, 1, s.end)
	if s.err != nil {
		return 0, s.err
	}
	n := copy(p, b[:min(int64(len(b)), s.end-s.at)])
	s.at += int64(n)
	return n, nil
}
