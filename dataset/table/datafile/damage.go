package datafile

import (
	"cmp"
	"context"
	"sync"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Damaged reads data files and all delete files that may apply to them. It returns for each data file why a job cannot
// read it, or nil. That is a *DeleteError if the file itself is intact.
func (t *Table) Damaged(ctx context.Context, files []File, o Options) ([]error, error) {
	c := &checker{table: t, options: o, results: map[deleteRead]func() error{}}
	damage := make([]error, len(files))
	defer vfs.Announce(o.FS, vfs.Announcement{Names: lists.Of(files, func(f File) string { return f.Path })})()
	err := parallel.Each(ctx, max(o.Threads, 1), len(files), func(i int) error {
		err := c.check(ctx, &files[i])
		if model.IsDamage(err) {
			damage[i], err = err, nil
		}
		return err
	})
	return damage, err
}

// checker reads each delete file once.
type checker struct {
	table   *Table
	options Options

	mu      sync.Mutex // guards results
	results map[deleteRead]func() error
}

// deleteRead is a delete file with the key columns that it is read with; nil for positions.
type deleteRead struct {
	path    string
	columns *unify.Table
}

func (c *checker) once(file deleteRead, read func() error) error {
	c.mu.Lock()
	if c.results[file] == nil {
		c.results[file] = sync.OnceValue(read)
	}
	result := c.results[file]
	c.mu.Unlock()
	return result()
}

func (c *checker) check(ctx context.Context, f *File) error {
	groups := c.table.applyingTo(f.Table)
	var ofVector error
	err := withFile(c.options.FS, f.Path, func(stored *parquet.File) error {
		bound, err := c.table.Bind(stored, f.Table)
		if err != nil {
			return err
		}
		if f.Table.Vector != nil {
			deleted := unify.NewDeleted(stored.NumRows())
			ofVector = addVector(c.options.FS, f, stored.NumRows(), deleted)
			bound.Leave(deleted)
		}
		err = readAll(bound)
		for i := 0; err == nil && i < len(groups); i++ { // the table may have dropped a key column
			if bound, err = groups[i].columns.Read(stored, f.Table); err == nil {
				err = readAll(bound)
			}
		}
		return err
	})
	if err = cmp.Or(err, ofVector); err != nil {
		return err
	}
	return c.checkDeleteFiles(ctx, f, groups)
}

func (c *checker) checkDeleteFiles(ctx context.Context, f *File, groups []*keyed) error {
	fsys := c.options.FS
	for _, p := range f.Table.Positions {
		err := c.once(deleteRead{path: p.Path}, func() error { return readPositions(ctx, fsys, p.Path, nil) })
		if err != nil {
			return err
		}
	}
	for _, k := range groups {
		for rank := range k.applying(f.Table) {
			err := c.once(deleteRead{k.files[rank].Path, k.columns}, func() error {
				return k.readDeletes(ctx, fsys, rank, new(batches), func([]*vector.Vector) {})
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func readAll(f *unify.File) (err error) {
	var r unify.Reader
	for rg := 0; err == nil && rg < f.NumRowGroups(); rg++ {
		r, err = unify.ReadAll(f, rg, r)
	}
	return err
}
