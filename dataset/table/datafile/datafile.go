// Package datafile reads the rows of a table's data files: with the current columns of the table, and without the rows
// that are deleted. Tasks, the planner and comparisons all read through it, so they see the same rows.
//
//	datafile.go    the columns; package unify converts them
//	deletes.go     turns all kinds of deletes into one set of positions for each file
//	vector.go      deletion vectors, of Iceberg and of Delta
//	positions.go   position delete files
//	equality.go    equality delete files; keys.go makes their keys, and keyset.go stores them
//	damage.go      finds the files that a compaction cannot read
package datafile

import (
	"context"
	"errors"
	"fmt"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Table reads the data files of one table. Its methods may be called concurrently.
type Table struct {
	// Reading is the argument of New.
	Reading *model.TableReading

	columns unify.Table
	renamed *schema.Schema // see Schema
	// calendar converts the dates of Spark 2; nil if the format ignores the metadata of files, as Iceberg does.
	calendar *filemeta.Target
	renames  model.Renames
	// equality has the equality deletes by the files to which they may apply.
	equality map[scope][]*keyed
}

// File is a data file, or some of its row groups.
type File struct {
	Path  string
	Table *model.TableFile
	// RowGroups are those that are read; nil means all.
	RowGroups []int
}

// New returns the reader of a table, and nil for nil.
func New(r *model.TableReading, renames ...model.Rename) (*Table, error) {
	if r == nil {
		return nil, nil
	}
	sc, _, err := parquet.DecodeSchema(r.Columns.Schema)
	if err != nil {
		return nil, err
	}
	likeSpark := r.Format != model.TableIceberg
	t := &Table{Reading: r, renames: renames, columns: unify.Table{Schema: sc, Fields: r.Columns.Fields, ByID: r.ByID,
		ByName: r.ByName, ConstantsWin: likeSpark, Caseless: likeSpark}}
	if t.renamed, err = unify.Renamed(sc, renames); err != nil {
		return nil, err
	}
	if likeSpark {
		t.calendar = filemeta.NewTarget(sc, nil)
	}
	return t, t.groupEquality()
}

// Schema returns the columns of the table, with the names that the job has for them. Callers must not change it, or use
// its nodes in another schema.
func (t *Table) Schema() *schema.Schema { return t.renamed }

// Bind returns a file that is read with the columns of the table. It still has the deleted rows; see Deletes.Apply. The
// file may be closed. An error is a *model.Failure of ReasonInput if the file does not fit the table.
func (t *Table) Bind(f *parquet.File, of *model.TableFile) (*unify.File, error) {
	if err := checkRows(f, of); err != nil {
		return nil, err
	}
	bound, err := t.columns.Read(f, of)
	if err == nil && t.calendar != nil {
		t.calendar.Convert(bound)
	}
	return bound, err
}

// BindAs does the same as Bind for the schema of a job, whose columns are those of the table with the same names.
func (t *Table) BindAs(f *parquet.File, of *model.TableFile, want *schema.Schema) (*unify.File, error) {
	bound, err := t.Bind(f, of)
	if err != nil {
		return nil, err
	}
	m, err := unify.NewInputMapping(want, t.Schema(), t.renames, "")
	return bound.Through(m, want), err
}

// checkRows refuses a file that is not the one that the table describes, because positions would select other rows.
func checkRows(f *parquet.File, of *model.TableFile) error {
	if of == nil {
		return model.Failf(model.ReasonInternal, "%s is read as a file of a table, but the plan does not describe it",
			f.Name())
	}
	if of.Rows > 0 && f.NumRows() != of.Rows {
		return otherRows(f, of.Rows)
	}
	return nil
}

func otherRows(f *parquet.File, recorded int64) error {
	return model.Failf(model.ReasonInput,
		"%s has %d rows, but the table records %d: the file was replaced or damaged; restore it from a backup", f.Name(),
		f.NumRows(), recorded)
}

// withFile opens a Parquet file for the time of a call.
func withFile(fsys vfs.FS, path string, do func(*parquet.File) error) (err error) {
	f, err := parquet.OpenWhole(fsys, path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	return do(f)
}

// batchRows and batchBytes limit the rows that are decoded at a time.
const (
	batchRows  = 4 << 10
	batchBytes = 256 << 10
)

// batches reads all leaves of row groups. It keeps its buffers from one row group to the next.
type batches struct {
	readers []unify.Reader
	vectors []*vector.Vector
}

// each calls do for the batches of a row group. position is that of the first row of a batch in the file.
func (b *batches) each(ctx context.Context, f *unify.File, rg int,
	do func(position int64, leaves []*vector.Vector) error) (err error) {
	_, release := f.Pin(rg, nil)
	defer release()
	if len(b.readers) != f.NumLeaves() {
		b.readers, b.vectors = make([]unify.Reader, f.NumLeaves()), make([]*vector.Vector, f.NumLeaves())
	}
	bytes := int64(1)
	for leaf := range b.readers {
		if b.readers[leaf], err = f.ReadLeaf(rg, leaf, b.readers[leaf]); err != nil {
			return err
		}
		bytes += max(f.LeafBytes(rg, leaf), 0)
	}
	first, rows := f.FirstRow(rg), f.Rows(rg)
	most := min(batchRows, batchBytes/(bytes/max(rows, 1)+1)+1)
	for at := int64(0); at < rows; at += most {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		n := int(min(most, rows-at))
		for leaf, r := range b.readers {
			if b.vectors[leaf], err = r.Next(n); err != nil {
				return err
			}
			if b.vectors[leaf].Rows != n {
				return fmt.Errorf("%s: row group %d has fewer than the stated %d rows", f.Name(), rg, rows)
			}
		}
		if err := do(first+at, b.vectors); err != nil {
			return err
		}
	}
	return nil
}
