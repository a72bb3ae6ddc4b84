package sqlcatalog

import (
	"cmp"
	"context"
)

// Survey describes the database that is about to get a table.
type Survey struct {
	// Place names the database, without secrets. Catalog is the value of catalog_name.
	Place, Catalog string
	// Missing reports that there is no such file, or that no client has ever set up a catalog in the database.
	Missing bool
	// HasCatalog reports that Catalog has a table or a namespace.
	HasCatalog bool
	// Foreign are the tables of the other catalogs.
	Foreign []Listed
}

// Listed is a table with the location of its metadata file.
type Listed struct{ Catalog, Name, Location string }

// Survey examines the database, and creates nothing.
func (r *Row) Survey(ctx context.Context) (Survey, error) {
	s := Survey{Place: r.catalog.db.place(), Catalog: cmp.Or(r.catalog.config.Name, defaultName), Missing: true}
	err := r.catalog.use(ctx, "list the tables", false, func(ctx context.Context, conn connection, catalog string) error {
		shape, err := conn.query(ctx, shapeQuery)
		if len(shape) == 0 {
			return err
		}
		s.Catalog, s.Missing = catalog, false
		names, err := conn.query(ctx, "SELECT catalog_name FROM iceberg_tables WHERE catalog_name = $1 UNION "+
			"SELECT catalog_name FROM iceberg_namespace_properties WHERE catalog_name = $1", catalog)
		if err != nil {
			return err
		}
		s.HasCatalog = len(names) > 0
		rows, err := conn.query(ctx, "SELECT * FROM iceberg_tables WHERE catalog_name <> $1 ORDER BY 1, 2, 3", catalog)
		for _, row := range rows {
			s.Foreign = append(s.Foreign, Listed{Catalog: row["catalog_name"],
				Name: row["table_namespace"] + "." + row["table_name"], Location: row["metadata_location"]})
		}
		return err
	})
	return s, err
}
