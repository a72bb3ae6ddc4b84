package verify

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// A job with --file-name-column adds a column with the paths of its input files. No dataset records that option, but
// the values show it: the first one is the path of a file on the other side. That side then gets the column as in the
// job, so the comparison also checks that each row names its file.

// addFileNames gives d the column in which the other side has the paths of its files, if there is one.
func (d *dataset) addFileNames(ctx context.Context, fsys vfs.FS, other *dataset) error {
	if d.Table != nil || len(other.Files) == 0 {
		return nil
	}
	names, err := other.columns()
	if err != nil {
		return err
	}
	for _, name := range names {
		if d.Schema.Root().FieldIndexByName(name) >= 0 && !slices.Contains(d.Unseen, name) {
			continue
		}
		value, err := other.firstText(ctx, fsys, name)
		if err != nil {
			return err
		}
		then, now, ok := d.moveOf(value)
		if !ok {
			continue
		}
		d.Untyped, d.fileNames = append(slices.Clip(d.Untyped), name), name
		d.Files = slices.Clone(d.Files)
		for i, f := range d.Files {
			d.Files[i].RelPath = hive.With(f.RelPath, name, then+strings.TrimPrefix(f.Path, now))
		}
		return nil
	}
	return nil
}

// moveOf reports whether a text is the path of one of the files. They may have been moved or copied since a job has
// read them, so their paths began with then, and begin with now.
func (d *dataset) moveOf(text string) (then, now string, ok bool) {
	if !strings.HasPrefix(text, "/") && !storage.IsURL(text) {
		return "", "", false
	}
	longest := ""
	for _, f := range d.Files {
		for i := range len(f.Path) - len(longest) {
			if end := f.Path[i:]; end[0] == '/' && strings.HasSuffix(text, end) {
				longest, now = end, f.Path[:i]
				break
			}
		}
	}
	return strings.TrimSuffix(text, longest), now, longest != ""
}

// errFound ends the search for the first row.
var errFound = errors.New("the first row was read")

// firstText returns the value that a column of text has in the first row; "" for null and for other columns.
func (d *dataset) firstText(ctx context.Context, fsys vfs.FS, column string) (text string, err error) {
	field := d.field(column)
	if field < 0 {
		text, _, _ = hive.Value(d.Files[0].RelPath, column)
		return text, nil
	}
	if _, isString := d.Schema.Root().Field(field).LogicalType().(schema.StringLogicalType); !isString {
		return "", nil
	}
	leaves := d.leaves(field)
	for _, u := range d.units() {
		err := d.eachGroup(ctx, fsys, u, leaves, func(g group) error {
			if g.rows == 0 {
				return nil
			}
			r, err := g.readLeaf(leaves[0], nil)
			if err != nil {
				return err
			}
			v, err := r.Next(1)
			if err != nil {
				return err
			}
			value, _ := v.Value(0)
			text = string(value)
			return errFound
		})
		if errors.Is(err, errFound) {
			return text, nil
		} else if err != nil {
			return "", err
		}
	}
	return "", nil
}
