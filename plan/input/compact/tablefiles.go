package compact

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync/atomic"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/protection"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/datafile"
	"github.com/sluice-engine/sluice/dataset/table/source"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/input/clustering"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// tableFile is a data file in a selected partition of a table.
type tableFile struct {
	entry *table.File
	dir   string // of its partition
	// opened is nil unless the file is a candidate. The table's metadata decides about all others.
	opened *openedFile
	// stays is why the file cannot be rewritten although it is intact. damage is why it cannot be read.
	stays, damage error
	deletes       deleteState
	lateCodes     bool // known only with --unify
	bounds        []clustering.Bounds
	protection    *protection.File // nil until the file is opened
}

// openedFile is what the footer of a tableFile reports.
type openedFile struct {
	found   parquet.Found
	rows    int64
	footer  *parquet.File // closed; nil beyond maxKeptOfTable
	checked bool          // all its pages have been read
	// record and bloomLeaves refer to the current columns of the table. A leaf that it no longer has is -1.
	record      orderRecord
	bloomLeaves []int
	suspect     bool // it may have late codes
}

// describe sets record, bloomLeaves and suspect from a file that is read with the schema of its table.
func (o *openedFile) describe(f *unify.File, sc *schema.Schema) {
	leafOf := func(stored int) int {
		for leaf := range f.NumLeaves() {
			if f.Source(leaf) == stored {
				return leaf
			}
		}
		return -1
	}
	o.record = recordOf(f.File, sc, leafOf)
	o.suspect = f.MayHaveLateCodes()
	o.bloomLeaves = lists.Of(f.BloomLeaves(), leafOf)
}

// maxKeptOfTable is maxKept for a table, whose list of files takes memory, too.
const maxKeptOfTable = 100_000

func (f *tableFile) usable() bool { return f.stays == nil && f.damage == nil }

// keep stores an error that is due to the file or its deletes, and returns any other error.
func (f *tableFile) keep(err error) error {
	switch {
	case errors.As(err, new(*datafile.DeleteError)):
		f.stays = err
	case model.IsDamage(err):
		f.damage = err
	default:
		return err
	}
	return nil
}

// chooser opens the candidates among the files of a table.
type chooser struct {
	*tableSelection
	reading *model.TableReading
	reader  *datafile.Table
	options datafile.Options
	chunks  atomic.Int64 // of all opened files
}

// choose decides what happens to each partition. Each look into files can change the decision, which is then made
// again.
func (t *tableSelection) choose(ctx context.Context, fsys vfs.FS) ([]layout.Compaction, error) {
	var readable []*table.File
	for i := range t.files {
		f := &t.files[i]
		f.stays = source.CheckFormats(t.snapshot, f.entry)
		if f.entry.Clustered {
			f.stays = fmt.Errorf("another program has clustered %s, and only its OPTIMIZE may merge it", f.entry.Location)
		}
		if f.stays == nil {
			f.deletes = judgeDeletes(t.snapshot, f.entry)
			readable = append(readable, f.entry)
		}
	}
	if t.job.Unify {
		if err := t.findLateCodes(ctx, fsys); err != nil {
			return nil, err
		}
	}
	reading, err := source.Reading(t.snapshot, t.output.Fields, readable)
	if err != nil {
		return nil, err
	}
	c := &chooser{tableSelection: t, reading: reading, options: datafile.Options{FS: fsys, Threads: runtime.GOMAXPROCS(0)}}
	if c.reader, err = datafile.New(reading); err != nil {
		return nil, err
	}
	for {
		parts, doubtful := t.decide()
		if changed, err := c.examine(ctx, parts, doubtful); err != nil || !changed {
			return parts, err
		}
	}
}

// examine takes the next look that a decision needs, and reports whether it has found anything. doubtful are the files
// that may have many deletes.
func (c *chooser) examine(ctx context.Context, parts []layout.Compaction, doubtful []int) (changed bool, err error) {
	if len(doubtful) > 0 {
		return true, c.countDeleted(ctx, doubtful)
	}
	chosen := chosenOf(parts)
	if slices.ContainsFunc(chosen, func(i int) bool { return c.files[i].opened == nil }) {
		return true, c.open(ctx, chosen)
	}
	if c.job.OnBadFile != model.BadFileSkip && c.job.OnBadFile != model.BadFileLeave {
		return false, nil
	}
	// Damage must be known before the job begins, because the job replaces all files that it reads.
	return c.check(ctx, lists.Of(chosen, func(i int) *tableFile { return &c.files[i] }))
}

// open reads the footers of those files that are not open yet, and finds those that cannot be read with the columns of
// the table.
func (c *chooser) open(ctx context.Context, indexes []int) error {
	var files []*tableFile
	for _, i := range indexes {
		f := &c.files[i]
		if f.opened != nil {
			continue
		}
		found, err := source.Found(c.snapshot, f.entry, relPathOf(f.dir, i))
		if err != nil {
			return err
		}
		f.opened, files = &openedFile{found: found}, append(files, f)
	}
	fsys := c.options.FS
	defer parquet.Announce(fsys, lists.Of(files, func(f *tableFile) parquet.Found { return f.opened.found }), 0)()
	return parallel.Each(ctx, footers.FilesAtOnce, len(files), func(i int) error {
		f, o := files[i], files[i].opened
		footer, err := parquet.Open(fsys, o.found.Path)
		if err != nil {
			return f.keep(err)
		}
		o.found.Size, o.rows = footer.Size(), footer.NumRows()
		o.found.ModTime, o.found.ETag = footer.ModTime(), footer.ETag()
		switch bound, err := c.reader.Bind(footer, o.found.Table); {
		case err == nil:
			o.describe(bound, c.reader.Schema())
		case f.entry.Rows >= 0 && f.entry.Rows != o.rows:
			f.damage = err
		default:
			f.stays = err
		}
		if c.chunks.Add(int64(footer.NumRowGroups()*footer.Schema().NumColumns())) <= maxKeptOfTable {
			o.footer = footer
		}
		err = footer.Close()
		f.protection = c.protectionOf(fsys, f)
		return err
	})
}

func dataFiles(files []*tableFile) []datafile.File {
	return lists.Of(files, func(f *tableFile) datafile.File {
		return datafile.File{Path: f.opened.found.Path, Table: f.opened.found.Table}
	})
}

// check reads those open files and their deletes that were not read before, and reports whether one is damaged.
func (c *chooser) check(ctx context.Context, files []*tableFile) (damaged bool, err error) {
	isChecked := func(f *tableFile) bool { return f.opened.checked }
	files = slices.DeleteFunc(slices.Clone(files), isChecked)
	c.markIntact(ctx, files)
	files = slices.DeleteFunc(files, isChecked)
	found, err := c.reader.Damaged(ctx, dataFiles(files), c.options)
	if err != nil {
		return false, err
	}
	for i, f := range files {
		f.opened.checked = true
		damaged = damaged || found[i] != nil
		if err := f.keep(found[i]); err != nil {
			return false, err
		}
	}
	return damaged, nil
}
