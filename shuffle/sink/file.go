package sink

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"sync/atomic"

	"github.com/apache/arrow-go/v18/parquet/metadata"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// magic begins and ends a Parquet file.
const magic = "PAR1"

// writeBackBytes is the size from which a row group is sent to the disk at once. Otherwise the system would keep it in
// memory for seconds while the disk is idle, and the sync at the end would wait for all of it.
const writeBackBytes = 1 << 20

// cachedBytes is how much of its output an attempt leaves in the page cache. Later bytes are removed from it when they
// are on the disk. The next writes then use the same memory again, and do not displace the input. In virtual machines,
// the first write to unused memory takes several times as long as copying into it.
const cachedBytes = 16 << 20

// footerBytes is the end of a file that stays in the page cache, because the publish reads the footer.
const footerBytes = 64 << 10

// outFile is an open file under its staged name, or in place. It is a Parquet file unless records is set.
type outFile struct {
	fs     vfs.FS
	path   string
	final  string        // its name in the output
	f      vfs.File      // nil until the buffer writes its first bytes
	buf    *bufio.Writer // from the writer's pool
	footer footer
	pos    int64 // bytes written so far
	rows   int64
	// expected is the estimate of its final size that a Stager gets.
	expected atomic.Int64
	// slot is that of model.StagedFile. place creates the file if it is written in place on a disk.
	slot  string
	place *inPlace
	// from is the file's first row in its partition, for model.StagedFile; 0 if no attempt can continue after the file.
	from int64
	// forget reports that the file is not synced.
	forget bool
	sender sender
	queue  queue

	partition string // its path
	original  string // the path of the only file whose rows it has; "" for none

	records record.Writer // for other formats
	sent    int64         // bytes of records that the sender has got
	metrics *fileMetrics  // for a table
}

// create begins the attempt's next file. final is a result of naming.final.
func (w *Writer) create(final, partition string) (*outFile, error) {
	number := w.files.Add(1) - 1
	if err := w.openBarrier(); err != nil {
		return nil, err
	}
	o := &outFile{
		fs: w.cfg.FS, path: w.names.staged(number), final: final, forget: w.cfg.Conf.Spec.NoFsync,
		footer: footer{common: w.footers}, sender: sender{early: &w.early, uncached: w.finished.Load() > cachedBytes},
	}
	o.partition, _ = model.CutSection(partition)
	if w.names.pattern == model.KeptName {
		o.original = w.names.input
	}
	o.queue.backlog = &w.backlog
	o.sender.reread = w.records != nil
	o.footer.sorted.columns = w.sorting
	if own := w.names.own; own != nil {
		o.slot, o.final = final, own.final(final, number)
	}
	if w.place != nil {
		o.place, o.path = w.place, filepath.Join(w.cfg.Conf.Out, o.final)
	}
	o.buf = w.buffer(opener{o})
	var err error
	if w.records != nil {
		err = o.beginRecords(w.records)
	} else {
		err = o.write([]byte(magic))
	}
	if err != nil {
		return nil, errors.Join(err, o.abort())
	}
	return o, nil
}

// open creates the staged file, if it does not exist yet.
func (o *outFile) open() (err error) {
	switch {
	case o.f != nil:
	case o.place != nil:
		o.f, err = o.place.create(o.path)
	default:
		o.f, err = stage(o.fs, o.path, o.final, o.partition, o.original, o.expected.Load())
	}
	return err
}

// opener is the file below the buffer. The file is created when it gets bytes: a file that waits for more pieces
// occupies no place for writers, and needs no resources of the disk or the store either.
type opener struct{ o *outFile }

func (w opener) Write(b []byte) (int, error) {
	if err := w.o.open(); err != nil {
		return 0, err
	}
	return w.o.f.Write(b)
}

// buffer takes a write buffer from the pool.
func (w *Writer) buffer(f io.Writer) *bufio.Writer {
	if b, ok := w.bufs.Get().(*bufio.Writer); ok {
		b.Reset(f)
		return b
	}
	return bufio.NewWriterSize(f, vfs.WriteBytes)
}

// write appends bytes. If the queue collects them, they must not change until it has written them.
func (o *outFile) write(b []byte) error {
	if o.queue.collects {
		o.queue.parts = append(o.queue.parts, b)
		o.pos += int64(len(b))
		return nil
	}
	if err := o.queue.wait(); err != nil {
		return err
	}
	n, err := o.buf.Write(b)
	o.pos += int64(n)
	return err
}

// writeGroup writes the chunks of a row group in the order of the schema, with their pages and headers unchanged, and
// its Bloom filters.
func (o *outFile) writeGroup(chunks []block.Chunk, rows int64, filters map[string]metadata.BloomFilterBuilder) error {
	start := o.pos
	for i := range chunks {
		if err := o.writeChunk(&chunks[i]); err != nil {
			return err
		}
	}
	if err := o.footer.sorted.check(o.footer.common.schema, chunks); err != nil {
		return err
	}
	return o.endGroup(start, rows, filters)
}

// writeChunk writes the chunk of the next leaf.
func (o *outFile) writeChunk(c *block.Chunk) error {
	if !c.CodesFirst() {
		return model.Failf(model.ReasonInternal, "%s: column %s has a page of codes after a page without codes",
			o.final, o.footer.nextColumn().leaf.Path())
	}
	o.footer.addChunk(c, o.pos)
	for k := range c.Pages {
		if err := o.write(c.Pages[k].Bytes); err != nil {
			return err
		}
	}
	return nil
}

// endGroup ends the row group whose chunks were written from a position on.
func (o *outFile) endGroup(start, rows int64, filters map[string]metadata.BloomFilterBuilder) error {
	if err := o.writeFilters(filters); err != nil {
		return err
	}
	o.footer.addGroup(rows)
	o.rows += rows
	if o.queue.collects {
		return nil
	}
	return o.send(start, o.pos)
}

// send passes a written part of the file to the disk.
func (o *outFile) send(start, end int64) error {
	if o.forget || end-start < writeBackBytes {
		return nil
	}
	if err := o.buf.Flush(); err != nil {
		return err
	}
	o.sender.send(o.f, start, end)
	return nil
}

// finish writes the end of the file and passes it on to be synced and added to the manifest; Close waits for that. The
// name becomes durable with the manifest.
func (o *outFile) finish(w *Writer) (model.StagedFile, error) {
	end := o.writeFooter
	if o.records != nil {
		end = o.endRecords
	}
	o.queue.collects = o.queue.last != nil
	if err := end(); err != nil {
		return model.StagedFile{}, err
	}
	staged := model.StagedFile{Staged: o.path, Final: o.final, Rows: o.rows, Bytes: o.pos, From: o.from,
		Table: o.metrics.finish(), Slot: o.slot}
	if !o.queue.collects {
		return staged, o.handOver(w, staged)
	}
	w.syncs.Go(func() error { return o.finishBehind(w, staged) })
	return staged, nil
}

// handOver writes the last bytes, and passes the file to the writer.
func (o *outFile) handOver(w *Writer, staged model.StagedFile) error {
	if err := o.writeParts(o.queue.parts, o.buf.Flush); err != nil {
		return err
	}
	if err := o.open(); err != nil { // an empty file has not been created yet
		return err
	}
	w.bufs.Put(o.buf)
	w.keep(o.f, &o.sender, staged)
	o.f, o.buf = nil, nil
	return nil
}

// writeFooter writes the page index and the footer.
func (o *outFile) writeFooter() error {
	f := &o.footer
	f.dropPartialBounds()
	end := f.bytes(o.pos)
	size := uint32(len(end))
	end = append(binary.LittleEndian.AppendUint32(end, size), magic...)
	for _, b := range [][]byte{f.index.columns.B, f.index.offsets.B, end} {
		if err := o.write(b); err != nil {
			return err
		}
	}
	return nil
}

// counted writes Bloom filters through write.
type counted struct{ o *outFile }

// Tell returns the current position.
func (c counted) Tell() int64 { return c.o.pos }

func (c counted) Write(b []byte) (int, error) {
	before := c.o.pos
	if c.o.queue.collects {
		b = slices.Clone(b)
	}
	err := c.o.write(b)
	return int(c.o.pos - before), err
}

// abort closes and removes the file.
func (o *outFile) abort() error {
	var err error
	o.dropRecords()
	_, _ = o.queue.wait(), o.sender.wait() // the file is removed
	if o.f != nil {
		err = o.f.Close()
		o.f = nil
	}
	return errors.Join(err, removeStaged(o.fs, o.path))
}
