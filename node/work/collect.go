package work

import (
	"context"
	"errors"

	"github.com/sluice-engine/sluice/dataset/glue"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/tablejob"
	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/locate"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// tableSweep ends the dead jobs in tables, and collects the results.
type tableSweep struct {
	fsys    vfs.FS
	catalog string
	// name is that of the only table in the catalog. If it is "", each record has a name.
	name  string
	sweep publish.Sweep

	left []publish.Leftover
	err  error
}

// collect handles the directory of a table, or any other one.
func (t *tableSweep) collect(ctx context.Context, dir string) {
	left, err := tablejob.Collect(ctx, readfs.TableStore(t.fsys), dir, t.open, t.sweep)
	t.left, t.err = append(t.left, left...), errors.Join(t.err, err)
}

func (t *tableSweep) open(ref locate.Ref) (*locate.Opened, error) {
	if ref.Format == model.TableIceberg && t.catalog == "" {
		return nil, model.Failf(model.ReasonUser,
			"only the catalog of the Iceberg table %s shows whether the job has committed: give --catalog", ref.Name)
	}
	if ref.Format == model.TableIceberg && t.name != "" {
		ref.Name = t.name // it may have been renamed
	}
	return locate.Open(t.fsys, &model.JobSpec{Catalog: t.catalog}, ref)
}

// CollectAt ends the dead jobs in a table, whose records are in a directory; see tablejob.Home.
func CollectAt(ctx context.Context, fsys vfs.FS, home string, ref locate.Ref, catalog string,
	s publish.Sweep) ([]publish.Leftover, error) {
	t := &tableSweep{fsys: fsys, catalog: catalog, name: ref.Name, sweep: s}
	t.collect(ctx, home)
	return t.left, t.err
}

// orDirectory adds the way on to the error about a missing table.
func orDirectory(err error) error {
	if !errors.Is(err, table.ErrNoTable) {
		return err
	}
	return model.Failf(model.ReasonUser,
		"%w; if a job has died before it created the table, give the directory of the table instead", err)
}

// CollectTable finishes or undoes what dead jobs left in a table of a catalog. It asks the catalog for the directory
// with their records.
func CollectTable(ctx context.Context, local vfs.FS, name, catalog string,
	s publish.Sweep) ([]publish.Leftover, error) {
	inGlue, err := glue.Find(catalog, nil)
	if inGlue != nil {
		var found *glue.Table
		if found, err = inGlue.Table(ctx, name); err == nil && found.Format != model.TableIceberg {
			return Collect(ctx, local, found.Location, catalog, s)
		}
	}
	if err != nil {
		return nil, orDirectory(err)
	}
	t := &tableSweep{catalog: catalog, name: name, sweep: s}
	_, err = Reading(ctx, local, CollectMemory, func(fsys vfs.FS) (err error) {
		t.fsys = fsys
		opened, err := t.open(locate.Ref{Format: model.TableIceberg})
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, opened.Close()) }()
		snapshot, err := opened.Read(ctx, table.ReadOptions{NoFiles: true, NoList: true})
		if err == nil {
			t.collect(ctx, tablejob.Home(snapshot))
		}
		return orDirectory(err)
	})
	return t.left, errors.Join(err, t.err)
}
