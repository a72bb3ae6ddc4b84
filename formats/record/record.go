// Package record defines the interface between the engine and the readers and writers of files that are not
// Parquet: the source of the bytes, batches of records, limits, and the policy for bad records.
package record

import (
	"fmt"
	"io"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/formats/text/charset"
)

// Source is one input file. ReadAt may be called concurrently and for any range; the reader of a range
// calls it with growing offsets, about Limits.ReadBytes at a time, so that one call can be one request
// to an object store. The source stays open as long as a reader uses it; the caller closes it.
type Source struct {
	// Name is the file's name in errors.
	Name string
	io.ReaderAt
	// Size is the length of the file in bytes, as it was when the job was planned.
	Size int64
	// Local states that a read is no request to a store, so that many small reads cost little.
	Local bool
	// Charset is only for the refusal of bytes that are not UTF-8.
	Charset charset.Hint
	// Lines may be set for a text of which several ranges are read.
	Lines *Lines
	// Heads may be set together with ModTime, in Unix nanoseconds. Sampled states that readers leave what they have
	// decompressed there, and that they need only the beginning.
	Heads   *Heads
	ModTime int64
	Sampled bool
}

// Whole is the range of all bytes of the file.
func (s Source) Whole() Range { return Range{Length: s.Size} }

// WithHead reads the first n bytes of the file, or all if it has fewer, with one call, and returns a
// source that has them in memory: a small file costs one request to an object store. The error is that
// of ReadFull.
func (s Source) WithHead(n int64) (Source, error) { return s.WithHeadIn(make([]byte, min(n, s.Size))) }

// WithHeadIn is WithHead for the bytes of a buffer, which is not longer than the file.
func (s Source) WithHeadIn(head []byte) (Source, error) {
	if err := s.ReadFull(head, 0); err != nil {
		return s, err
	}
	s.ReaderAt = &withHead{s.ReaderAt, head}
	return s, nil
}

type withHead struct {
	io.ReaderAt
	head []byte
}

func (w *withHead) ReadAt(p []byte, off int64) (int, error) {
	if off >= 0 && off <= int64(len(w.head)) && int64(len(p)) <= int64(len(w.head))-off {
		return copy(p, w.head[off:]), nil
	}
	return w.ReaderAt.ReadAt(p, off)
}

// Range is a part of a file, in bytes of the (compressed) file. The records of a file are divided among
// ranges by one rule: a range owns the records that begin in it. Ranges that cover the file once
// therefore read every record once.
type Range struct{ Offset, Length int64 }

// End is the offset after the range.
func (r Range) End() int64 { return r.Offset + r.Length }

func (r Range) String() string { return fmt.Sprintf("bytes %d to %d", r.Offset, r.End()) }

// Check refuses a range outside the file.
func (r Range) Check(s Source) error {
	if r.Offset < 0 || r.Length < 0 || r.Offset > s.Size || r.Length > s.Size-r.Offset {
		return fmt.Errorf("%s are outside its %d bytes", r, s.Size)
	}
	return nil
}

// Cut divides a file into ranges of at most size bytes; the last may be half as long again, so that it
// is not tiny. It is for formats whose readers find the first record of any range themselves.
func Cut(s Source, size int64) []Range {
	if s.Size == 0 || size <= 0 {
		return []Range{s.Whole()}
	}
	var out []Range
	for at := int64(0); at < s.Size; {
		n := size
		if s.Size-at < n+n/2 {
			n = s.Size - at
		}
		out = append(out, Range{Offset: at, Length: n})
		at += n
	}
	return out
}

// Reader reads the records that a range of a file owns, in their order. It is used by one goroutine.
type Reader interface {
	// Schema is the schema of every batch.
	Schema() *arrow.Schema
	// Next reads a batch of at least one row. After false, Err distinguishes the end from a failure.
	Next() bool
	// RecordBatch is what Next read. It belongs to the reader and is valid until Next or Close,
	// unless the caller retains it.
	RecordBatch() arrow.RecordBatch
	// Err is nil at the end of the range, else a *model.Failure that names the file and the place in
	// it. After an error Next stays false.
	Err() error
	// Counts are the counts of the records read so far.
	Counts() Counts
	// Close releases every buffer. It may be called at any time, and more than once.
	Close() error
}

// Writer writes batches as one file. It is used by one goroutine and never closes the underlying writer.
type Writer interface {
	// Write adds the rows of a batch, which has the writer's schema and which the caller releases. After an
	// error nothing more is written, and every later call returns that error.
	Write(arrow.RecordBatch) error
	// Totals are the rows and bytes written so far. Bytes that a codec still buffers are not counted.
	Totals() Totals
	// Close ends the file and returns its totals, which are valid only without an error. The
	// caller syncs and closes the underlying file. Close may be called again and returns the same.
	Close() (Totals, error)
}

// Totals are the size of a written file.
type Totals struct {
	Rows  int64
	Bytes int64
}
