// Package files reads the files of a split as an input.Source: Parquet files, and files of records (CSV, NDJSON,
// Arrow, Avro).
//
// A file is read as if it had the job's input schema: columns that it lacks, or has in another type, are added or
// converted. Files are opened, and their row groups loaded, in the background and several at a time (ahead.go).
// Large text files are divided for that (parts.go).
// The files of a table are read through package datafile, without their deleted rows.
// Rows that lose against others, or that a delete removes, are left out by masks (masks.go).
//
// To add a file format, implement file and add a case to opener.openFormat. If the rows of a format are decoded
// together, file.Next does it, as in records.go: Next is called for several files at the same time, each on a thread of
// its own. The number of rows in model.SplitChunk may then be an estimate, of at least 1.
package files

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"

	"github.com/apache/arrow-go/v18/parquet/metadata"

	"github.com/sluice-engine/sluice/dataset/recordfile"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/input"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// DefaultOpen is the number of files that are open at the same time, at most, unless the job sorts.
const DefaultOpen = 128

// Config describes the files of one attempt.
type Config struct {
	FS    vfs.FS
	Conf  *model.JobConf
	Split model.Split
	// Threads is how many files are opened or decoded at the same time; at least 1.
	Threads int
	// MaxOpen limits the files that are open at the same time, and so the files of one run of the operator. 0 means
	// DefaultOpen, or more in a job that sorts.
	MaxOpen int
	// MemoryBytes is the budget of the attempt. The content of tiny Parquet files may take a small part of that in
	// addition, and so may the deletes of a table. With 0 each column of such files is read with a call of its own.
	// Row groups that Load has not returned yet take an eighth, and one more row group.
	MemoryBytes int64
	// Uncached removes the row groups of local Parquet files from the page cache after they were read.
	Uncached bool
	// InTask states that a failure ends a job, which can begin again with the type that a value of text needs.
	InTask bool
	// Computed states that the files have the result of a program.
	Computed bool
	// Units are the metadata that give the numbers in such files their units; nil if they have none.
	Units metadata.KeyValueMetadata
	// WholeRanges reads each chunk of records, which must have one range, in the batches of a plan's samples.
	WholeRanges bool
	// Look may be nil.
	Look Look
}

// Source returns the row groups of a split in order. What Load returns does not depend on the number of threads or on
// their speed.
type Source struct {
	threads    int
	maxSteps   int
	leastAhead int // files that are opened after the one that is read, however few rows are wanted
	maxOpen    int
	maxWhole   int   // number of open files that may be in memory
	aheadBytes int64 // limit of held
	remote     bool  // the files are Parquet objects
	opener     *opener
	parts      []part
	needed     int     // number of the parts up to the last one with rows
	bounds     *bounds // nil unless the job sorts
	selectors  parallel.Spares[input.Selector]

	ctx     context.Context // of the steps; nil before the first Load
	stop    context.CancelFunc
	workers sync.WaitGroup
	changed chan struct{} // a step of open[at] has ended

	mu       sync.Mutex  // guards the following fields; not held during I/O
	open     []*openFile // in order
	admitted int         // parts that are or were in open
	closing  int         // files that have left open and are not closed yet
	at       int         // file in open that the next row group comes from
	running  int         // steps
	loading  int         // steps that load a row group
	held     int64       // memory of these steps, and of the results that Load has not received
	want     input.Want
	waiting  bool // Load waits for a result

	// The steps do not use the remaining fields.
	finished   int   // parts whose last result was received
	rangeRows  int64 // received of the current range of records
	numbered   int64 // of these, the rows that meet the condition
	miscounted int64 // rows that the condition has dropped after a wrong guess
	bad        []model.BadFile
	corrected  int64
	badRecords model.BadRecords
	masks      masking
}

// file is an open file, or the part of it that a split owns. Its leaves are those of the input schema. Errors are
// *model.Failure of ReasonInput that name the file.
type file interface {
	// Next returns the next row group, and io.EOF with the last one or after it. It is called by one goroutine at a time,
	// and for several files at the same time.
	Next(ctx context.Context) (*input.RowGroup, error)
	// FirstValue returns unify.File.FirstValue for each row group, in order; nil if the file has no statistics.
	FirstValue(leaf int, descending bool) [][]byte
	// Close is called once, when no row group of the file is read any more.
	Close() error
}

// Announcement returns the files of some chunks, which a file system can fetch before a Source opens them.
func Announcement(chunks []model.SplitChunk) vfs.Announcement {
	a := vfs.Announcement{Names: lists.Of(chunks, func(c model.SplitChunk) string { return c.Path }), Confirm: true}
	if len(chunks) > 0 && len(chunks[0].Ranges) > 0 {
		a.HeadBytes = recordfile.HeadBytes
	}
	return a
}

// New returns the source of a split. No file is open before the first Load.
func New(c Config) (*Source, error) {
	o, err := newOpener(&c)
	if err != nil {
		return nil, err
	}
	masks, err := newMaskFile(c.FS, c.Conf, c.Split.Chunks)
	if err != nil {
		return nil, err
	}
	s := &Source{threads: max(c.Threads, 1), maxOpen: c.MaxOpen, opener: o, parts: partsOf(c.Conf, c.Split.Chunks),
		aheadBytes: resources.Loaded.Of(c.MemoryBytes), changed: make(chan struct{}, 1), masks: masking{file: masks}}
	if c.WholeRanges {
		s.parts = lists.Of(c.Split.Chunks, func(c model.SplitChunk) part { return part{SplitChunk: c} })
	}
	s.maxWhole = int(resources.TinyFiles.Of(c.MemoryBytes) / parquet.WholeBytes)
	s.maxSteps, s.leastAhead = s.threads, s.threads
	if len(s.parts) > 0 && s.parts[0].ETag != "" {
		s.remote = o.records == nil
		if !s.remote { // while each thread decodes a file of records, its next one is on the way
			s.leastAhead = 2 * s.threads
		}
		if !o.skipBad { // skipBad decodes all rows of a file when it is opened
			s.maxSteps = max(s.threads, remoteOpens)
		}
	}
	for i := range s.parts {
		if s.parts[i].Rows > 0 || len(s.parts[i].Ranges) > 0 {
			s.needed = i + 1
		}
	}
	if s.bounds, err = newBounds(c.Conf, s.parts); err != nil {
		return nil, err
	}
	switch {
	case s.maxOpen > 0:
	case s.bounds != nil:
		s.maxOpen = SortedOpen()
	default:
		s.maxOpen = DefaultOpen
	}
	return s, nil
}

// Load is described at input.Source. It returns one row group, as soon as that is loaded. Without a Release it opens at
// most MaxOpen files.
func (s *Source) Load(ctx context.Context, want input.Want) ([]*input.RowGroup, error) {
	groups, err := s.load(ctx, want)
	if errors.Is(err, io.EOF) && !input.IsEnd(err) { // the caller would take it for the end of the input
		err = model.Failf(model.AsFailure(err, model.ReasonIO).Reason, "%v", err)
	}
	return groups, err
}

func (s *Source) load(ctx context.Context, want input.Want) ([]*input.RowGroup, error) {
	if s.ctx == nil {
		s.ctx, s.stop = context.WithCancel(context.WithoutCancel(ctx)) // the steps continue after this call
		if s.opener.deletes != nil {
			if err := s.opener.deletes.Begin(ctx); err != nil {
				return nil, err
			}
		}
	}
	for s.finished < s.needed {
		if err := errors.Join(s.closeRead(), context.Cause(ctx)); err != nil {
			return nil, err
		}
		f, r, err := s.receive(ctx, want)
		if errors.Is(err, errWrongStart) {
			if err = s.restart(ctx, f); err == nil {
				continue
			}
		}
		if r == nil || err != nil {
			return nil, err
		}
		if err := s.accept(ctx, f, r); err != nil {
			return nil, err
		}
		switch {
		case r.group == nil:
		case s.finished < s.needed:
			return []*input.RowGroup{r.group}, nil
		default:
			return []*input.RowGroup{r.group}, io.EOF
		}
	}
	return nil, io.EOF
}

// accept records the next result in the order of the input.
func (s *Source) accept(ctx context.Context, f *openFile, r *result) (err error) {
	if r.group != nil {
		s.setFirstRow(f, r.group)
	}
	if r.group != nil && len(f.Masks) > 0 {
		if r.group, err = s.masks.apply(ctx, f.part, r.group); err != nil {
			return err
		}
	}
	if r.group != nil {
		s.prepare(f, r.group, r.err != nil)
	}
	s.rangeRows += r.rows
	s.corrected += r.corrected
	if r.err == nil {
		return nil
	}
	s.finished++
	if f.bad != nil {
		s.bad = append(s.bad, *f.bad)
	}
	if records, ok := f.file.(*recordsFile); ok {
		if f.text != nil {
			f.text.end = records.end
		}
		s.badRecords.Add(recordfile.BadRecords(records.counts))
	}
	if s.finished < len(s.parts) && s.parts[s.finished].continues() {
		return nil
	}
	s.rangeRows, s.numbered = 0, 0
	return s.masks.end(f.part)
}

// setFirstRow gives a batch of records the number of its first row in the file, for error messages.
func (s *Source) setFirstRow(f *openFile, g *input.RowGroup) {
	b, isBatch := g.Leaves.(batch)
	if isBatch && f.continues() && f.within.Offset == 0 && s.opener.records.Options.OnBad != model.BadRecordSkip {
		b.SetFirstRow(s.rangeRows)
	}
}

// prepare completes a row group that is returned to the operator. last states that the file has no further one.
func (s *Source) prepare(f *openFile, g *input.RowGroup, last bool) {
	if s.bounds != nil {
		g.Least, g.After = s.bounds.from(f, f.returned), s.bounds.from(f, f.returned+1)
		if last {
			g.After = s.bounds.later[f.number+1]
		}
	}
	switch {
	case len(f.Numbers) == 0:
	case len(f.Ranges) == 0:
		g.Number = f.Numbers[slices.Index(f.RowGroups, g.Index)]
	default:
		g.Number = f.Numbers[0] + s.numbered
		s.numbered += g.Rows
	}
	f.returned++
	f.using++
	release := g.Release
	g.Release = func() {
		if release != nil {
			release()
		}
		f.using--
	}
}

// closeRead closes the first files, up to the first one that is still in use.
func (s *Source) closeRead() error {
	s.mu.Lock()
	n := 0
	for n < s.at && s.open[n].using == 0 {
		n++
	}
	read := slices.Clone(s.open[:n])
	s.open, s.at = slices.Delete(s.open, 0, n), s.at-n
	s.closing = n
	s.mu.Unlock()
	err := closeAll(read)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closing = 0
	return err
}

func closeAll(open []*openFile) error {
	var errs []error
	for _, f := range open {
		if f.file != nil {
			errs = append(errs, f.file.Close())
		}
	}
	return errors.Join(errs...)
}

// Close waits for the steps that run, and closes all files.
func (s *Source) Close() error {
	if s.stop != nil {
		s.stop()
	}
	s.workers.Wait()
	err := errors.Join(closeAll(s.open), s.masks.close())
	if s.at < len(s.open) && s.open[s.at].returned > 0 { // a limit has ended the rows within this file
		if records, ok := s.open[s.at].file.(*recordsFile); ok {
			s.badRecords.Add(recordfile.BadRecords(records.counts))
		}
	}
	s.open = nil
	s.at = 0
	s.opener.spare = parallel.Spares[recordfile.Batch]{}
	s.selectors = parallel.Spares[input.Selector]{}
	return err
}

// maxBadFiles limits the bad files that an attempt lists.
const maxBadFiles = 100

// LeftOut reports the rows and files that are not part of the job.
func (s *Source) LeftOut() input.LeftOut {
	deleted := s.opener.deleted.Load()
	return input.LeftOut{
		Filtered: s.opener.where.Dropped() - s.miscounted + s.masks.left + deleted, Deleted: deleted,
		BadFiles: model.ShortBadFiles(s.bad, maxBadFiles), BadRecords: s.badRecords, Corrected: s.corrected,
	}
}
