package filemeta

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet/metadata"

	"github.com/sluice-engine/sluice/internal/lists"
)

// GeoArrow describes geometries in the extension type of a column. Readers of Parquet files, such as geopandas, find
// geometries only by the key geo. So that key is derived from the types if it is missing.

// geoArrowPrefix begins the names of these types.
const geoArrowPrefix = "geoarrow."

// WithGeo returns the metadata of an Arrow schema with the key geo, if it lacks the key and some fields are geometries.
func WithGeo(md arrow.Metadata, fields []arrow.Field) arrow.Metadata {
	geo := geoOfFields(fields)
	if geo == "" || md.FindKey(keyGeo) >= 0 {
		return md
	}
	return arrow.NewMetadata(append(slices.Clone(md.Keys()), keyGeo), append(slices.Clone(md.Values()), geo))
}

// GeoNotes returns a note for each column of GeoArrow that the key geo cannot describe.
func GeoNotes(kv metadata.KeyValueMetadata) (notes []string) {
	p := pairsOf(kv)
	described, _ := decodeJSON(p[keyGeo])["columns"].(object)
	for _, f := range geoArrowFields(p[keyArrow]) {
		if _, ok := described[f.Name]; ok {
			continue
		}
		_, why := geoOfField(f)
		why = cmp.Or(why, "the key geo of the input does not name it")
		notes = append(notes, fmt.Sprintf(
			"column %q has geometries, but the files get no metadata of GeoParquet for it, as %s: only readers of GeoArrow recognize them",
			f.Name, why))
	}
	return notes
}

// deriveGeo adds the key geo for the geometries in the Arrow schema. pyarrow reads it from the copy in that schema.
func (d *described) deriveGeo() {
	geo := geoOfFields(geoArrowFields(d.pairs[keyArrow]))
	if geo == "" {
		return
	}
	d.pairs[keyGeo], d.extent = separateExtents(geo)
	d.copied = lists.AppendNew(d.copied, keyGeo)
}

// geoArrowFields returns the columns of an encoded Arrow schema that have a type of GeoArrow.
func geoArrowFields(encoded string) []arrow.Field {
	// The search is much faster than decoding, and most schemas have no such column.
	message, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(encoded, "="))
	if err != nil || !strings.Contains(string(message), geoArrowPrefix) {
		return nil
	}
	a := decodeArrow(encoded)
	if !a.known() {
		return nil
	}
	return slices.DeleteFunc(a.schema.Fields(), func(f arrow.Field) bool { return !isGeoArrow(f) })
}

func isGeoArrow(f arrow.Field) bool { return strings.HasPrefix(labelOf(f).name, geoArrowPrefix) }

// geoOfFields returns the value of the key geo; "" if it can describe none of the fields.
func geoOfFields(fields []arrow.Field) string {
	columns := object{}
	primary := ""
	version := "1.0.0"
	for _, f := range fields {
		if !isGeoArrow(f) {
			continue
		}
		c, _ := geoOfField(f)
		if c == nil {
			continue
		}
		columns[f.Name] = c
		if primary == "" || f.Name == "geometry" {
			primary = f.Name
		}
		if c["encoding"] != "WKB" {
			version = "1.1.0" // the first one with other encodings
		}
	}
	if primary == "" {
		return ""
	}
	return encodeJSON(object{"version": version, "primary_column": primary, "columns": columns})
}

// nativeEncodings are the types of GeoArrow with coordinates that GeoParquet has, too, under the same names.
var nativeEncodings = []string{"point", "linestring", "polygon", "multipoint", "multilinestring", "multipolygon"}

// geoOfField returns the entry of a geometry column in the key geo, or nil and the reason.
func geoOfField(f arrow.Field) (column object, why string) {
	l := labelOf(f)
	encoding := strings.TrimPrefix(l.name, geoArrowPrefix)
	switch {
	case encoding == "wkb":
		encoding = "WKB"
	case !slices.Contains(nativeEncodings, encoding):
		return nil, "GeoParquet has no encoding like " + l.name
	case !separateCoordinates(storage(f.Type)):
		return nil, "GeoParquet has no interleaved coordinates"
	}
	parameters := decodeJSON(l.parameters)
	column = object{"encoding": encoding, "geometry_types": []any{}, "crs": parameters["crs"]} // null is "unknown"
	if name, isText := parameters["crs"].(string); isText {
		switch definition := decodeJSON(name); {
		case definition != nil:
			column["crs"] = definition
		case crsText(name) == defaultCRS:
			delete(column, "crs")
		default:
			return nil, "its reference system is not given as PROJJSON"
		}
	}
	switch edges := text(parameters, "edges"); edges {
	case "", "planar":
	case "spherical":
		column["edges"] = edges
	default:
		return nil, fmt.Sprintf("GeoParquet has no edges %q", edges)
	}
	return column, ""
}

// separateCoordinates reports whether the points of a type are structures, and not lists of a fixed size.
func separateCoordinates(t arrow.DataType) bool {
	if l, ok := t.(arrow.ListLikeType); ok {
		return separateCoordinates(l.Elem())
	}
	return t.ID() == arrow.STRUCT
}
