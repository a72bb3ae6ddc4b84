package iceberg

import (
	"context"
	"errors"
	"io/fs"
	"slices"

	"github.com/sluice-engine/sluice/dataset/table"
)

// admit refuses a new table if its directory shows that the user has meant an existing one, and has named the wrong
// database or catalog. The files of a dropped or renamed table are no obstacle.
// The result is table.Snapshot.NewCatalog.
func (c *pointerCatalog) admit(ctx context.Context, m *metadata) (newCatalog string, _ error) {
	const separate = "For a separate table, choose another name or warehouse"
	// The listing comes first, because another job creates the database before its first metadata file.
	files, err := c.table.store.List(ctx, m.metadataDir(), "")
	unlisted := errors.Is(err, fs.ErrPermission) || errors.Is(err, errors.ErrUnsupported) // an append needs no such right
	if err != nil && !unlisted {
		return "", err
	}
	hasMetadata := slices.ContainsFunc(files, func(f table.Entry) bool { return metadataName().MatchString(f.Name) })
	db, err := c.pointer.Survey(ctx)
	if err != nil {
		return "", err
	}
	if hasMetadata && db.Missing {
		return "", c.table.refuse("%s already has the metadata of a table, but the database %s does not exist or has "+
			"no catalog. Put the database that lists this table into the catalog's uri; an absolute path of SQLite "+
			"follows four slashes. %s", m.Location, db.Place, separate)
	}
	own := table.NewPlaces(m.metadataDir())
	for _, other := range db.Foreign {
		if file, err := table.Canonical(other.Location); err == nil && (hasMetadata || unlisted) && own.Contain(file) {
			return "", c.table.refuse("it does not exist in the catalog %q, but the database %s lists its directory %s as "+
				"%s in the catalog %q. To write that table, give the catalog this name in .pyiceberg.yaml and in "+
				"--catalog. %s", db.Catalog, db.Place, m.Location, other.Name, other.Catalog, separate)
		}
	}
	if db.HasCatalog {
		return "", nil
	}
	return db.Catalog + " in " + db.Place, nil
}

// checkRelative refuses to write below the current directory, unless the table's metadata was found there.
func (t *Table) checkRelative(m *metadata) error {
	if c, ok := t.catalog.(*pointerCatalog); ok && table.IsRelative(c.loadedFrom) {
		return nil
	}
	for _, dir := range []string{m.dataDir(), m.metadataDir()} {
		if table.IsRelative(dir) {
			return t.refuse("it names the location %q for new files, and it is not known where that path begins: "+
				"make it absolute in the catalog", dir)
		}
	}
	return nil
}
