package gluetest

import (
	"cmp"
	"strings"
)

// Table describes a table as Athena would create it.
type Table struct {
	Name     string // "db.name"
	Location string
	Format   string // "parquet", which is the default, "csv", "opencsv", "json" or "orc"
	// Columns and PartitionKeys have the form "name type".
	Columns, PartitionKeys []string
	// Parameters belong to the table. With "csv", the delimiter is a comma unless SerdeParameters are given.
	Parameters, SerdeParameters map[string]string
	Buckets                     int    // by the first column; 0 for none
	Type                        string // the default is "EXTERNAL_TABLE"
}

// classes are the Java classes by which Hive knows a format.
type classes struct{ input, output, serde string }

const (
	hiveIO     = "org.apache.hadoop.hive.ql.io."
	textInput  = "org.apache.hadoop.mapred.TextInputFormat"
	textOutput = hiveIO + "HiveIgnoreKeyTextOutputFormat"
)

var formats = map[string]classes{
	"parquet": {hiveIO + "parquet.MapredParquetInputFormat", hiveIO + "parquet.MapredParquetOutputFormat",
		hiveIO + "parquet.serde.ParquetHiveSerDe"},
	"orc":     {hiveIO + "orc.OrcInputFormat", hiveIO + "orc.OrcOutputFormat", hiveIO + "orc.OrcSerde"},
	"csv":     {textInput, textOutput, "org.apache.hadoop.hive.serde2.lazy.LazySimpleSerDe"},
	"opencsv": {textInput, textOutput, "org.apache.hadoop.hive.serde2.OpenCSVSerde"},
	"json":    {textInput, textOutput, "org.openx.data.jsonserde.JsonSerDe"},
}

// AddDatabase creates a database, or changes its location, which may be empty.
func (s *Server) AddDatabase(name, location string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	d := s.ensureDatabase(name)
	delete(d.fields, "LocationUri")
	if location != "" {
		d.fields["LocationUri"] = location
	}
}

func (s *Server) ensureDatabase(name string) *database {
	name = strings.ToLower(name)
	if s.databases[name] == nil {
		s.databases[name] = &database{fields: Object{"Name": name, "CatalogId": Account}, tables: map[string]*table{}}
	}
	return s.databases[name]
}

// AddTable creates a table, and its database if that is missing.
func (s *Server) AddTable(t Table) {
	s.tb.Helper()
	format, ok := formats[cmp.Or(t.Format, "parquet")]
	if !ok {
		s.tb.Fatalf("gluetest: unknown format %q", t.Format)
	}
	if t.Format == "csv" && t.SerdeParameters == nil {
		t.SerdeParameters = map[string]string{"field.delim": ",", "serialization.format": ","}
	}
	columns := parseColumns(t.Columns)
	descriptor := Object{"Location": t.Location, "Columns": columns, "NumberOfBuckets": cmp.Or(t.Buckets, -1),
		"InputFormat": format.input, "OutputFormat": format.output,
		"SerdeInfo": Object{"SerializationLibrary": format.serde, "Parameters": t.SerdeParameters},
		"SkewedInfo": Object{"SkewedColumnNames": []any{}, "SkewedColumnValues": []any{},
			"SkewedColumnValueLocationMaps": Object{}}}
	if t.Buckets > 0 {
		descriptor["BucketColumns"] = []any{columns[0]["Name"]}
	}
	db, name, _ := strings.Cut(t.Name, ".")
	input := Object{"Name": name, "TableType": cmp.Or(t.Type, "EXTERNAL_TABLE"), "Parameters": t.Parameters,
		"PartitionKeys": parseColumns(t.PartitionKeys), "StorageDescriptor": descriptor}
	s.mu.Lock()
	defer s.mu.Unlock()
	_, failed := s.ensureDatabase(db).createTable(request{fields: Object{"TableInput": input}})
	s.must(failed)
}

func parseColumns(columns []string) []Object {
	parsed := []Object{}
	for _, column := range columns {
		name, typ, _ := strings.Cut(column, " ")
		parsed = append(parsed, Object{"Name": name, "Type": typ})
	}
	return parsed
}

// Table returns a copy of what GetTable answers for "db.name", or nil if there is no such table.
func (s *Server) Table(name string) Object {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, t, failed := s.find(name)
	if failed != nil {
		return nil
	}
	return clone(t.fields)
}

// EditTable stores a new version of a table. The function gets a copy, and must not call the server.
func (s *Server) EditTable(name string, edit func(table Object)) {
	s.tb.Helper()
	s.with(name, func(d *database, t *table) *failure {
		fields := clone(t.fields)
		edit(fields)
		return d.store(t, fields)
	})
}

// Columns returns the columns of a table as "name type", without its partition keys.
func (s *Server) Columns(name string) []string { return showColumns(columnsOf(s.Table(name))) }

// PartitionKeys returns the partition keys of a table as "name type".
func (s *Server) PartitionKeys(name string) []string {
	return showColumns(objects(s.Table(name)["PartitionKeys"]))
}

func showColumns(columns []Object) []string {
	var shown []string
	for _, column := range columns {
		shown = append(shown, text(column["Name"])+" "+text(column["Type"]))
	}
	return shown
}

// AddPartition registers a partition with a copy of the table's storage descriptor.
func (s *Server) AddPartition(name, location string, values ...string) {
	s.tb.Helper()
	s.with(name, func(_ *database, t *table) *failure {
		input := clone(Object{"Values": values, "StorageDescriptor": descriptorOf(t.fields)})
		descriptorOf(input)["Location"] = location
		return t.create(input)
	})
}

// DropPartition removes a partition from the catalog.
func (s *Server) DropPartition(name string, values ...string) {
	s.tb.Helper()
	s.with(name, func(_ *database, t *table) *failure { return t.drop(clone(Object{"Values": values})) })
}

// Partition returns a copy of what GetPartition answers, or nil if the table has no such partition.
func (s *Server) Partition(name string, values ...string) (partition Object) {
	s.tb.Helper()
	s.with(name, func(_ *database, t *table) *failure {
		partition = clone(t.partitions[keyOf(values)])
		return nil
	})
	return partition
}

// Partitions maps the values of each partition of a table, joined by commas, to its location.
func (s *Server) Partitions(name string) map[string]string {
	s.tb.Helper()
	locations := map[string]string{}
	s.with(name, func(_ *database, t *table) *failure {
		for _, partition := range t.partitions {
			locations[strings.Join(texts(partition["Values"]), ",")] = locationOf(partition)
		}
		return nil
	})
	return locations
}

func (s *Server) find(name string) (*database, *table, *failure) {
	db, name, _ := strings.Cut(name, ".")
	d, failed := s.database(db)
	if failed != nil {
		return nil, nil, failed
	}
	t, failed := d.table(name)
	return d, t, failed
}

func (s *Server) with(name string, use func(*database, *table) *failure) {
	s.tb.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	d, t, failed := s.find(name)
	if failed == nil {
		failed = use(d, t)
	}
	s.must(failed)
}

// must does not stop the test, because a hook runs in a goroutine of the server.
func (s *Server) must(failed *failure) {
	s.tb.Helper()
	if failed != nil {
		s.tb.Errorf("gluetest: %s: %s", failed.code, failed.message)
	}
}
