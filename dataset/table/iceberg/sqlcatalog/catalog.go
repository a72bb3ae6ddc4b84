// Package sqlcatalog reads and swaps the locations of Iceberg's metadata files in SQLite or PostgreSQL.
//
// The database has the tables of pyiceberg's SqlCatalog and of Java's JdbcCatalog, with or without the column
// iceberg_type. Errors have a *restcatalog.Error with the status that a REST catalog would answer.
package sqlcatalog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// callTime limits one use of the database, including the wait for its locks.
const callTime = time.Minute

// record is a row by the names of its columns. Null is "".
type record map[string]string

// connection is an open database. It never repeats a statement. A table that does not exist has no rows.
type connection interface {
	// query and exec take the arguments $1, $2 and so on, which must first occur in that order.
	query(ctx context.Context, statement string, args ...string) ([]record, error)
	exec(ctx context.Context, statement string, args ...string) (changedRows int64, err error)
	Close() error
}

// database is a kind of database at an address.
type database interface {
	// open returns a connection that ends with the context. Only create lets it make a new file.
	open(ctx context.Context, create bool) (connection, error)
	// statusOf classifies an error of open or of a connection.
	statusOf(error) int
	// place names the database in messages, without secrets.
	place() string
}

// errNoDatabase is the error of open for a file that does not exist. Such a catalog is empty.
var errNoDatabase = errors.New("the database does not exist")

// Catalog is a catalog in a database. It may be used concurrently. Each call opens its own connection: a job makes only
// a few, with long pauses in which a server would close an idle one.
type Catalog struct {
	config restcatalog.Config
	db     database
	// warehouse is the directory of new namespaces; "" if none is known.
	warehouse string
	answered  atomic.Bool
}

// Open returns the catalog of a configuration for which IsSQL holds. It does not connect yet.
func Open(c restcatalog.Config) (_ *Catalog, err error) {
	catalog := &Catalog{config: c, warehouse: c.Property("warehouse")}
	if uri := c.Property("uri"); restcatalog.DatabaseOf(uri) == restcatalog.SQLite {
		var file sqliteFile
		file, err = parseSQLite(uri)
		catalog.db, catalog.warehouse = file, cmp.Or(catalog.warehouse, file.directory())
	} else {
		catalog.db, err = parsePostgres(uri)
	}
	if err != nil {
		return nil, model.Failf(model.ReasonUser, "catalog %s: %w", c.URI, err)
	}
	return catalog, nil
}

// use calls do with a connection and the value of catalog_name. It does nothing if the database is a missing file.
func (c *Catalog) use(ctx context.Context, action string, create bool,
	do func(context.Context, connection, string) error) error {
	ctx, cancel := context.WithTimeout(ctx, callTime)
	defer cancel()
	conn, err := c.db.open(ctx, create)
	if errors.Is(err, errNoDatabase) {
		return nil
	}
	if err != nil {
		return c.failure(action, err)
	}
	c.answered.Store(true)
	defer func() { _ = conn.Close() }() // each statement has committed by itself
	name, err := c.nameIn(ctx, conn)
	if err == nil {
		err = do(ctx, conn, name)
	}
	if err != nil {
		return c.failure(action, err)
	}
	return nil
}

// errSeveral reports that a URI does not identify a catalog.
var errSeveral = errors.New("the database has several catalogs")

// defaultName is the name of a new catalog that is given by its URI.
const defaultName = "default"

// nameIn returns the value of catalog_name. A URI stands for the only catalog in its database.
func (c *Catalog) nameIn(ctx context.Context, conn connection) (string, error) {
	if c.config.Name != "" {
		return c.config.Name, nil
	}
	found, err := conn.query(ctx, "SELECT catalog_name FROM iceberg_tables UNION "+
		"SELECT catalog_name FROM iceberg_namespace_properties ORDER BY 1")
	switch names := column(found, "catalog_name"); {
	case len(names) > 1:
		return "", fmt.Errorf("%w (%s). Put the uri under one of these names in ~/.pyiceberg.yaml, and give the name",
			errSeveral, model.NameSome(names))
	case len(names) == 1:
		return names[0], nil
	}
	return defaultName, err
}

func (c *Catalog) failure(action string, err error) error {
	status := http.StatusBadRequest
	if !errors.Is(err, errSeveral) {
		status = c.db.statusOf(err)
	}
	text := strings.ReplaceAll(err.Error(), "\n\t", " ") // the driver has a line for each try
	return model.Failf(model.ReasonUser, "catalog %s: cannot %s: %w", c.config.URI, action,
		restcatalog.NewError(status, text).Because(err, c.answered.Load()))
}

// Connect returns an error if the database cannot be used.
func (c *Catalog) Connect(ctx context.Context) error {
	return c.use(ctx, "connect", false, func(context.Context, connection, string) error { return nil })
}

// Close does nothing, because no connection stays open.
func (c *Catalog) Close() {}

// Namespaces returns the namespaces with tables directly below one, or the top ones for none.
func (c *Catalog) Namespaces(ctx context.Context, parent []string) (found [][]string, err error) {
	err = c.use(ctx, "list the namespaces", false, func(ctx context.Context, conn connection, catalog string) error {
		rows, err := conn.query(ctx, "SELECT DISTINCT table_namespace FROM iceberg_tables WHERE catalog_name = $1", catalog)
		for _, name := range column(rows, "table_namespace") {
			if levels := strings.Split(name, "."); len(levels) > len(parent) && slices.Equal(levels[:len(parent)], parent) {
				found = append(found, levels[:len(parent)+1])
			}
		}
		return err
	})
	slices.SortFunc(found, slices.Compare)
	return slices.CompactFunc(found, slices.Equal), err
}

// Tables returns the last levels of the names of the tables in a namespace.
func (c *Catalog) Tables(ctx context.Context, namespace []string) (found []string, err error) {
	name := strings.Join(namespace, ".")
	err = c.use(ctx, "list the tables of "+name, false, func(ctx context.Context, conn connection, catalog string) error {
		rows, err := conn.query(ctx, "SELECT * FROM iceberg_tables WHERE catalog_name = $1 AND table_namespace = $2",
			catalog, name)
		found = column(slices.DeleteFunc(rows, isView), "table_name")
		return err
	})
	return found, err
}

// isView reports whether a row of iceberg_tables is no table. Rows from before the column iceberg_type are tables.
func isView(r record) bool { return cmp.Or(r["iceberg_type"], "TABLE") != "TABLE" }

func column(rows []record, name string) []string {
	return lists.Of(rows, func(r record) string { return r[name] })
}
