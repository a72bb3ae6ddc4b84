package iceberg

import (
	"context"
	"encoding/json"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/sqlcatalog"
)

// catalog has the metadata of one table. Its contract is that of restcatalog.Client, so that commits follow the same
// rules in every kind of catalog: an error of a commit has a *restcatalog.Error, which tells a refusal from a missing
// answer.
type catalog interface {
	// Load returns nil if the table does not exist.
	Load(context.Context) (json.RawMessage, error)
	// LoadedFrom returns the location of the metadata file that Load has returned last; "" if it is not known.
	LoadedFrom() string
	IsView(context.Context) bool
	// Stage returns the metadata that a new table would have, and changes nothing.
	Stage(context.Context, restcatalog.Definition) (json.RawMessage, error)
	Commit(context.Context, restcatalog.Commit) error
}

// Open returns a table of a catalog. It sends no request, and the table need not exist.
func Open(c restcatalog.Config, name string, store *table.Store) (*Table, error) {
	if !c.IsSQL() {
		client, err := restcatalog.New(c, name)
		if err != nil {
			return nil, err
		}
		t := newTable(name, c.URI, client, store)
		t.catalog = client
		return t, nil
	}
	row, err := sqlcatalog.OpenRow(c, name)
	if err != nil {
		return nil, err
	}
	t := newTable(name, c.URI, restcatalog.Unconnected(c, name), store)
	t.catalog = &pointerCatalog{table: t, pointer: row}
	return t, nil
}

// OpenFile returns a table that can only be read. location is that of its metadata file, or of a directory for which
// HasVersionHint holds.
func OpenFile(location string, store *table.Store) *Table {
	t := newTable(location, "", restcatalog.Unconnected(restcatalog.Config{}, location), store)
	t.catalog = &fileCatalog{table: t}
	return t
}
