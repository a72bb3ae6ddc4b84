package avro

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/inputerr"
	"github.com/sluice-engine/sluice/formats/record"
)

const (
	// snappyRecords is the size of the largest block of Snappy, in records of the largest size. Such a block is in memory
	// as a whole; those of other codecs are read in parts.
	snappyRecords = 64
	// maxEmptyRecords limits the records of a block if they have no bytes, so that a damaged count ends.
	maxEmptyRecords = 1 << 26
)

// Reader reads the records of a range of a file, in their order. It is used by one goroutine.
type Reader struct {
	ctx    context.Context
	file   *File
	blocks *blocks
	memory *workspace // nil after Close
	rows   int64
	err    error

	block   block
	left    int64     // records of the block that are not read yet
	decoder decoder   // its buffer has the next decompressed bytes of the block
	rest    io.Reader // the bytes after these; nil if there are none
	large   section   // the compressed bytes of a block that is larger than a read
}

// workspace is the memory that one reader after the other uses.
type workspace struct {
	inflater
	small        bytes.Reader // the compressed bytes of a block that is in the window
	window, data []byte
}

var workspaces = sync.Pool{New: func() any { return new(workspace) }}

// Read begins to read the records of a range. Ranges that cover the file once read every record once. The error is a
// *model.Failure that names the file.
func (f *File) Read(ctx context.Context, r record.Range) (*Reader, error) {
	if err := r.Check(f.src); err != nil {
		return nil, record.InputFailure(f.src.Name, err)
	}
	out := &Reader{ctx: ctx, file: f, blocks: f.blocks(r)}
	out.memory, _ = workspaces.Get().(*workspace)
	out.blocks.w.own = out.memory.window
	out.decoder.maxItemBytes = min(itemsFactor*uint64(f.limits.RecordBytes), maxItemBytes)
	return out, nil
}

// Next appends a batch of at least one row to empty vectors, one for each leaf of the file's schema. It returns false
// at the end of the range. The error is a *model.Failure that names the file and the block; the content of the vectors
// is then undefined, and later calls return the same error.
func (r *Reader) Next(to []*vector.Vector) (more bool, err error) {
	rows := 0
	if r.err == nil {
		rows, r.err = r.batch(to)
	}
	if r.err != nil && !errors.Is(r.err, io.EOF) {
		return false, r.err
	}
	for _, v := range to {
		v.Rows += rows
	}
	r.rows += int64(rows)
	return rows > 0, nil
}

// Counts are the counts of the records read so far.
func (r *Reader) Counts() record.Counts { return record.Counts{Rows: r.rows} }

// Close releases the memory. It may be called more than once.
func (r *Reader) Close() error {
	if r.memory != nil {
		r.memory.window = r.blocks.w.own
		workspaces.Put(r.memory)
		r.memory = nil
	}
	if r.err == nil {
		r.err = errors.New("invalid call: the reader is closed")
	}
	return nil
}

// batch decodes records until a limit of a batch is reached. At the end of the range it returns them with io.EOF.
func (r *Reader) batch(to []*vector.Vector) (rows int, err error) {
	if err := r.ctx.Err(); err != nil {
		return 0, record.InputFailure(r.file.src.Name, err)
	}
	d, limits := &r.decoder, &r.file.limits
	d.setLeaves(to)
	for size := int64(0); rows < limits.BatchRows && size < limits.BatchBytes; rows++ {
		if r.left == 0 {
			if err := r.nextBlock(); err != nil {
				return rows, err
			}
		}
		n, err := r.record()
		if err != nil {
			return rows, r.file.failure(r.block.offset, err)
		}
		size += n
	}
	return rows, nil
}

// record decodes the next record of the block, and returns about how much memory it takes in the vectors.
func (r *Reader) record() (size int64, err error) {
	d, longest := &r.decoder, r.file.limits.RecordBytes
	if r.rest != nil && len(d.buf)-d.pos <= longest {
		if err := r.fill(); err != nil {
			return 0, err
		}
	}
	from := d.pos
	d.itemBytes = 0
	d.value(r.file.columns.root, 0)
	n := d.pos - from
	exceeds := errors.Is(d.err, errShort) && r.rest != nil
	switch {
	case exceeds, d.err == nil && n > longest:
		return 0, fmt.Errorf("record %d is damaged, or longer than %d bytes: raise --max-record-size",
			r.block.rows-r.left+1, longest)
	case d.err != nil:
		return 0, fmt.Errorf("record %d of %d, column %q: %w", r.block.rows-r.left+1, r.block.rows, d.column, d.explain())
	case n == 0 && r.block.rows > maxEmptyRecords:
		return 0, damaged("it states %d records without any bytes", r.block.rows)
	}
	r.left--
	if r.left == 0 {
		err = r.endBlock()
	}
	return int64(n) + r.file.columns.rowBytes + int64(d.itemBytes), err
}

// nextBlock opens the next block that has records. It returns io.EOF at the end of the range.
func (r *Reader) nextBlock() (err error) {
	for r.left == 0 {
		if r.block, err = r.blocks.next(); errors.Is(err, io.EOF) {
			return io.EOF
		} else if err != nil {
			return r.file.failure(r.blocks.at, err)
		}
		if r.block.empty() {
			continue
		}
		r.left = r.block.rows
		if err = r.openBlock(); err == nil && r.left == 0 {
			err = r.endBlock()
		}
		if err != nil {
			return r.file.failure(r.block.offset, err)
		}
	}
	return nil
}

// openBlock gives the decoder the bytes of the block, or their source.
func (r *Reader) openBlock() (err error) {
	defer inputerr.RecoverInto(&err, "decompressing")
	b, w := r.block, r.blocks.w
	codec := r.file.codec
	r.decoder.cursor, r.rest = cursor{}, nil
	r.large = section{w: w, at: b.data, end: b.data + b.size}
	if b.size > w.step && codec != codecSnappy {
		r.rest, err = r.memory.open(codec, bufio.NewReaderSize(&r.large, HeadBytes))
		return r.inflating(err)
	}
	maxSnappy := snappyRecords * int64(r.file.limits.RecordBytes)
	if codec == codecSnappy && b.size > maxSnappy {
		return tooLarge(b.size, maxSnappy)
	}
	in, err := w.view(b.data, b.size)
	if err != nil {
		return err
	}
	in = in[:b.size]
	switch codec {
	case codecNull:
		r.decoder.buf = in
	case codecSnappy:
		r.memory.data, err = unsnappy(r.memory.data, in, maxSnappy)
		r.decoder.buf = r.memory.data
	default:
		r.memory.small.Reset(in)
		r.rest, err = r.memory.open(codec, &r.memory.small)
		err = r.inflating(err)
	}
	return err
}

// fill decompresses the rest of the block, or enough of it for two records of the largest size.
func (r *Reader) fill() (err error) {
	defer inputerr.RecoverInto(&err, "decompressing")
	d := &r.decoder
	buf := append(r.memory.data[:0], d.buf[d.pos:]...)
	for want := 2 * r.file.limits.RecordBytes; len(buf) < want && r.rest != nil; {
		if len(buf) == cap(buf) {
			buf = slices.Grow(buf, min(max(len(buf), HeadBytes), want-len(buf)))
		}
		n, err := r.rest.Read(buf[len(buf):min(cap(buf), want)])
		buf = buf[:len(buf)+n]
		if err == io.EOF { // not errors.Is: a decompressor may wrap the end of its input, which is damage
			r.rest = nil
		} else if err != nil {
			return r.inflating(err)
		}
	}
	r.memory.data = buf
	d.cursor = cursor{buf: buf}
	return nil
}

// inflating returns the cause of an error of a decompressor.
func (r *Reader) inflating(err error) error {
	switch {
	case err == nil:
		return nil
	case r.large.err != nil:
		return r.large.err
	}
	return damaged("%s: %w", r.file.codec, err)
}

// endBlock checks that no bytes follow the last record. A decompressor verifies its checksum only at its end.
func (r *Reader) endBlock() error {
	d := &r.decoder
	if r.rest != nil && d.pos == len(d.buf) {
		if err := r.fill(); err != nil {
			return err
		}
	}
	if d.pos < len(d.buf) {
		return damaged("bytes follow its %d records", r.block.rows)
	}
	return nil
}
