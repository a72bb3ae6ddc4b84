// Package sink writes output files from the pieces of partitions: Parquet files, whose row groups consist of such
// pieces, or files of other formats.
//
// Files are staged: they are written under the attempt's names in the staging directory, synced, and listed in a
// manifest. They are not visible in the output until the job is published. No reader of a table finds a file before the
// commit, so there each attempt writes its files in place, under final names of its own.
//
// # Differences from other writers
//
// Readers are tested mostly with files of parquet-java, Arrow C++ and arrow-rs. Our files have some valid shapes that
// these make rarely or never. The reasons why readers accept them come from the code of Spark 4.3.0, parquet-java
// 1.17.0, Iceberg 1.12.0, Trino 434 with aircompressor 0.25, and arrow-rs 59.3.0.
//
//   - A column has compression or a dictionary in only some row groups: readers decide for each chunk.
//   - PLAIN and DELTA_BINARY_PACKED pages alternate, codes get narrower, or a page has up to 8 MiB: readers take the
//     decoder, the width and the size from each page.
//   - A zstd frame has raw blocks or no matches: a raw block changes no state of the decoder, and our sections and
//     tables have the minimum sizes that aircompressor requires.
//   - A Snappy stream has only literals, or matches beyond 64 KiB: a match may refer to any earlier byte.
//   - A bit-packed run has more than 504 values: its length is read as a varint.
//   - A dictionary has unused entries or more than 1 MiB, encoding_stats counts 0 PLAIN pages, or a chunk has an
//     OffsetIndex but no ColumnIndex: readers only skip less.
//   - The statistics of a page header have only nan_count: all fields are optional.
//   - The file_offset of a chunk is its first page instead of 0: no reader finds pages by it.
//   - Pages of another writer stand under our created_by: only version 1 pages with PLAIN values or codes are copied,
//     and bounds only from files with a column order, so no correction for old writers is needed.
//
// We write no data page without rows, and avoid two valid shapes that give wrong results: codes after a page without
// codes (Spark), and bounds in only some row groups that have values (DataFusion 55, and Iceberg after add_files).
package sink

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow-go/v18/parquet/metadata"
	"github.com/apache/arrow-go/v18/parquet/schema"
	"golang.org/x/sync/errgroup"

	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/memory"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Config describes the output of a Writer.
type Config struct {
	FS   vfs.FS
	Conf model.JobConf
	// Schema and KeyValue describe the output files.
	Schema   *schema.Schema
	KeyValue metadata.KeyValueMetadata
	Attempt  model.AttemptID
	// KeepSchema makes an attempt without rows write a file without rows, so that readers know the columns.
	KeepSchema bool
	// Input is the path of the file that all rows come from, if the names of the files have {input}.
	Input string
	// Threads is how many files Append assembles at the same time, each of another partition; 0 means 1. Every file
	// needs memory for up to one row group.
	Threads int
	// Resumable reports that the rows of a Partition have the same order in every attempt of the task. Then the
	// finished files of an interrupted attempt are used.
	Resumable bool
	// PartitionRows is the number of rows of the only Partition, if it is known. It replaces a missing Piece.Left.
	PartitionRows int64
	// TextBytes limits the memory for printing CSV and NDJSON, of all partitions together; 0 means 64 MiB. With less,
	// fewer threads print at the same time. One piece is always printed, with about 20 MiB.
	TextBytes int64
	// MemoryBytes is the memory of the attempt. A row group ends early if its codes take too much of it; 0 is no limit.
	MemoryBytes int64
	// BacklogBytes limits the row groups that wait for their files; see Partition.WriteBehind. With 0 none waits.
	BacklogBytes int64
	// Buffers provide the memory of encoded pages; nil means the heap.
	Buffers *memory.Buffers
	// Progress, if set, is called with the rows, bytes and files written so far, by one goroutine at a time. It must
	// not block.
	Progress func(rows, bytes, files int64)
}

// Writer writes the output files of one attempt. One goroutine calls its methods, except Partition.
//
// Pieces arrive in one of two ways. Append gets them in the order of partitions and distributes partitions to lanes. A
// lane processes one partition at a time, in order, so the content of a file does not depend on the number of lanes. A
// Partition gets its pieces at any time, and processes them in the caller's goroutine. A Replacement gets whole row
// groups instead.
type Writer struct {
	shape
	cfg     Config
	names   naming
	records *records // for other formats than Parquet; otherwise nil
	place   *inPlace // nil unless the files are written in place on a disk
	// categories are the leaves whose dictionaries the plan specifies.
	categories []category
	lanes      []*lane   // started by the first Append
	idle       sync.Pool // *coders
	bufs       sync.Pool // *bufio.Writer

	key     model.PartitionKey
	current *lane // lane of key; nil before the first one
	pending batch // pieces of key that no lane has received yet
	failed  atomic.Bool
	ending  atomic.Bool // all bytes are written, so no write can use the memory that the page cache releases

	files    atomic.Int64   // numbers staged files
	finished atomic.Int64   // bytes of finished files
	writers  chan struct{}  // has one element for every file that is being written: by a caller, a lane or syncs
	syncs    errgroup.Group // syncs finished files
	syncErr  error          // of syncs, after it has ended
	manifest manifest
	backlog  backlog

	barrierOnce sync.Once
	barrier     vfs.Barrier // syncs small files together; nil if the file system does not support it
	barrierErr  error
	together    atomic.Bool // small files wait for the barrier
	early       earlySyncs

	report  sync.Mutex // guards the totals of Progress, and orders its calls
	written struct{ rows, bytes, files int64 }
	closed  bool
	earlier earlier
	leaving bool // finished files are kept

	mu     sync.Mutex // guards the rest
	open   map[*Partition]struct{}
	taken  map[model.PartitionKey]taken // by partition, until the partition is opened
	values int64
	hot    []model.ValueSize
}

// ErrOrder is returned for a key that is below the previous one.
var ErrOrder = errors.New("partition keys do not ascend")

var errClosed = errors.New("sink: the writer was closed, aborted or has failed")

// batch is pieces of one partition for a lane.
type batch struct {
	key    model.PartitionKey
	pieces []Piece
	bytes  int64
	last   bool // no further batch of the partition follows
}

// Piece is a piece with its owner. Release, if not nil, is called once when the bytes of the piece are not needed any
// more. It may be called by another goroutine, and also after Append has failed or after Abort.
type Piece struct {
	*block.Piece
	From    model.AttemptID // the map attempt that has made it, for errors
	Release func()
	// Left is how many rows of the partition are left, including those of the piece; 0 if unknown. It need not be
	// exact. It is used to give the files of a partition similar sizes.
	Left int64

	ahead *advance // nil unless the piece is printed before its turn
}

func (p Piece) release() {
	if p.Release != nil {
		p.Release()
	}
}

// batchBytes is how many bytes of a partition are collected before its lane gets them.
const batchBytes = 1 << 20

// New returns a writer. Nothing is written before the first row.
func New(c Config) (_ *Writer, err error) {
	w := newWriter(c)
	if w.records, err = newRecords(&c); err != nil {
		return nil, err
	}
	if w.shape, err = newShape(&c, nil); err != nil {
		return nil, err
	}
	w.categories = w.findCategories()
	return w, w.findEarlier()
}

// newWriter returns a writer without a shape.
func newWriter(c Config) *Writer {
	w := &Writer{cfg: c, names: newNaming(c.Conf, c.Attempt), open: map[*Partition]struct{}{},
		taken: map[model.PartitionKey]taken{}}
	w.names.input = c.Input
	w.backlog.written.L = &w.backlog.mu
	if _, inBucket := c.FS.(Stager); w.names.own != nil && !inBucket {
		w.place = &inPlace{fs: c.FS, private: c.Conf.ToTable.Private}
	}
	w.manifest.fs, w.manifest.path = c.FS, w.names.manifest()
	w.writers = make(chan struct{}, cmp.Or(c.Conf.Spec.WritersPerTask, max(c.Threads, 1)+model.DefaultWritersPerTask))
	return w
}

// Append adds a piece to its partition. Keys must ascend, and the pieces of a key must be in the order of their rows.
// The writer uses the piece until it calls Release.
func (w *Writer) Append(key model.PartitionKey, p Piece) error {
	if w.closed {
		p.release()
		return errClosed
	}
	if w.lanes == nil {
		crew := parallel.NewIdleCrew(max(w.cfg.Threads, 1))
		for range min(max(w.cfg.Threads, 1), cap(w.writers)) {
			w.lanes = append(w.lanes, startLane(w, crew))
		}
	}
	if w.current == nil || key != w.key {
		if w.current != nil && key.Compare(w.key) < 0 {
			p.release()
			return fmt.Errorf("partition %s after %s: %w", key, w.key, ErrOrder)
		}
		w.flush(true)
		w.key, w.current = key, w.idlest()
	}
	w.pending.pieces = append(w.pending.pieces, p)
	w.pending.bytes += p.Size()
	if w.pending.bytes >= batchBytes {
		w.flush(false)
	}
	if w.failed.Load() {
		return w.failure()
	}
	return nil
}

// flush passes the pending pieces to the lane of their partition. last reports that no others follow. Then the lane
// finishes the file at once, and its place for writers becomes free.
func (w *Writer) flush(last bool) {
	nothingToSend := len(w.pending.pieces) == 0 && !last
	if w.current == nil || nothingToSend {
		return
	}
	w.pending.key, w.pending.last = w.key, last
	w.current.put(w.pending)
	w.pending = batch{}
}

// idlest returns the lane with the fewest waiting bytes.
func (w *Writer) idlest() *lane {
	return slices.MinFunc(w.lanes, func(a, b *lane) int { return int(a.queued.Load() - b.queued.Load()) })
}

// failure joins the errors of the lanes.
func (w *Writer) failure() error {
	w.stop()
	errs := []error{w.syncErr}
	for _, l := range w.lanes {
		errs = append(errs, l.err)
	}
	return errors.Join(errs...)
}

// stop waits until the lanes have finished. Nothing can be appended afterwards.
func (w *Writer) stop() {
	if w.closed {
		return
	}
	w.closed = true
	for _, l := range w.lanes {
		close(l.in)
	}
	for _, l := range w.lanes {
		<-l.done
	}
	w.ending.Store(true)
	w.syncErr = w.syncs.Wait()
}

// Close finishes the open files, writes the manifest and reports the staged files. After an error the caller must call
// Abort.
func (w *Writer) Close() (model.WriteOutput, error) {
	if w.closed {
		return model.WriteOutput{}, errors.Join(errClosed, w.failure())
	}
	w.flush(true)
	err := w.failure()
	if err != nil {
		return model.WriteOutput{}, err
	}
	if len(w.open) > 0 {
		return model.WriteOutput{}, model.Failf(model.ReasonInternal, "%d partitions were not finished", len(w.open))
	}
	for key, t := range w.taken { // partitions without further rows
		w.recordValue(model.ValueSize{Key: key, Rows: t.rows, Bytes: t.bytes})
	}
	if w.cfg.KeepSchema && w.manifest.files == 0 {
		if err := w.emptyFile(); err != nil {
			return model.WriteOutput{}, err
		}
	}
	if err := w.syncTogether(); err != nil {
		return model.WriteOutput{}, err
	}
	m := &w.manifest
	if w.names.own != nil && m.files == 0 { // no step reads such a manifest, and only a listing would find it
		return model.WriteOutput{Attempt: w.cfg.Attempt}, nil
	}
	ref, err := m.close()
	if err != nil {
		return model.WriteOutput{}, err
	}
	return model.WriteOutput{
		Attempt: w.cfg.Attempt, Manifest: ref, Files: m.files, Rows: m.rows, Bytes: m.bytes, Sizes: m.sizes,
		Values: w.values, Hot: hottest(w.hot),
	}, nil
}

// emptyFile stages a file without rows. If columns became directories, or a delete has removed all rows, it has a name
// by which the next job that adds files recognizes and removes it. Outside of a partition it has all columns.
func (w *Writer) emptyFile() error {
	name := w.names.final(model.PartitionKey{}, 0)
	columns := w.footers
	spec := &w.cfg.Conf.Spec
	emptied := (spec.Mode == model.ModeCompact || spec.DeleteWhere != "") && w.cfg.Conf.NewOutput
	if dir := w.cfg.Conf.EmptyDir; dir != "" {
		name = dir + "/" + commit.EmptyFile(w.cfg.Conf.UUID)
	} else if len(w.cfg.Conf.Partitioning.PartitionBy) > 0 || emptied {
		all, _, err := parquet.JobSchema(&w.cfg.Conf)
		if err != nil {
			return err
		}
		if all, err = unify.NameTimeParts(all); err != nil {
			return err
		}
		kv, err := filemeta.Output(&w.cfg.Conf, all)
		if err != nil {
			return err
		}
		if columns, err = newFooters(all, kv); err != nil {
			return err
		}
		name = commit.EmptyFile(w.cfg.Conf.UUID)
	}
	w.writers <- struct{}{}
	o, err := w.create(name, "")
	if err != nil {
		return err
	}
	o.footer.common = columns
	staged, err := o.finish(w)
	if err != nil {
		return errors.Join(err, o.abort())
	}
	w.wrote(0, staged.Bytes, 1)
	return w.syncs.Wait()
}

// Abort removes every staged file and the manifest. It may be called after Close, and several times.
func (w *Writer) Abort() error {
	for _, p := range w.pending.pieces {
		p.release()
	}
	w.pending = batch{}
	w.failed.Store(true) // the lanes drop the pieces that wait
	w.stop()
	kept, err := w.leave()
	errs := []error{err}
	if w.barrier != nil {
		errs = append(errs, w.barrier.Close())
		w.barrier = nil
	}
	for _, l := range w.lanes {
		errs = append(errs, l.asm.abort())
	}
	for p := range w.open {
		errs = append(errs, p.asm.abort())
	}
	clear(w.open)
	if w.place != nil {
		return errors.Join(append(errs, w.place.remove(kept))...)
	}
	for n := range w.files.Swap(0) {
		if name := w.names.staged(n); !kept[name] {
			errs = append(errs, removeStaged(w.cfg.FS, name))
		}
	}
	return errors.Join(errs...)
}

// recordValue records the size of a finished partition.
func (w *Writer) recordValue(v model.ValueSize) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.values++
	v.Key = w.names.rule.WithNumber(v.Key)
	w.hot = append(w.hot, v)
	if len(w.hot) >= 4*model.MaxHotKeys {
		w.hot = hottest(w.hot)
	}
}

// wrote counts a row group or a finished file.
func (w *Writer) wrote(rows, bytes, files int64) {
	if w.cfg.Progress == nil {
		return
	}
	w.report.Lock()
	defer w.report.Unlock()
	w.written.rows += rows
	w.written.bytes += bytes
	w.written.files += files
	w.cfg.Progress(w.written.rows, w.written.bytes, w.written.files)
}
