package gluetest

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

const (
	maxListed         = 100 // databases or tables on a page
	maxLocationLength = 2056
)

type database struct {
	fields Object
	tables map[string]*table
}

type table struct {
	fields  Object
	version int
	// partitions are stored under their values, joined by a zero byte.
	partitions map[string]Object
}

var databaseOperations = map[string]func(*database, request) (Object, *failure){
	"GetTable":    (*database).getTable,
	"GetTables":   (*database).getTables,
	"CreateTable": (*database).createTable,
	"UpdateTable": (*database).updateTable,
}

func (s *Server) database(name string) (*database, *failure) {
	d := s.databases[strings.ToLower(name)]
	if d == nil {
		return nil, failf(EntityNotFound, "Database %s not found.", name)
	}
	return d, nil
}

func (d *database) table(name string) (*table, *failure) {
	t := d.tables[strings.ToLower(name)]
	if t == nil {
		return nil, failf(EntityNotFound, "Table %s not found.", name)
	}
	return t, nil
}

func (d *database) getTable(r request) (Object, *failure) {
	t, failed := d.table(text(r.fields["Name"]))
	if failed != nil {
		return nil, failed
	}
	return Object{"Table": t.fields}, nil
}

func (d *database) getTables(r request) (Object, *failure) {
	return page(r, "TableList", maxListed, d.tables, func(t *table) Object { return t.fields })
}

func (d *database) createTable(r request) (Object, *failure) {
	input := object(r.fields["TableInput"])
	name := strings.ToLower(text(input["Name"]))
	if name == "" {
		return nil, failf(Validation, "TableInput has no Name.")
	}
	if d.tables[name] != nil {
		return nil, failf(AlreadyExists, "Table already exists.")
	}
	t := &table{version: -1, partitions: map[string]Object{}}
	if failed := d.store(t, input); failed != nil {
		return nil, failed
	}
	d.tables[name] = t
	return Object{}, nil
}

func (d *database) updateTable(r request) (Object, *failure) {
	input := object(r.fields["TableInput"])
	t, failed := d.table(text(input["Name"]))
	if failed != nil {
		return nil, failed
	}
	if version := text(r.fields["VersionId"]); version != "" && version != strconv.Itoa(t.version) {
		return nil, failf(ConcurrentModification, "The table has the version %d, not %s.", t.version, version)
	}
	return Object{}, d.store(t, input)
}

// store makes the input the next version of a table. As in Glue, a field that the input lacks is lost.
func (d *database) store(t *table, input Object) *failure {
	if failed := checkLocation(input); failed != nil {
		return failed
	}
	t.version++
	t.fields = clone(input)
	t.fields["Name"] = strings.ToLower(text(input["Name"]))
	t.fields["DatabaseName"] = d.fields["Name"]
	t.fields["VersionId"] = strconv.Itoa(t.version)
	if t.fields["CatalogId"] == nil {
		t.fields["CatalogId"] = Account
	}
	for _, column := range append(columnsOf(t.fields), objects(t.fields["PartitionKeys"])...) {
		column["Name"] = strings.ToLower(text(column["Name"]))
	}
	return nil
}

func descriptorOf(o Object) Object { return object(o["StorageDescriptor"]) }
func columnsOf(o Object) []Object  { return objects(descriptorOf(o)["Columns"]) }
func locationOf(o Object) string   { return text(descriptorOf(o)["Location"]) }

func checkLocation(o Object) *failure {
	if length := utf8.RuneCountInString(locationOf(o)); length > maxLocationLength {
		return failf(Validation, "A location has %d characters, and may have at most %d.", length, maxLocationLength)
	}
	return nil
}
