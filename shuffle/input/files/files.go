// Package files reads the files of a split as an input.Source: Parquet files, and files of records (CSV, NDJSON,
// Arrow, Avro).
//
// A file is read as if it had the job's input schema: columns that it lacks, or has in another type, are added or
// converted. Files are opened, and their row groups loaded, before the operator needs them, several at the same time.
// The files of a table are read through package datafile, without their deleted rows.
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

	"github.com/sluice-engine/sluice/dataset/recordfile"
	"github.com/sluice-engine/sluice/dataset/table/datafile"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/input"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// DefaultOpen is the number of files that are open at the same time, at most, unless the job sorts.
const DefaultOpen = 128

// wholeShare limits the files that are in memory as a whole to 1/wholeShare of the budget.
const wholeShare = 16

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
	MemoryBytes int64
	// Uncached removes the row groups of local Parquet files from the page cache after they were read.
	Uncached bool
}

// Source returns the row groups of a split in order.
type Source struct {
	threads  int
	maxOpen  int
	maxWhole int // number of open files that may be in memory
	opener   *opener
	chunks   []model.SplitChunk
	bounds   *bounds // nil unless the job sorts
	bad      []model.BadFile

	open   []*openFile // in order; later chunks are not open yet
	opened int         // chunks that have been opened
	at     int         // file in open that the next row group comes from
	remote bool        // row groups are loaded in the background
	// closable reports that row groups were released, so that files may not be needed any more.
	closable bool
}

// file is an open file, or the part of it that a split owns. Its leaves are those of the input schema. Errors are
// *model.Failure of ReasonInput that name the file.
type file interface {
	// Next returns the next row group, and io.EOF with the last one or after it. It is called by one goroutine at a time,
	// and for several files at the same time.
	Next(ctx context.Context) (*input.RowGroup, error)
	// MinValue returns for each row group, in order, a value of a leaf in PLAIN form that is not above any value in it,
	// and nil if the value is unknown or the leaf has nulls there. It may return nothing, and more row groups than Next
	// returns. It is called before Next, in jobs that sort.
	MinValue(leaf int) [][]byte
	// Close is called once, when no row group of the file is read any more.
	Close() error
}

// openFile is a file with the row groups that the operator has not received yet.
type openFile struct {
	file
	number   int // of the chunk
	chunk    *model.SplitChunk
	ahead    []*input.RowGroup // loaded, not returned yet
	ended    bool              // all are loaded
	returned int
	numbered int64    // rows that have a number, in a file of records
	unread   int64    // rows of the chunk that were not returned, by the plan
	using    int      // row groups that were returned and not released
	least    [][]byte // see bounds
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
	o, err := newOpener(c.FS, c.Conf)
	if err != nil {
		return nil, err
	}
	o.uncached = c.Uncached
	if o.table != nil {
		o.deletes = o.table.Deletes(lists.Of(c.Split.Chunks, dataFile),
			datafile.Options{FS: c.FS, Threads: c.Threads, MemoryBytes: c.MemoryBytes})
	}
	s := &Source{threads: max(c.Threads, 1), maxOpen: c.MaxOpen, opener: o, chunks: c.Split.Chunks}
	s.maxWhole = int(c.MemoryBytes / wholeShare / parquet.WholeBytes)
	if o.records != nil {
		s.chunks = inBatches(s.chunks)
	}
	if s.bounds, err = newBounds(c.Conf, s.chunks); err != nil {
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

// Load is described at input.Source. Without a Release it opens at most MaxOpen files.
func (s *Source) Load(ctx context.Context, want input.Want) ([]*input.RowGroup, error) {
	want.Rows = max(want.Rows, 1)
	if err := s.closeRead(); err != nil {
		return nil, err
	}
	if s.opened == 0 && s.opener.deletes != nil {
		if err := s.opener.deletes.Begin(ctx); err != nil {
			return nil, err
		}
	}
	for {
		if err := s.openMore(ctx, want.Rows); err != nil {
			return nil, err
		}
		if err := s.load(ctx, want); err != nil {
			return nil, err
		}
		if groups := s.take(); len(groups) > 0 || s.atEnd() {
			return groups, s.end()
		}
		if len(s.open) < s.maxOpen {
			continue
		}
		if s.inUse() {
			return nil, nil
		}
		s.closable = true // no row of the open files is needed
		if err := s.closeRead(); err != nil {
			return nil, err
		}
	}
}

// end returns io.EOF if all row groups were returned.
func (s *Source) end() error {
	if s.atEnd() {
		return io.EOF
	}
	return nil
}

// atEnd reports whether there are no further rows.
func (s *Source) atEnd() bool {
	if s.at < len(s.open) {
		return false
	}
	for _, c := range s.chunks[s.opened:] {
		if c.Rows > 0 {
			return false
		}
	}
	return true
}

// remoteOpens is how many objects are opened at the same time. One can need further requests, such as those for its
// deletion vector.
const remoteOpens = 32

// openMore opens files until they have a number of unread rows, by the plan.
func (s *Source) openMore(ctx context.Context, rows int64) error {
	have := int64(0)
	for _, f := range s.open[s.at:] {
		have += f.unread
	}
	from := s.opened
	for s.opened < len(s.chunks) && have < rows && len(s.open)+s.opened-from < s.maxOpen {
		have += s.chunks[s.opened].Rows
		s.opened++
	}
	fresh := make([]*openFile, s.opened-from)
	bad := make([]*model.BadFile, len(fresh))
	threads := s.threads
	if len(fresh) > 0 && s.chunks[from].ETag != "" && !s.opener.skipBad { // skipBad decodes all rows of a file
		threads = max(threads, remoteOpens)
	}
	err := parallel.Each(ctx, threads, len(fresh), func(i int) (err error) {
		fresh[i], bad[i], err = s.openFile(ctx, from+i, len(s.open)+i < s.maxWhole)
		return err
	})
	for i, f := range fresh {
		if f != nil {
			s.open = append(s.open, f)
		}
		if bad[i] != nil {
			s.bad = append(s.bad, *bad[i])
			s.bounds.leaveOut(from + i)
		}
	}
	return err
}

// openFile opens the file of a chunk. whole permits it to stay in memory.
func (s *Source) openFile(ctx context.Context, number int, whole bool) (*openFile, *model.BadFile, error) {
	c := &s.chunks[number]
	opened, bad, err := s.opener.open(ctx, number, c, whole)
	if bad != nil || err != nil {
		return nil, bad, err
	}
	f := &openFile{file: opened, number: number, chunk: c, unread: c.Rows}
	if s.bounds != nil {
		f.least = s.bounds.of(opened)
	}
	return f, nil, nil
}

// remoteLoads is how many row groups of remote files are loaded at the same time. Most of that time is spent waiting
// for answers, so there are more loads than threads.
const remoteLoads = 16

// load loads row groups until there are enough rows, or they hold enough memory. Several files load at the same time,
// one row group each.
func (s *Source) load(ctx context.Context, want input.Want) error {
	for {
		threads := s.threads
		if s.remote {
			threads = max(threads, remoteLoads)
		}
		var next []*openFile
		have, held := int64(0), int64(0)
		for _, f := range s.open[s.at:] {
			for _, g := range f.ahead {
				have += g.Rows
				held += g.Memory
			}
			overBudget := (have > 0 || len(next) > 0) && held >= want.Bytes
			if have >= want.Rows || overBudget || len(next) == threads {
				break
			}
			if !f.ended {
				next = append(next, f)
				if s.remote {
					held += f.chunk.Bytes / int64(max(len(f.chunk.RowGroups), 1))
				}
			}
		}
		if len(next) == 0 {
			return nil
		}
		if err := s.loadEach(ctx, threads, next); err != nil {
			return err
		}
		for _, f := range next {
			if len(f.ahead) > 0 && f.ahead[0].Background {
				s.remote = true
			}
		}
	}
}

// loadEach loads the next row group of each file.
func (s *Source) loadEach(ctx context.Context, threads int, files []*openFile) error {
	if s.opener.records == nil && s.opener.where == nil && !s.remote { // no row is read, so a thread would take longer
		threads = 1
	}
	return parallel.Each(ctx, threads, len(files), func(i int) error {
		f := files[i]
		err := f.load(ctx)
		if s.opener.records != nil && err == nil && !f.ended { // most chunks are one batch: this load finds their end
			err = f.load(ctx)
		}
		return err
	})
}

// load loads the next row group.
func (f *openFile) load(ctx context.Context) error {
	g, err := f.Next(ctx)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	f.ended = err != nil
	if g != nil {
		f.ahead = append(f.ahead, g)
	}
	return nil
}

// take removes the loaded row groups that are next in order.
func (s *Source) take() (groups []*input.RowGroup) {
	for s.at < len(s.open) {
		f := s.open[s.at]
		for _, g := range f.ahead {
			s.prepare(f, g)
			groups = append(groups, g)
		}
		f.ahead = nil
		if !f.ended {
			break
		}
		s.at++
	}
	if n := len(groups); n > 0 && s.bounds != nil {
		groups[n-1].After = s.leastOfNext()
	}
	return groups
}

// leastOfNext is a sort key that is not above that of any row that was not returned.
func (s *Source) leastOfNext() []byte {
	if s.at == len(s.open) {
		return s.bounds.later[s.opened]
	}
	f := s.open[s.at]
	return s.bounds.from(f, f.returned)
}

// prepare completes a row group that is returned to the operator.
func (s *Source) prepare(f *openFile, g *input.RowGroup) {
	if s.bounds != nil {
		g.Least = s.bounds.from(f, f.returned)
	}
	if len(f.chunk.Numbers) > 0 {
		f.numberRows(g)
	}
	f.returned++
	f.unread = max(f.unread-g.Rows, 0)
	f.using++
	release := g.Release
	g.Release = func() {
		if release != nil {
			release()
		}
		f.using--
		s.closable = true
	}
}

// numberRows sets the number of a row group's first row. A chunk of records has one range, whose batches follow each
// other.
func (f *openFile) numberRows(g *input.RowGroup) {
	if len(f.chunk.Ranges) == 0 {
		g.Number = f.chunk.Numbers[slices.Index(f.chunk.RowGroups, g.Index)]
		return
	}
	g.Number = f.chunk.Numbers[0] + f.numbered
	f.numbered += g.Rows
}

// inUse reports whether the operator has row groups that it has not released.
func (s *Source) inUse() bool {
	return slices.ContainsFunc(s.open, func(f *openFile) bool { return f.using > 0 })
}

// closeRead closes the first files, up to the first one that is still in use.
func (s *Source) closeRead() error {
	if !s.closable {
		return nil
	}
	s.closable = false
	n := 0
	for n < s.at && s.open[n].using == 0 {
		n++
	}
	err := closeAll(s.open[:n])
	s.open, s.at = slices.Delete(s.open, 0, n), s.at-n
	return err
}

func closeAll(open []*openFile) error {
	var errs []error
	for _, f := range open {
		errs = append(errs, f.Close())
	}
	return errors.Join(errs...)
}

// Close closes all files.
func (s *Source) Close() error {
	err := closeAll(s.open)
	s.open = nil
	s.at = 0
	s.opener.spare = parallel.Spares[recordfile.Batch]{}
	return err
}

// maxBadFiles limits the bad files that an attempt lists.
const maxBadFiles = 100

// LeftOut reports the rows and files that are not part of the job.
func (s *Source) LeftOut() input.LeftOut {
	deleted := s.opener.deleted.Load()
	return input.LeftOut{
		Filtered: s.opener.where.Dropped() + deleted, Deleted: deleted, BadFiles: model.ShortBadFiles(s.bad, maxBadFiles),
		BadRecords: s.opener.badRecords,
	}
}
