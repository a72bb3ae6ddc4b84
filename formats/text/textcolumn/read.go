package textcolumn

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/sluice-engine/sluice/formats/record"
)

// Limits of the number of records that are read one by one after an irregular one. It grows until a block of at least
// largeBlock bytes is regular: it costs little to read some records again, but not to search a block for a few of them.
const (
	fewRecords  = 16
	manyRecords = 16 << 10
	largeBlock  = 32 << 10
)

// Batches is the part of a record.ColumnReader that is the same for all text formats. It reads regular records block by
// block, and all others one by one.
type Batches struct {
	Builder *array.RecordBuilder
	// Dropped are the rows of Builder that are not returned, because their records are bad.
	Dropped []int
	Seen    record.Counts

	// fill reads records into Builder, at most rows if possible, until they have at least size bytes. It returns how many
	// it read, 0 at the end, and their bytes.
	fill           func(rows int, size int64) (n int, bytes int64, err error)
	file           string
	mem            memory.Allocator
	rows           int   // largest number of rows of a batch
	size           int64 // largest size of the text of a batch, in bytes
	numSingleReads int   // how many records are read one by one next
	batch          arrow.RecordBatch
	err            error
	closed         bool
	ended          bool // fill has found the end
}

// NewBatches returns a reader of batches with a schema. fill is the field of that name; file is the file's name in
// errors.
func NewBatches(file string, sc *arrow.Schema, l record.Limits, mem memory.Allocator,
	fill func(rows int, size int64) (n int, bytes int64, err error)) Batches {
	return Batches{
		Builder: array.NewRecordBuilder(mem, sc), fill: fill, file: file, mem: mem, rows: l.RowsOf(sc), size: l.BatchBytes,
	}
}

// SetRows replaces the largest number of rows of a batch, which follows from the schema.
func (b *Batches) SetRows(rows int) { b.rows = rows }

// Schema implements record.Reader.
func (b *Batches) Schema() *arrow.Schema { return b.Builder.Schema() }

// RecordBatch implements record.Reader.
func (b *Batches) RecordBatch() arrow.RecordBatch { return b.batch }

// Err implements record.Reader.
func (b *Batches) Err() error { return b.err }

// Ended reports whether the end of the range was found.
func (b *Batches) Ended() bool { return b.ended }

// Counts implements record.Reader.
func (b *Batches) Counts() record.Counts { return b.Seen }

// Release releases every buffer. It returns false if it was called before.
func (b *Batches) Release() bool {
	if b.closed {
		return false
	}
	b.closed = true
	b.drop()
	b.Builder.Release()
	return true
}

func (b *Batches) drop() {
	if b.batch != nil {
		b.batch.Release()
		b.batch = nil
	}
}

// Next implements record.Reader.
func (b *Batches) Next() bool {
	b.drop()
	for b.err == nil && !b.closed && b.batch == nil {
		if n, _, err := b.read(b.rows, b.size); err != nil {
			b.err = record.InputFailure(b.file, err)
		} else if n == 0 {
			break
		}
	}
	return b.batch != nil
}

// read reads a batch record by record. There is none if all records are left out, or at the end.
func (b *Batches) read(rows int, size int64) (n int, bytes int64, err error) {
	b.Dropped = b.Dropped[:0]
	if n, bytes, err = b.fill(rows, size); err != nil || n == 0 {
		b.ended = err == nil
		return 0, 0, err
	}
	all := b.Builder.NewRecordBatch()
	defer all.Release()
	switch len(b.Dropped) {
	case n:
		return n, bytes, nil
	case 0:
		all.Retain()
		b.batch = all
	default:
		if b.batch, err = record.Without(all, b.Dropped, b.mem); err != nil {
			return 0, 0, err
		}
	}
	b.Seen.Rows += b.batch.NumRows()
	return n, bytes, nil
}

// Append appends the next records to columns, and reports whether there were any. regular appends a block of them, at
// most rows, after the given number of rows. It returns how many it appended, and the size of their text; 0 if the next
// record is irregular or the last one.
func (b *Batches) Append(to record.Columns, regular func(before, rows int) (n int, size int64, err error)) bool {
	b.drop()
	if b.err != nil || b.closed {
		return false
	}
	rows, err := b.append(to, regular)
	if err != nil {
		b.err = record.InputFailure(b.file, err)
	}
	return err == nil && rows > 0
}

// append appends the records of about one batch. If all of them are left out, it continues with the next ones.
func (b *Batches) append(to record.Columns, regular func(before, rows int) (int, int64, error)) (rows int, err error) {
	for rows == 0 {
		read := int64(0)
		for n := 0; n < b.rows && read < b.size; {
			found, bytes, err := regular(rows, b.rows-n)
			kept := found
			b.Seen.Rows += int64(found)
			switch {
			case err != nil:
				return 0, err
			case bytes == 0:
				b.numSingleReads = min(max(2*b.numSingleReads, fewRecords), manyRecords)
				if found, kept, bytes, err = b.irregular(to, min(b.numSingleReads, b.rows-n)); err != nil || found == 0 {
					return rows, err
				}
			case bytes >= largeBlock:
				b.numSingleReads = 0
			}
			n = n + found
			read = read + bytes
			rows = rows + kept
		}
	}
	return rows, nil
}

// irregular appends records that are read one by one, about as many as rows. It returns how many it read and how many
// were kept.
func (b *Batches) irregular(to record.Columns, rows int) (n, kept int, size int64, err error) {
	n, size, err = b.read(rows, BlockBytes)
	if err != nil || b.batch == nil {
		return n, 0, size, err
	}
	defer b.drop()
	for _, v := range to.Leaves {
		Decode(v)
	}
	return n, int(b.batch.NumRows()), size, to.Rows(b.batch)
}
