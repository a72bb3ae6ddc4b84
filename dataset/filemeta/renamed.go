package filemeta

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// Renamed returns the footer of a file with the names that a job has for its columns, in the schema and in the
// metadata.
func Renamed(f *parquet.File, renames model.Renames) (*parquet.File, error) {
	if len(renames) == 0 {
		return f, nil
	}
	renames = renames.In(parquet.ColumnNames(f.Schema()))
	sc, err := unify.Renamed(f.Schema(), renames)
	if err != nil {
		return nil, err
	}
	kv := pairsOf(f.KeyValue()).renamed(renames).list(f.KeyValue().Keys())
	return f.WithNames(sc, kv, renames.OfAll(f.Simplified())), nil
}

// WithRenamedMetadata returns an Arrow schema whose metadata have the names that a job has for the columns.
func WithRenamedMetadata(sc *arrow.Schema, renames model.Renames) *arrow.Schema {
	if len(renames) == 0 {
		return sc
	}
	own := sc.Metadata()
	renamed := pairs(own.ToMap()).renamed(renames)
	keys := slices.DeleteFunc(slices.Clone(own.Keys()), func(key string) bool { _, has := renamed[key]; return !has })
	meta := arrow.NewMetadata(keys, lists.Of(keys, func(key string) string { return renamed[key] }))
	return arrow.NewSchema(sc.Fields(), &meta)
}

// renamed returns the metadata with other names of columns. It leaves out the schemas and classes of Avro, Protocol
// Buffers and Thrift, with which their readers would look for the old names, and an Arrow schema that it cannot read.
func (p pairs) renamed(renames model.Renames) pairs {
	out := make(pairs, len(p))
	for key, value := range p {
		switch key {
		case keyArrow, keyPartitions:
			if a := decodeArrow(value); a.known() {
				out[key] = encodeArrow(WithRenamedMetadata(record.Renamed(a.schema, renames), renames))
			}
		case keyPandas, keySparkRow, keyGeo:
			if o := decodeJSON(value); o != nil {
				renameIn[key](o, renames)
				out[key] = encodeJSON(o)
			}
		default:
			if !slices.Contains(describing, key) {
				out[key] = value
			}
		}
	}
	return out
}

// renameIn changes the names of columns in the JSON of a key.
var renameIn = map[string]func(object, model.Renames){
	keySparkRow: func(o object, renames model.Renames) {
		for _, f := range objects(o["fields"]) {
			renameMember(f, "name", renames)
		}
	},
	keyPandas: renameInPandas,
	keyGeo:    renameInGeo,
}

// renameMember changes a member of an object if it is the name of a column.
func renameMember(o object, key string, renames model.Renames) {
	if name, ok := o[key].(string); ok {
		o[key] = renames.Of(name)
	}
}

func renameInPandas(o object, renames model.Renames) {
	for _, c := range objects(o["columns"]) {
		stored, has := c["field_name"].(string)
		if !has {
			renameMember(c, "name", renames)
		} else if name := renames.Of(stored); name != stored {
			c["field_name"], c["name"] = name, name
			o["column_indexes"] = []any{} // it describes the type of the names, which can be numbers
		}
	}
	index, _ := o["index_columns"].([]any)
	for i, v := range index {
		if name, ok := v.(string); ok {
			index[i] = renames.Of(name)
		}
	}
}

func renameInGeo(o object, renames model.Renames) {
	renameMember(o, "primary_column", renames)
	columns, ok := o["columns"].(object)
	if !ok {
		return
	}
	renamed := object{}
	for name, v := range columns {
		renamed[renames.Of(name)] = v
		column, _ := v.(object)
		covering, _ := column["covering"].(object)
		box, _ := covering["bbox"].(object)
		for _, corner := range box { // the path of a field, such as ["bbox", "xmin"]
			if path, _ := corner.([]any); len(path) > 0 {
				top, _ := path[0].(string)
				path[0] = renames.Of(top)
			}
		}
	}
	o["columns"] = renamed
}
