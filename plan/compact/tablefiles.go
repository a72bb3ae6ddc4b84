package compact

import (
	"context"
	"errors"
	"fmt"
	"path"
	"runtime"
	"slices"
	"sync/atomic"
	"time"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/datafile"
	"github.com/sluice-engine/sluice/dataset/table/source"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/footers"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// A file of a table is rewritten if one of deletedShare rows is deleted, or if maxEqualityFiles equality delete files
// apply to it: every reader has to read these.
const (
	deletedShare     = 10
	maxEqualityFiles = 10
)

// tableFile is a data file in a selected partition of a table.
type tableFile struct {
	entry  *table.File
	found  parquet.Found
	layout layout.File
	rows   int64
	footer *parquet.File // closed; nil beyond maxKept
	// stays is why the file cannot be rewritten although it is intact. damage is why it cannot be read.
	stays, damage error
	checked       bool // all its pages have been read
}

func (f *tableFile) usable() bool { return f.stays == nil && f.damage == nil }

// keep stores an error that is due to the file or its deletes, and returns any other error.
func (f *tableFile) keep(err error) error {
	var failure *model.Failure
	switch {
	case errors.As(err, new(*datafile.DeleteError)):
		f.stays = err
	case errors.As(err, &failure) && failure.Reason == model.ReasonInput:
		f.damage = err
	default:
		return err
	}
	return nil
}

// choose decides what happens to each partition.
func (t *tableSelection) choose(ctx context.Context, fsys vfs.FS) ([]layout.Compaction, error) {
	var readable []*tableFile
	for i := range t.files {
		f := &t.files[i]
		f.stays = source.CheckFormats(t.snapshot, f.entry)
		if f.stays == nil {
			readable = append(readable, f)
		}
	}
	entries := lists.Of(readable, func(f *tableFile) *table.File { return f.entry })
	reading, err := source.Reading(t.snapshot, t.output.Fields, entries)
	if err != nil {
		return nil, err
	}
	reader, err := datafile.New(reading)
	if err != nil {
		return nil, err
	}
	if err := t.readFooters(ctx, fsys, reader, readable); err != nil {
		return nil, err
	}
	o := datafile.Options{FS: fsys, Threads: runtime.GOMAXPROCS(0)}
	if err := t.countDeleted(ctx, reader, o); err != nil {
		return nil, err
	}
	for {
		parts := t.decide()
		if t.spec.OnBadFile != model.BadFileSkip && t.spec.OnBadFile != model.BadFileLeave {
			return parts, nil
		}
		if damaged, err := t.check(ctx, reader, o, parts); err != nil || !damaged {
			return parts, err
		}
	}
}

// readFooters reads the footers of some files, and finds those that cannot be read with the columns of the table.
func (t *tableSelection) readFooters(ctx context.Context, fsys vfs.FS, reader *datafile.Table,
	files []*tableFile) error {
	defer parquet.Announce(fsys, lists.Of(files, func(f *tableFile) parquet.Found { return f.found }), 0)()
	var chunks atomic.Int64
	return parallel.Each(ctx, footers.FilesAtOnce, len(files), func(i int) error {
		f := files[i]
		footer, err := parquet.Open(fsys, f.found.Path)
		if err != nil {
			return f.keep(err)
		}
		f.found.Size = footer.Size()
		f.found.ModTime, f.found.ETag = footer.ModTime(), footer.ETag()
		f.layout, f.rows = footers.FileOf(footer, f.found), footer.NumRows()
		f.layout.AmbiguousPath = f.entry.AmbiguousPath
		isEquality := func(d int) bool { return t.snapshot.Deletes[d].Kind == table.Equality }
		f.layout.ManyDeletes = lists.Count(f.entry.Deletes, isEquality) >= maxEqualityFiles
		if _, err := reader.Bind(footer, f.found.Table); f.entry.Rows >= 0 && f.entry.Rows != f.rows {
			f.damage = err
		} else {
			f.stays = err
		}
		if chunks.Add(int64(footer.NumRowGroups()*footer.Schema().NumColumns())) <= maxKept {
			f.footer = footer
		}
		return footer.Close()
	})
}

// countDeleted finds the files with many deleted rows among those that are not chosen for another reason.
func (t *tableSelection) countDeleted(ctx context.Context, reader *datafile.Table, o datafile.Options) error {
	chosen := make([]bool, len(t.files))
	for _, p := range t.decide() {
		for _, i := range p.Chosen {
			chosen[i] = true
		}
	}
	var files []*tableFile
	for _, p := range t.partitions { // the files of a partition share their deletes
		for _, i := range p.files {
			if f := &t.files[i]; !chosen[i] && f.usable() && len(f.entry.Deletes) > 0 && !f.layout.ManyDeletes {
				files = append(files, f)
			}
		}
	}
	count := func(f *tableFile, deleted int64) {
		f.layout.ManyDeletes = deleted > 0 && deleted*deletedShare >= f.rows
	}
	files = slices.DeleteFunc(files, func(f *tableFile) bool {
		vector := f.found.Table.Vector
		if vector == nil || len(f.entry.Deletes) > 1 {
			return false
		}
		count(f, vector.Rows)
		return true
	})
	for len(files) > 0 {
		deletes := reader.Deletes(dataFiles(files), o)
		var err error
		for i := 0; i < len(files) && err == nil; i++ {
			deleted, failed := deletes.Of(ctx, i, files[i].rows)
			if err = failed; err == nil && deleted != nil {
				count(files[i], deleted.Count(0, files[i].rows))
			}
		}
		if err == nil {
			return nil
		}
		// A delete file is read for many data files at once, so only a check of each shows which are concerned.
		if damaged, cerr := checkFiles(ctx, reader, o, files); cerr != nil || !damaged {
			return errors.Join(err, cerr)
		}
		files = slices.DeleteFunc(files, func(f *tableFile) bool { return !f.usable() })
	}
	return nil
}

func dataFiles(files []*tableFile) []datafile.File {
	return lists.Of(files, func(f *tableFile) datafile.File {
		return datafile.File{Path: f.found.Path, Table: f.found.Table}
	})
}

// check is Selection.check for a table.
func (t *tableSelection) check(ctx context.Context, reader *datafile.Table, o datafile.Options,
	parts []layout.Compaction) (damaged bool, err error) {
	var files []*tableFile
	for _, p := range parts {
		for _, i := range p.Chosen {
			files = append(files, &t.files[i])
		}
	}
	return checkFiles(ctx, reader, o, files)
}

// checkFiles reads those files and their deletes that were not read before, and reports whether one is damaged.
func checkFiles(ctx context.Context, reader *datafile.Table, o datafile.Options,
	files []*tableFile) (damaged bool, err error) {
	files = slices.DeleteFunc(slices.Clone(files), func(f *tableFile) bool { return f.checked })
	found, err := reader.Damaged(ctx, dataFiles(files), o)
	if err != nil {
		return false, err
	}
	for i, f := range files {
		f.checked = true
		damaged = damaged || found[i] != nil
		if err := f.keep(found[i]); err != nil {
			return false, err
		}
	}
	return damaged, nil
}

// decide selects the files to rewrite among those that can be read.
func (t *tableSelection) decide() []layout.Compaction {
	files := lists.Of(t.files, func(f tableFile) layout.File { return f.layout })
	quiet, onlyQuiet := t.spec.QuietTime()
	isRecent := func(i int) bool { return time.Since(time.Unix(0, files[i].ModTime)) < quiet }
	return lists.Of(t.partitions, func(p partition) layout.Compaction {
		usable := slices.DeleteFunc(slices.Clone(p.files), func(i int) bool { return !t.files[i].usable() })
		c := layout.CompactPartition(p.dir, usable, files, int64(t.spec.TargetFileSize), t.groupBytes(usable))
		t.addUnusable(&c, p)
		if onlyQuiet && slices.ContainsFunc(usable, isRecent) {
			exclude(&c, "it has recent files")
		}
		return c
	})
}

// groupBytes returns the size against which the row groups of some files count as too small. A compaction must not
// choose its own files again, whose row groups can be smaller than the table specifies: because of the memory limit, or
// because of the table's limit for their rows.
func (t *tableSelection) groupBytes(files []int) int64 {
	leaves := len(table.Leaves(t.output.Fields))
	bytes, stated := t.spec.RowGroupBytes(leaves), t.output.Files
	if stated.GroupBytes > 0 {
		bytes = min(bytes, int64(model.DefaultRowGroupSize))
	}
	for _, i := range files {
		if f := &t.files[i]; 0 < stated.GroupRows && stated.GroupRows < f.rows {
			var all int64
			for _, g := range f.layout.RowGroups {
				all += g.Bytes
			}
			bytes = min(bytes, int64(float64(all)/float64(f.rows)*float64(stated.GroupRows)))
		}
	}
	return bytes
}

// addUnusable adds the files that cannot be rewritten to the figures of their partition. A damaged one excludes the
// partition, unless the job skips bad files.
func (t *tableSelection) addUnusable(c *layout.Compaction, p partition) {
	usable := c.Files
	for _, i := range p.files {
		f := &t.files[i]
		if f.usable() {
			continue
		}
		c.Files++
		c.Bytes += f.entry.Bytes
		if f.damage != nil && t.spec.OnBadFile != model.BadFileSkip {
			exclude(c, path.Base(f.found.Path)+" cannot be read")
		}
	}
	switch {
	case usable == 0:
		c.Why = "no file can be read"
	case usable < c.Files && c.Rewrite > 0:
		c.Why += fmt.Sprintf("; %d cannot be read and are kept unchanged", c.Files-usable)
	}
}
