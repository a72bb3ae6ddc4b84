package filemeta

import (
	"fmt"
	"maps"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
)

// Loss is a part of the type of a column that only the metadata of files specify, so that a table does not store it.
type Loss struct {
	// Path is the column, followed by the names of the fields of structs.
	Path []string
	// Change states what the type is, and what readers get without the metadata.
	Change string
}

const (
	lossOfCategories = "its categories become plain values, without their list and their order"
	lossOfGeometry   = "its geometries become plain values, without their coordinate system"
)

func lossOfZone(zone string) string {
	return fmt.Sprintf("the time zone %s is not stored; the instants stay the same, and readers show them in UTC or in "+
		"the zone of their session", zone)
}

// Losses returns those of all files. The result can contain an element several times.
func (c *Collector) Losses() (all []Loss) {
	for _, g := range c.sorted() {
		s := g.source
		if s.arrow.known() {
			all = append(all, LossesOf(s.arrow.schema.Fields())...)
		}
		pandas := decodePandas(s.pairs[keyPandas]).columns // fastparquet stores no Arrow schema
		for _, name := range slices.Sorted(maps.Keys(pandas)) {
			details, _ := pandas[name]["metadata"].(object)
			if zone := text(details, "timezone"); !s.arrow.known() && zone != "" && !isUTC(zone) {
				all = append(all, Loss{[]string{name}, lossOfZone(zone)})
			}
			if text(pandas[name], "pandas_type") == pandasCategorical {
				all = append(all, Loss{[]string{name}, lossOfCategories})
			}
		}
		geometries, _ := decodeJSON(s.pairs[keyGeo])["columns"].(object)
		for _, name := range slices.Sorted(maps.Keys(geometries)) {
			all = append(all, Loss{[]string{name}, lossOfGeometry})
		}
	}
	return all
}

// LossesOf returns the losses of columns with Arrow types.
func LossesOf(columns []arrow.Field) (all []Loss) {
	for _, f := range columns {
		all = appendLosses(all, f, []string{f.Name})
	}
	return all
}

func appendLosses(all []Loss, f arrow.Field, path []string) []Loss {
	// Parquet has types for JSON and UUID, so they do not depend on the metadata.
	if name := labelOf(f).name; name != "" && name != "arrow.json" && name != "arrow.uuid" && name != opaque {
		return append(all, Loss{path, "the extension type " + name + " becomes the type in which its values are stored"})
	}
	switch t := f.Type.(type) {
	case *arrow.TimestampType:
		if t.TimeZone != "" && !isUTC(t.TimeZone) {
			all = append(all, Loss{path, lossOfZone(t.TimeZone)})
		}
	case *arrow.Date64Type:
		all = append(all, Loss{path, "date64 becomes date"})
	case *arrow.DictionaryType:
		all = appendLosses(append(all, Loss{path, lossOfCategories}), arrow.Field{Type: t.ValueType}, path)
	case *arrow.FixedSizeListType:
		all = appendLosses(append(all, Loss{path, "a list of a fixed size becomes a list of any size"}), t.ElemField(), path)
	case *arrow.StructType:
		for _, inner := range t.Fields() {
			all = appendLosses(all, inner, append(slices.Clip(path), inner.Name))
		}
	case arrow.NestedType:
		for _, inner := range t.Fields() {
			all = appendLosses(all, inner, path)
		}
	}
	return all
}
