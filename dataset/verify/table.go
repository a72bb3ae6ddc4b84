package verify

import (
	"context"

	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/table/datafile"
	tablesource "github.com/sluice-engine/sluice/dataset/table/source"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// deletesMemory is the budget for the deleted rows of each side.
const deletesMemory = 256 << 20

// tableRows reads the files of a data set that is a table.
type tableRows struct {
	*datafile.Table
	deletes *datafile.Deletes // of dataset.files
	asOf    string            // the state that is read; "" for the current one
	forms   model.Forms       // of its text input
	parts   []string          // see tablesource.Files.TimeParts
}

// openTables opens the sides that are tables. The others are nil.
func openTables(ctx context.Context, fsys vfs.FS, paths [2]string, opt Options) (sides [2]*dataset, err error) {
	var places [2]string
	for i, path := range paths {
		if places[i], err = placeOf(path, opt); err != nil {
			return sides, err
		}
	}
	for i, place := range places {
		if _, inCatalog := model.TableName(place); opt.PlainFiles && !inCatalog {
			continue
		}
		o := tablesource.Options{Paths: []string{place}, Catalog: opt.Catalog, AsOf: opt.AsOf,
			WriterTimeZone: opt.WriterTimeZone}
		if i == 1 && place == places[0] {
			o.AsOf = ""
		}
		files, err := tablesource.Input(ctx, fsys, o)
		if err != nil {
			return sides, err
		}
		if files == nil {
			continue
		}
		if sides[i], err = openTable(ctx, fsys, paths[i], files, opt); err != nil {
			return sides, err
		}
		sides[i].table.asOf = o.AsOf
	}
	if opt.AsOf != "" && sides == [2]*dataset{} {
		return sides, model.Failf(model.ReasonUser,
			"--as-of: neither %s nor %s is read as a table, and files have no earlier states: remove it", paths[0], paths[1])
	}
	return sides, nil
}

// placeOf returns the absolute path of a side, or its name if it is a table in the catalog.
func placeOf(path string, opt Options) (string, error) {
	if _, inCatalog := model.TableName(path); inCatalog && opt.Catalog != "" {
		return path, nil
	}
	return storage.Absolute(path)
}

// openTable reads the footers of the data files of a table, which may have none.
func openTable(ctx context.Context, fsys vfs.FS, path string, files *tablesource.Files, opt Options) (*dataset, error) {
	t, err := datafile.New(files.Reading)
	if err != nil {
		return nil, err
	}
	d := &dataset{path: path, files: files.Found, selected: opt.Select, metadata: filemeta.OfTable(path, t.Schema())}
	all := lists.Of(d.files, func(f parquet.Found) datafile.File { return datafile.File{Path: f.Path, Table: f.Table} })
	d.table = &tableRows{Table: t, parts: files.TimeParts,
		deletes: t.Deletes(all, datafile.Options{FS: fsys, Threads: opt.Threads, MemoryBytes: deletesMemory})}
	d.table.forms, _ = description.FormsOfTable(files.Properties)
	d.addKind(t.Schema(), make([]bool, t.Schema().NumColumns()), 0)
	return d, d.readFooters(ctx, fsys, opt.Threads)
}

// bind returns a file of the data set that is read with its schema, and without the rows that a table has deleted.
func (d *dataset) bind(ctx context.Context, f *parquet.File, file int) (*unify.File, error) {
	found := &d.files[file]
	if d.table == nil {
		as, err := unify.NewFile(f, d.schema, found.RelPath, d.fromPath...)
		if err == nil && d.target != nil {
			d.target.Convert(as)
		}
		return as, err
	}
	as, err := d.table.BindAs(f, found.Table, d.schema)
	if err != nil {
		return nil, err
	}
	return as, d.table.deletes.Apply(ctx, file, as)
}
