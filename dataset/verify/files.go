package verify

import (
	"context"
	"errors"
	"io"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/sluice-engine/sluice/dataset/recordfile"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// unitBytes is the approximate number of compressed bytes of a Parquet file that one goroutine reads.
const unitBytes = 64 << 20

// unit is some row groups of a Parquet file, or one range of another file.
type unit struct{ file, from, to int }

// units divides the files among goroutines.
func (d *dataset) units() (all []unit) {
	for file, f := range d.Files {
		from, bytes := 0, int64(0)
		for i, g := range f.RowGroups {
			if bytes += g.Bytes; bytes >= unitBytes || i+1 == len(f.RowGroups) || d.Records != nil {
				all = append(all, unit{file: file, from: from, to: i + 1})
				from, bytes = i+1, 0
			}
		}
	}
	return all
}

// storedRows returns the rows of Parquet files. Those of other files are not known in advance.
func (d *dataset) storedRows() int64 {
	if d.Records != nil {
		return 0
	}
	return lists.Sum(d.Files, func(f layout.File) int64 {
		return lists.Sum(f.RowGroups, func(g layout.RowGroup) int64 { return g.Rows })
	})
}

// announce announces the files before their rows are read.
func (d *dataset) announce(fsys vfs.FS) (done func()) {
	a := parquet.Announcement(lists.Of(d.Files, func(f layout.File) parquet.Found {
		return parquet.Found{Path: f.Path, Size: f.Size, Table: f.Table}
	}), 0)
	a.Confirm = true
	if d.Records != nil {
		a.HeadBytes = recordfile.HeadBytes
	}
	return vfs.Announce(fsys, a)
}

// group is a row group or a batch of records, with the leaves of the schema of its data set.
type group struct {
	file     *layout.File
	rows     int64
	deleted  int64 // further rows that a table has deleted
	readLeaf func(leaf int, old unify.Reader) (unify.Reader, error)
}

func groupOf(f *unify.File, file *layout.File, rg int) group {
	return group{file: file, rows: f.Rows(rg), deleted: f.DeletedRows(rg),
		readLeaf: func(leaf int, old unify.Reader) (unify.Reader, error) { return f.ReadLeaf(rg, leaf, old) }}
}

// eachGroup calls visit with the rows of a unit. leaves are those that visit reads.
func (d *dataset) eachGroup(ctx context.Context, fsys vfs.FS, u unit, leaves []int,
	visit func(group) error) (err error) {
	if d.Records != nil {
		return d.eachBatch(ctx, fsys, u, visit)
	}
	file := &d.Files[u.file]
	f, err := parquet.Open(fsys, file.Path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if f.Size() != file.Size || f.ModTime() != file.ModTime {
		return changed(file)
	}
	as, err := d.bind(ctx, f, u.file)
	if err != nil {
		return err
	}
	as.Apply(d.Asked, nil)
	_, release := as.Pin(u.from, leaves)
	for rg := u.from; rg < u.to; rg++ {
		done := release
		if rg+1 < u.to {
			_, release = as.Pin(rg+1, leaves)
		}
		if err := visit(groupOf(as, file, rg)); err != nil {
			return err
		}
		done()
	}
	return nil
}

// bind returns a Parquet file that is read with the schema of the data set, without the rows that a table has deleted.
func (d *dataset) bind(ctx context.Context, f *parquet.File, number int) (*unify.File, error) {
	file := &d.Files[number]
	if d.Table != nil {
		as, err := d.Table.BindAs(f, file.Table, d.Schema)
		if err != nil {
			return nil, err
		}
		return as, d.deletes.Apply(ctx, number, as)
	}
	own, err := unify.Renamed(f.Schema(), d.Renames)
	if err != nil {
		return nil, err
	}
	as, err := unify.NewFileAs(f, own, d.Schema, d.Renames, file.RelPath, file.FromPath...)
	if err == nil && d.target != nil {
		d.target.Convert(as)
	}
	return as, err
}

// eachBatch is eachGroup for files that are not Parquet.
func (d *dataset) eachBatch(ctx context.Context, fsys vfs.FS, u unit, visit func(group) error) (err error) {
	file := &d.Files[u.file]
	f, err := recordfile.Open(fsys, file.Path, d.Records.Format)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if f.Size != file.Size || f.ModTime != file.ModTime {
		return changed(file)
	}
	own, declarations, err := f.Columns(d.Records, d.Renames, d.Asked)
	if err != nil {
		return err
	}
	m, err := unify.NewInputMapping(d.Schema, own, d.Renames, file.RelPath, file.FromPath...)
	if err != nil {
		return err
	}
	m.Apply(d.Asked, declarations)
	o := d.Records.OptionsOf(file.Dialect)
	o.Unread = d.Records.Unread(m)
	span := record.Range{Offset: file.RowGroups[u.from].Start, Length: file.RowGroups[u.from].Bytes}
	f.Follow(span)
	rows, err := f.Read(ctx, span, d.Records.Lane, o, memory.DefaultAllocator)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	var b *recordfile.Batch
	readLeaf := func(leaf int, old unify.Reader) (unify.Reader, error) { return b.ReadLeaf(leaf, old), nil }
	for err == nil {
		if b, err = rows.NextBatch(m, b); errors.Is(err, io.EOF) {
			return nil
		} else if err == nil {
			err = visit(group{file: file, rows: b.Rows, readLeaf: readLeaf})
		}
	}
	return err
}

func changed(f *layout.File) error {
	return model.Failf(model.ReasonInput,
		"%s changed while it was read: run the comparison again when no program writes to it", f.Path)
}
