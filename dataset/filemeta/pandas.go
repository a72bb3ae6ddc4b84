package filemeta

import (
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet/schema"
)

// The key pandas contains a JSON object with the dtype of each column, and the index columns of the data frame.

// pandasColumns is a decoded value of the key. The zero value stands for a file without it.
type pandasColumns struct {
	all     object
	columns map[string]object // by the name in the file
}

func decodePandas(value string) pandasColumns {
	p := pandasColumns{all: decodeJSON(value), columns: map[string]object{}}
	for _, c := range objects(p.all["columns"]) {
		name, ok := c["field_name"].(string)
		if !ok {
			name = text(c, "name")
		}
		p.columns[name] = c
	}
	return p
}

// withIndexOf returns the description with the index columns of another one.
func (p pandasColumns) withIndexOf(other pandasColumns) pandasColumns {
	if other.all != nil {
		p.all = clone(p.all)
		p.all["index_columns"] = other.all["index_columns"]
	}
	return p
}

// withoutRange removes an index that is stored as a range of numbers and not as a column, because it numbers the rows
// of a single file. stated reports whether the index had a name, a start or a step, which are lost.
func withoutRange(value string) (rest string, stated bool) {
	p := decodeJSON(value)
	index, ok := p["index_columns"].([]any)
	if !ok {
		return value, false
	}
	for _, v := range index {
		if r, isRange := v.(object); isRange {
			stated = stated || r["name"] != nil || encodeJSON(r["start"]) != "0" || encodeJSON(r["step"]) != "1"
		}
	}
	columns := slices.DeleteFunc(slices.Clone(index), func(v any) bool { _, isRange := v.(object); return isRange })
	if len(columns) == len(index) {
		return value, false
	}
	p["index_columns"] = columns
	return encodeJSON(p), stated
}

// joinPandas returns "" if no file has the key. types are the Arrow types of the output, nil if they are not known.
func joinPandas(want *schema.Schema, from []*source, types *arrow.Schema) string {
	var all []object
	for _, s := range from {
		if s.pandas.all != nil {
			all = append(all, s.pandas.all)
		}
	}
	if len(all) == 0 {
		return ""
	}
	out := clone(all[0])
	columns := []any{}
	complete := true
	for i := range want.Root().NumFields() {
		n := want.Root().Field(i)
		if c := pandasColumn(n, from, types); c != nil {
			columns = append(columns, c)
		} else {
			complete = false
		}
	}
	out["columns"] = columns
	out["index_columns"] = pandasIndex(want, from)
	out["partition_columns"] = []any{}
	for _, key := range []string{"attributes", "column_indexes"} {
		if slices.ContainsFunc(all, func(p object) bool { return !reflect.DeepEqual(p[key], all[0][key]) }) {
			delete(out, key)
		}
	}
	if !complete || out["column_indexes"] == nil { // it describes the type of the column names, which may be text now
		out["column_indexes"] = []any{}
	}
	if _, ok := all[0]["partition_columns"]; !ok {
		delete(out, "partition_columns")
	}
	return encodeJSON(out)
}

// pandasIndex returns the index columns if all files have the same ones, and the output contains them.
func pandasIndex(want *schema.Schema, from []*source) []any {
	var first []any
	for i, s := range from {
		index, _ := s.pandas.all["index_columns"].([]any)
		if i == 0 {
			first = index
		}
		if !reflect.DeepEqual(first, index) {
			return []any{}
		}
	}
	out := []any{}
	for _, v := range first {
		if name, ok := v.(string); ok && want.Root().FieldIndexByName(name) >= 0 {
			out = append(out, name)
		}
	}
	return out
}

// pandasColumn joins the descriptions of a column. It returns nil if they differ: then pandas uses the column's own
// type.
func pandasColumn(n schema.Node, from []*source, types *arrow.Schema) object {
	var out object
	for _, s := range from {
		own := s.field(n.Name())
		if own == nil {
			continue
		}
		c := s.pandas.columns[own.Name()]
		if c != nil && !sameDtype(own, n) {
			c = retyped(c, n)
		}
		switch {
		case c == nil:
			return nil
		case out == nil:
			out = c
			continue
		}
		dtype, ok := widerDtype(text(out, "numpy_type"), text(c, "numpy_type"))
		if !ok || text(out, "name") != text(c, "name") {
			return nil
		}
		if dtype != text(out, "numpy_type") {
			out = c
		}
	}
	if out != nil && text(out, "pandas_type") == "datetimetz" {
		out = inZone(out, n.Name(), types)
	}
	return out
}

// inZone sets the time zone to that of the Arrow schema, because pandas converts timestamps to the zone in this key.
func inZone(c object, name string, types *arrow.Schema) object {
	if types == nil {
		return nil
	}
	fields, _ := types.FieldsByName(name)
	if len(fields) != 1 {
		return nil
	}
	t, ok := fields[0].Type.(*arrow.TimestampType)
	if !ok || t.TimeZone == "" {
		return nil
	}
	out := clone(c)
	out["metadata"] = object{"timezone": t.TimeZone}
	return out
}

// widerDtype returns the one of two dtypes that can store the values of both: the nullable and wider one.
func widerDtype(a, b string) (string, bool) {
	if a == b {
		return a, true
	}
	kindA, bitsA := splitDtype(a)
	kindB, bitsB := splitDtype(b)
	if bitsA == 0 || bitsB == 0 || !strings.EqualFold(kindA, kindB) {
		return "", false
	}
	nullable := kindA != strings.ToLower(kindA) || kindB != strings.ToLower(kindB)
	for _, t := range []string{a, b} {
		kind, bits := splitDtype(t)
		if bits == max(bitsA, bitsB) && nullable == (kind != strings.ToLower(kind)) {
			return t, true
		}
	}
	return "", false // for example, Int32 and int64 would need Int64
}

// splitDtype splits a dtype such as Int64.
func splitDtype(t string) (kind string, bits int) {
	kind = strings.TrimRight(t, "0123456789")
	switch strings.ToLower(kind) {
	case "int", "uint", "float":
		bits, _ = strconv.Atoi(t[len(kind):])
	}
	return kind, bits
}
