// Package locate opens the table that an input or the output of a job names.
package locate

import (
	"context"
	"errors"
	"io"
	"strings"

	"github.com/sluice-engine/sluice/dataset/glue"
	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/delta"
	"github.com/sluice-engine/sluice/dataset/table/iceberg"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/sqlcatalog"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/confine"
	"github.com/sluice-engine/sluice/storage/grant"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Ref identifies a table among those of a job.
type Ref struct {
	Format model.TableFormat `json:"format"`
	// Name is the name in the catalog of the job, or the directory of a Delta table.
	Name string `json:"name"`
	// byPath reports that Name is the path of an Iceberg table. Only an input can be one, so it is never stored.
	byPath bool
}

// Output returns the output of a job that is known to be a table. dir is its location.
func Output(spec *model.JobSpec, dir string) Ref {
	if name, inCatalog := spec.InCatalog(spec.Out); inCatalog {
		return Ref{Format: model.TableIceberg, Name: name}
	}
	return DeltaAt(dir)
}

// DeltaAt returns the Delta table in a directory, which may not exist yet.
func DeltaAt(dir string) Ref {
	return Ref{Format: model.TableDelta, Name: strings.TrimSuffix(dir, "/")}
}

// Opened is a table, which must be closed after each use.
type Opened struct {
	table.Table
	Ref
	// Store has the files of the table.
	Store *table.Store
}

// Open opens a table with the catalog and the options of a job. It sends no request. The limits of the file system also
// apply to the catalog.
func Open(fsys vfs.FS, spec *model.JobSpec, ref Ref) (*Opened, error) {
	zone, err := delta.ParseZone(spec.WriterTimeZone)
	if err != nil {
		return nil, err
	}
	o := &Opened{Ref: ref, Store: readfs.TableStore(fsys)}
	if ref.Format == model.TableDelta {
		o.Table = delta.Open(ref.Name, o.Store, delta.Options{
			AssumeSafeWriters: spec.AssumeSafeWriters, WillRegenerateManifest: spec.WillRegenerateManifest, Zone: zone,
		})
		return o, nil
	}
	if ref.byPath {
		o.Table = iceberg.OpenFile(ref.Name, o.Store)
		return o, nil
	}
	config, err := catalogOf(spec.Catalog, o.Store.Guard)
	if err != nil {
		return nil, err
	}
	if o.Table, err = iceberg.Open(config, ref.Name, o.Store); err != nil {
		return nil, err
	}
	o.offerGrants()
	return o, nil
}

// offerGrants makes the buckets of the store use the credentials that a catalog hands out for the table.
func (o *Opened) offerGrants() {
	t, inCatalog := o.Table.(*iceberg.Table)
	buckets, accepts := o.Store.Buckets.(interface{ Accept(grant.Source) })
	if inCatalog && accepts {
		buckets.Accept(t.Grants())
	}
}

// Connect obtains the credentials for the directory of the table, if its catalog may hand out some. Read does that,
// too.
func (o *Opened) Connect(ctx context.Context) error {
	if o.Format != model.TableIceberg || o.Store.Guard != nil {
		return nil
	}
	if _, err := o.Read(ctx, table.ReadOptions{NoFiles: true, NoList: true}); !errors.Is(err, table.ErrNoTable) {
		return err
	}
	return nil
}

// Establish returns the snapshot on which a planned job commits. It differs from the planned one if the table had to be
// created first; see iceberg.Table.Establish.
func (o *Opened) Establish(ctx context.Context, planned *table.Snapshot) (*table.Snapshot, error) {
	if t, inCatalog := o.Table.(*iceberg.Table); inCatalog && planned.Base.New {
		return t.Establish(ctx, planned)
	}
	return planned, nil
}

// Lister lists a catalog. It may be used concurrently, and a missing namespace is empty.
type Lister interface {
	// Connect returns an error if the catalog cannot be used at all.
	Connect(ctx context.Context) error
	// Namespaces returns the namespaces directly below one, or the top ones for none.
	Namespaces(ctx context.Context, parent []string) ([][]string, error)
	// Tables returns the last levels of the names of the tables in a namespace.
	Tables(ctx context.Context, namespace []string) ([]string, error)
	Close()
}

// ListCatalog returns a lister for the catalog of a job. It shares its connection and its token with the tables.
func ListCatalog(catalog string) (Lister, error) {
	if inGlue, err := glue.Find(catalog, nil); inGlue != nil || err != nil {
		return inGlue, err
	}
	config, err := catalogOf(catalog, nil)
	switch {
	case err != nil:
		return nil, err
	case config.IsSQL():
		return sqlcatalog.Open(config)
	}
	return restcatalog.NewLister(config)
}

// catalogs belongs to the process, as the transport of package http does: the steps of a job open their tables
// independently of each other.
var catalogs restcatalog.Pool

// catalogOf resolves the catalog of a job. guard is nil outside of a cluster.
func catalogOf(catalog string, guard *confine.Guard) (restcatalog.Config, error) {
	var config restcatalog.Config
	inGlue, err := glue.Find(catalog, guard)
	switch {
	case err != nil:
	case inGlue != nil:
		config, err = inGlue.Iceberg()
	default:
		config, err = restcatalog.Resolve(catalog)
	}
	config.Pool = &catalogs
	if err != nil || guard == nil {
		return config, err
	}
	config.OwnCredentials = true
	switch {
	case !restcatalog.IsURI(catalog):
	case config.IsSQL(): // SQLite opens its files itself, so no limit of the cluster would apply to them
		err = model.Failf(model.ReasonUser, "--catalog: a cluster opens no database by its URI: give the name of a "+
			"catalog that its coordinators have in their configuration")
	default:
		config.Allow = guard.CheckCatalog
		err = guard.CheckCatalog(catalog)
	}
	return config, err
}

// Use makes the table reach its files by another file system, because the earlier one has been closed.
func (o *Opened) Use(fsys vfs.FS) {
	*o.Store = *readfs.TableStore(fsys)
	o.offerGrants()
}

// Close releases the connections of the table. A later call opens them again.
func (o *Opened) Close() error {
	if c, ok := o.Table.(io.Closer); ok {
		return c.Close()
	}
	return nil
}
