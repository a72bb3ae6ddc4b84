package sink

import (
	"sync"

	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/recordfile"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
)

// Files of other formats than Parquet are written in batches of rows. A file can only end between two batches, so a
// batch is a small part of a file.
const (
	maxBatchRows   = 64 << 10
	firstBatchRows = 1 << 10 // for a new file: the size of its rows is not known yet
	batchesPerFile = 32
)

// sentRecordBytes is how much of such a file is sent to the disk at a time, so that its sync has little to wait for.
const sentRecordBytes = 8 << 20

// records writes the rows of pieces to files of other formats than Parquet. It decodes the pieces. There are no row
// groups.
type records struct {
	format  model.Format
	options formats.Options
	lane    *arrowlane.Schema
	leaves  []*schema.Column // of the files
	sources []int            // for each of these the leaf of a piece; nil if it is the same
	mem     memory.Allocator
	text    *text     // nil unless the format is CSV or NDJSON
	idle    sync.Pool // *window
}

// newRecords returns nil for a job that writes Parquet.
func newRecords(c *Config) (*records, error) {
	if !c.Conf.RecordOutput() {
		return nil, nil
	}
	columns, sources, err := writtenColumns(c.Schema, c.Conf.Copied)
	if err != nil {
		return nil, err
	}
	lane, err := recordfile.OutputLane(&c.Conf, columns)
	if err != nil {
		return nil, err
	}
	r := &records{
		format: c.Conf.Format, options: formats.OptionsOf(&c.Conf), lane: lane, mem: arrowlane.Allocator(c.Buffers),
		leaves: parquet.Leaves(columns), sources: sources,
	}
	r.text, err = newText(c, r)
	return r, err
}

// appendRecords writes the rows of a piece.
func (a *assembler) appendRecords(p Piece) error {
	r := a.w.records
	p = r.written(p)
	if r.text != nil {
		return a.appendText(p)
	}
	w := r.openWindow(a, p)
	defer r.closeWindow(w)
	w.ends = append(w.ends[:0], p.Rows) // the end of a range would also end a batch of the file
	err := a.crew.Each(len(p.Chunks), func(i int) error {
		_, err := w.next(i)
		return err
	})
	if err != nil {
		return err
	}
	rows, err := w.numRows(0)
	for from, to := 0, 0; from < rows && err == nil; from = to {
		to = min(from+a.batchRows(), rows)
		err = a.writeBatch(int64(to-from), func(o *outFile) error { return o.writeRecords(r, w.slice(from, to)) })
	}
	return err
}

// writeBatch lets write add a number of rows to a file. A file ends at the batch where its size is nearest to the
// target.
func (a *assembler) writeBatch(rows int64, write func(*outFile) error) error {
	if a.file != nil && a.tooManyRows(rows) {
		if err := a.endFile(); err != nil {
			return err
		}
	}
	a.enter()
	if a.file == nil {
		if err := a.create(); err != nil {
			return err
		}
	}
	o := a.file
	if err := write(o); err != nil {
		return err
	}
	size := o.records.Totals().Bytes - o.pos
	o.pos += size
	o.rows += rows
	a.keyRows += rows
	a.w.wrote(rows, size, 0)
	if o.pos+size/2 >= a.w.cfg.Conf.TargetFileBytes || a.tooManyRows(1) {
		return a.endFile()
	}
	return o.sendRecords()
}

// batchRows is the number of rows that are written at once.
func (a *assembler) batchRows() int {
	conf, o := &a.w.cfg.Conf, a.file
	rows, room := int64(firstBatchRows), conf.Spec.MaxRowsPerFile
	if o != nil {
		room -= o.rows
	}
	if o != nil && o.rows > 0 && o.pos > 0 {
		rows = min(max(conf.TargetFileBytes/batchesPerFile*o.rows/o.pos, 1), maxBatchRows)
	}
	if room > 0 {
		rows = min(rows, room)
	}
	return int(rows)
}

// writeRecords writes rows as a batch of Arrow.
func (o *outFile) writeRecords(r *records, rows []*vector.Vector) error {
	rec, err := r.lane.Assemble(rows, r.mem)
	if err != nil {
		return err
	}
	defer rec.Release()
	return o.records.Write(rec)
}

// sendRecords passes the new bytes of the file to the disk, if there are enough.
func (o *outFile) sendRecords() error {
	if o.pos-o.sent < sentRecordBytes || o.forget || o.f == nil {
		return nil
	}
	if err := o.buf.Flush(); err != nil {
		return err
	}
	o.sender.send(o.f, o.sent, o.pos)
	o.sent = o.pos
	return nil
}

// endRecords writes the end of the file.
func (o *outFile) endRecords() error {
	t, err := o.records.Close()
	if err == nil && t.Rows != o.rows {
		err = model.Failf(model.ReasonInternal, "%d of %d rows were written", t.Rows, o.rows)
	}
	o.pos = t.Bytes
	return err
}

// beginRecords begins a file of records. The record writer counts the bytes itself.
func (o *outFile) beginRecords(r *records) (err error) {
	o.records, err = formats.NewWriter(r.format, o.buf, r.lane.Arrow, r.options, r.mem)
	return err
}

// dropRecords releases the writer of an unfinished file.
func (o *outFile) dropRecords() {
	if o.records == nil {
		return
	}
	_, _ = o.records.Close() // the file is removed, so an error at its end does not matter
	o.records = nil
}
