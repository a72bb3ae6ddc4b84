package verify

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/recordfile"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// A job with --file-name-column adds a column with the paths of its input files. No dataset records that option, but
// the values show it: the first one is the path of a file on the other side. That side then gets the column as in the
// job, so the comparison also checks that each row names its file.

// addFileNames gives d the column in which the other side has the paths of its files, if there is one. listed
// are the paths of the files below their input.
func (d *dataset) addFileNames(ctx context.Context, fsys vfs.FS, other *dataset, listed []string) error {
	if d.table != nil || len(other.files) == 0 {
		return nil
	}
	names, err := other.columns()
	if err != nil {
		return err
	}
	for _, name := range names {
		if d.field(name) >= 0 || slices.Contains(d.dirs, name) {
			continue
		}
		value, err := other.firstText(ctx, fsys, name)
		if err != nil {
			return err
		}
		root, ok := rootOf(value, listed)
		if !ok {
			continue
		}
		d.dirs, d.fileNames = append(d.dirs, name), name
		for i := range d.values {
			d.values[i] = append(d.values[i], dirValue{text: root + listed[i]})
		}
		return nil
	}
	return nil
}

// rootOf returns the directory of the input that a job has read, if a text is the path of one of its files. The input
// may have been moved or copied since then.
func rootOf(text string, listed []string) (root string, ok bool) {
	if !strings.HasPrefix(text, "/") && !storage.IsURL(text) {
		return "", false
	}
	longest := ""
	for _, rel := range listed {
		if len(rel) > len(longest) && strings.HasSuffix(text, "/"+rel) {
			longest = rel
		}
	}
	return strings.TrimSuffix(text, longest), longest != ""
}

// firstText returns the value that a column of text has in the first row; "" for null and for other columns.
func (d *dataset) firstText(ctx context.Context, fsys vfs.FS, column string) (string, error) {
	field := d.field(column)
	if field < 0 {
		return d.values[0][slices.Index(d.dirs, column)].text, nil
	}
	n := d.schema.Root().Field(field)
	if _, isString := n.LogicalType().(schema.StringLogicalType); !isString {
		return "", nil
	}
	first := d.firstInParquet
	if d.records != nil {
		first = d.firstInRecords
	}
	for _, u := range d.units {
		if text, found, err := first(ctx, fsys, u, d.leaves(field)[0]); found || err != nil {
			return text, err
		}
	}
	return "", nil
}

// firstInParquet returns the first value of a leaf in a unit. found is false if the unit has no rows.
func (d *dataset) firstInParquet(ctx context.Context, fsys vfs.FS, u unit, leaf int) (_ string, found bool, err error) {
	f, err := parquet.Open(fsys, d.files[u.file].Path)
	if err != nil {
		return "", false, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	as, err := d.bind(ctx, f, u.file)
	if err != nil {
		return "", false, err
	}
	for rg := u.from; rg < u.to; rg++ {
		if as.Rows(rg) == 0 {
			continue
		}
		r, err := as.ReadLeaf(rg, leaf, nil)
		if err != nil {
			return "", false, err
		}
		return firstValue(r.Next(1))
	}
	return "", false, nil
}

// firstInRecords is firstInParquet for other formats.
func (d *dataset) firstInRecords(ctx context.Context, fsys vfs.FS, u unit, leaf int) (_ string, found bool, err error) {
	file := d.files[u.file]
	f, err := recordfile.Open(fsys, file.Path, d.records.Format)
	if err != nil {
		return "", false, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	own, err := f.Schema(d.records)
	if err != nil {
		return "", false, err
	}
	m, err := unify.NewMapping(d.schema, own, file.RelPath, d.fromPath...)
	if err != nil {
		return "", false, err
	}
	rows, err := f.Read(ctx, u.bytes, d.records.Lane, d.records.OptionsOf(d.records.DialectOf[file.Path]),
		memory.DefaultAllocator)
	if err != nil {
		return "", false, err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	b, err := rows.NextBatch(m, nil)
	if errors.Is(err, io.EOF) {
		return "", false, nil
	}
	if err != nil {
		return "", false, err
	}
	return firstValue(b.ReadLeaf(leaf, nil).Next(int(b.Rows)))
}

func firstValue(v *vector.Vector, err error) (_ string, found bool, _ error) {
	if err != nil || v.NumLevels() == 0 {
		return "", false, err
	}
	value, _ := v.Value(0)
	return string(value), true, nil
}
