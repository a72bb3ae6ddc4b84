package sqlcatalog

import (
	"context"
	"strings"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
	"github.com/sluice-engine/sluice/model"
)

// definitions create a catalog in an empty database, with the names and types that its other clients expect.
var definitions = []string{
	`CREATE TABLE IF NOT EXISTS iceberg_namespace_properties (
		catalog_name VARCHAR(255) NOT NULL, namespace VARCHAR(255) NOT NULL, property_key VARCHAR(255) NOT NULL,
		property_value VARCHAR(1000), PRIMARY KEY (catalog_name, namespace, property_key))`,
	`CREATE TABLE IF NOT EXISTS iceberg_tables (
		catalog_name VARCHAR(255) NOT NULL, table_namespace VARCHAR(255) NOT NULL, table_name VARCHAR(255) NOT NULL,
		metadata_location VARCHAR(1000), previous_metadata_location VARCHAR(1000), iceberg_type VARCHAR(5),
		PRIMARY KEY (catalog_name, table_namespace, table_name))`,
}

// Row is the row of one table in a catalog. It need not exist.
type Row struct {
	catalog          *Catalog
	namespace, table string
}

// OpenRow returns the row of a table. It does not connect yet.
func OpenRow(c restcatalog.Config, name string) (*Row, error) {
	levels, table, err := restcatalog.ParseName(name)
	if err != nil {
		return nil, err
	}
	catalog, err := Open(c)
	if err != nil {
		return nil, err
	}
	return &Row{catalog: catalog, namespace: strings.Join(levels, "."), table: table}, nil
}

func (r *Row) name() string { return r.namespace + "." + r.table }

// Current returns the location of the current metadata file; "" if there is no such table.
func (r *Row) Current(ctx context.Context) (location string, view bool, err error) {
	err = r.catalog.use(ctx, "load "+r.name(), false, func(ctx context.Context, conn connection, catalog string) error {
		rows, err := conn.query(ctx,
			"SELECT * FROM iceberg_tables WHERE catalog_name = $1 AND table_namespace = $2 AND table_name = $3",
			catalog, r.namespace, r.table)
		if len(rows) == 0 {
			return err
		}
		view = isView(rows[0])
		if !view {
			location = rows[0]["metadata_location"]
		}
		return nil
	})
	return location, view, err
}

// Others returns the names of the tables in all other rows, by the locations of their metadata files. Those of other
// catalogs begin with the catalog's name.
func (r *Row) Others(ctx context.Context) (map[string]string, error) {
	others := map[string]string{}
	err := r.catalog.use(ctx, "list the tables", false, func(ctx context.Context, conn connection, catalog string) error {
		rows, err := conn.query(ctx,
			"SELECT catalog_name, table_namespace, table_name, metadata_location FROM iceberg_tables")
		for _, row := range rows {
			switch name := row["table_namespace"] + "." + row["table_name"]; {
			case row["catalog_name"] != catalog:
				others[row["metadata_location"]] = row["catalog_name"] + "." + name
			case name != r.name():
				others[row["metadata_location"]] = name
			}
		}
		return err
	})
	return others, err
}

// Swap sets the location if it still is old, by one statement. If old is "", it adds the row unless the name is taken.
func (r *Row) Swap(ctx context.Context, old, next string) (swapped bool, err error) {
	var changed int64
	err = r.catalog.use(ctx, "commit to "+r.name(), old == "",
		func(ctx context.Context, conn connection, catalog string) (err error) {
			if old == "" {
				changed, err = r.insert(ctx, conn, catalog, next)
				return err
			}
			changed, err = conn.exec(ctx, "UPDATE iceberg_tables SET metadata_location = $1, previous_metadata_location = $2 "+
				"WHERE catalog_name = $3 AND table_namespace = $4 AND table_name = $5 AND metadata_location = $6",
				next, old, catalog, r.namespace, r.table, old)
			return err
		})
	return changed > 0, err
}

// shapeQuery gives a row of nulls if iceberg_tables exists, which shows its columns.
const shapeQuery = "SELECT t.* FROM (SELECT 1) one LEFT JOIN iceberg_tables t ON 1 = 0"

// SetUp creates the database and the tables of a catalog, unless they exist.
func (r *Row) SetUp(ctx context.Context) error {
	return r.catalog.use(ctx, "create "+r.name(), true, func(ctx context.Context, conn connection, _ string) error {
		_, err := r.setUp(ctx, conn)
		return err
	})
}

// setUp reports whether iceberg_tables has the column iceberg_type.
func (r *Row) setUp(ctx context.Context, conn connection) (typed bool, _ error) {
	shape, err := conn.query(ctx, shapeQuery)
	if err != nil {
		return false, err
	}
	if len(shape) > 0 {
		_, typed = shape[0]["iceberg_type"]
		return typed, nil
	}
	if !strings.EqualFold(r.catalog.config.Property("init_catalog_tables"), "false") {
		for _, definition := range definitions {
			if _, err := conn.exec(ctx, definition); err != nil {
				return false, err
			}
		}
	}
	return true, nil
}

// insert needs no row for the namespace: for all clients it exists as long as it has a table.
func (r *Row) insert(ctx context.Context, conn connection, catalog, location string) (int64, error) {
	typed, err := r.setUp(ctx, conn)
	if err != nil {
		return 0, err
	}
	columns, values := "catalog_name, table_namespace, table_name, metadata_location", "$1, $2, $3, $4"
	if typed {
		columns, values = columns+", iceberg_type", values+", 'TABLE'"
	}
	return conn.exec(ctx, "INSERT INTO iceberg_tables ("+columns+") VALUES ("+values+") ON CONFLICT DO NOTHING",
		catalog, r.namespace, r.table, location)
}

// NewLocation returns the directory that pyiceberg gives to a new table: below the location of its namespace, or else
// in the warehouse.
func (r *Row) NewLocation(ctx context.Context) (string, error) {
	c := r.catalog
	if strings.Contains(r.name(), "/") { // it could lead into another table
		return "", model.Failf(model.ReasonUser, "table %s: the name of a new table becomes its directory: remove the /",
			r.name())
	}
	var own []string
	err := c.use(ctx, "load the namespace "+r.namespace, false,
		func(ctx context.Context, conn connection, catalog string) error {
			rows, err := conn.query(ctx, "SELECT property_value FROM iceberg_namespace_properties "+
				"WHERE catalog_name = $1 AND namespace = $2 AND property_key = 'location'", catalog, r.namespace)
			own = column(rows, "property_value")
			return err
		})
	switch {
	case err != nil:
		return "", err
	case len(own) > 0 && own[0] != "":
		return strings.TrimRight(own[0], "/") + "/" + r.table, nil
	case c.warehouse == "":
		return "", model.Failf(model.ReasonUser, "catalog %s: it has no place for the new table %s: add warehouse to its "+
			"configuration, with a directory or a URL", c.config.URI, r.name())
	}
	return strings.TrimRight(c.warehouse, "/") + "/" + r.namespace + "/" + r.table, nil
}

// Warehouse returns the directory of new namespaces; "" if none is known.
func (r *Row) Warehouse() string { return r.catalog.warehouse }
