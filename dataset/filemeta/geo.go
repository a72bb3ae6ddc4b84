package filemeta

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/model"
)

// geo is the key of GeoParquet. It contains, for each geometry column, the encoding, the reference system, and the
// extent and types of the geometries in the file.

// extent describes the geometries in a file. Readers use it to skip files.
type extent struct {
	box   []float64 // minima, then maxima; nil if not specified
	types []string  // nil if not specified
}

type extents map[string]extent

// separateExtents removes the extents from the value of the key. The rest is equal for files of one kind.
func separateExtents(value string) (string, extents) {
	g := decodeJSON(value)
	columns, ok := g["columns"].(object)
	if !ok {
		return value, nil
	}
	out := extents{}
	for name, v := range columns {
		c, ok := v.(object)
		if !ok {
			continue
		}
		e := extent{box: boxOf(c["bbox"])}
		if types, ok := c["geometry_types"].([]any); ok {
			for _, t := range types {
				if name, ok := t.(string); ok {
					e.types = append(e.types, name)
				}
			}
		}
		delete(c, "bbox")
		delete(c, "geometry_types")
		out[name] = e
	}
	return encodeJSON(g), out
}

// boxOf returns nil for invalid boxes, and for boxes that cross the antimeridian, because these have no simple union.
func boxOf(v any) []float64 {
	list, _ := v.([]any)
	if len(list) != 4 && len(list) != 6 {
		return nil
	}
	out := make([]float64, len(list))
	for i, e := range list {
		n, ok := e.(json.Number)
		if !ok {
			return nil
		}
		f, err := n.Float64()
		belowMinimum := i >= len(list)/2 && f < out[i-len(list)/2]
		if err != nil || belowMinimum {
			return nil
		}
		out[i] = f
	}
	return out
}

// join returns the extent of the geometries in both files.
func (e extent) join(o extent) extent {
	out := extent{}
	if e.box != nil && len(e.box) == len(o.box) {
		out.box = slices.Clone(e.box)
		for i, v := range o.box {
			if i < len(out.box)/2 {
				out.box[i] = min(out.box[i], v)
			} else {
				out.box[i] = max(out.box[i], v)
			}
		}
	}
	if len(e.types) > 0 && len(o.types) > 0 {
		out.types = append(slices.Clone(e.types), o.types...)
		slices.Sort(out.types)
		out.types = slices.Compact(out.types)
	}
	return out
}

func (e extents) join(o extents) extents {
	out := extents{}
	for name, own := range e {
		if other, ok := o[name]; ok {
			out[name] = own.join(other)
		}
	}
	return out
}

// joinGeo returns "" if no geometry column remains. It returns an error if equal coordinates can be different places.
func joinGeo(want *schema.Schema, from []*source) (string, error) {
	out := object{}
	columns := object{}
	version, primary := "", ""
	decoded := make([]object, len(from))
	for i, s := range from {
		decoded[i] = decodeJSON(s.pairs[keyGeo])
		version = max(version, text(decoded[i], "version"))
		if primary == "" {
			primary = text(decoded[i], "primary_column")
		}
		for key, v := range decoded[i] {
			if _, ok := out[key]; !ok {
				out[key] = v
			}
		}
	}
	for i := range want.Root().NumFields() {
		c, err := geoColumn(want.Root().Field(i), from, decoded)
		if err != nil {
			return "", err
		}
		if c != nil {
			keepCovering(c, want)
			columns[want.Root().Field(i).Name()] = c
			if _, ok := columns[primary]; !ok && !has(want, primary) {
				primary = want.Root().Field(i).Name()
			}
		}
	}
	if len(columns) == 0 {
		return "", nil
	}
	out["version"] = version
	out["primary_column"] = primary
	out["columns"] = columns
	return encodeJSON(out), nil
}

func has(sc *schema.Schema, name string) bool { return sc.Root().FieldIndexByName(name) >= 0 }

// geoColumn joins the metadata of a column; nil if it has no geometries.
func geoColumn(n schema.Node, from []*source, decoded []object) (object, error) {
	var out object
	var first *source
	var all extent
	plain := "" // a file without metadata for the column
	for i, s := range from {
		own := s.field(n.Name())
		if own == nil {
			continue
		}
		columns, _ := decoded[i]["columns"].(object)
		c, ok := columns[own.Name()].(object)
		if !ok {
			plain = s.name
		} else if out == nil {
			out = clone(c)
			first = s
			all = s.extent[own.Name()]
		} else {
			for _, key := range []string{"crs", "encoding", "edges", "epoch"} {
				if !sameGeo(key, out, c) {
					return nil, model.Failf(model.ReasonUser,
						"column %q has the %s %s in %s but %s in %s (geo metadata): equal coordinates are different places; convert the files to one, or read them in separate jobs",
						n.Name(), geoNames[key], describeGeo(key, out), first.name, describeGeo(key, c), s.name)
				}
			}
			all = all.join(s.extent[own.Name()])
			for _, key := range []string{"orientation", "covering"} {
				if !reflect.DeepEqual(out[key], c[key]) {
					delete(out, key)
				}
			}
		}
		if plain != "" && out != nil {
			return nil, model.Failf(model.ReasonUser,
				"column %q has geometries with a coordinate reference system in %s, but %s has no geo metadata for it: its coordinates may be those of another system; add the metadata, or read the files in separate jobs",
				n.Name(), first.name, plain)
		}
	}
	if out == nil {
		return nil, nil
	}
	out["geometry_types"] = []any{}
	if all.types != nil {
		out["geometry_types"] = all.types
	}
	if all.box != nil {
		out["bbox"] = all.box
	}
	return out, nil
}

func clone(o object) object {
	out := make(object, len(o))
	maps.Copy(out, o)
	return out
}

var geoNames = map[string]string{"crs": "coordinate reference system (crs)", "encoding": "encoding", "edges": "edges",
	"epoch": "coordinate epoch"}

// sameGeo compares a property that determines the meaning of coordinates.
func sameGeo(key string, a, b object) bool {
	x, inA := a[key]
	y, inB := b[key]
	switch key {
	case "crs":
		return crsName(x, inA) == crsName(y, inB)
	case "edges":
		return describeGeo(key, a) == describeGeo(key, b)
	}
	return reflect.DeepEqual(x, y)
}

func describeGeo(key string, c object) string {
	v, ok := c[key]
	switch {
	case key == "crs":
		if o, isObject := v.(object); isObject && o["id"] == nil && text(o, "name") != "" {
			return text(o, "name")
		}
		return crsName(v, ok)
	case !ok && key == "edges":
		return "planar"
	case !ok:
		return "not stated"
	}
	if s, ok := v.(string); ok {
		return s
	}
	return encodeJSON(v)
}

// defaultCRS is the reference system if none is specified. GeoParquet always stores the longitude first, so EPSG:4326
// is equivalent.
const defaultCRS = "OGC:CRS84"

// crsName returns the authority and code of a reference system, or its complete definition if it has none.
func crsName(v any, stated bool) string {
	if !stated {
		return defaultCRS
	}
	o, ok := v.(object)
	if !ok {
		if s, ok := v.(string); ok {
			return crsText(s)
		}
		return "unknown"
	}
	if id, ok := o["id"].(object); ok {
		code := encodeJSON(id["code"])
		return crsText(text(id, "authority") + ":" + strings.Trim(code, `"`))
	}
	return encodeJSON(o)
}

func crsText(s string) string {
	if strings.EqualFold(s, "EPSG:4326") || strings.EqualFold(s, defaultCRS) {
		return defaultCRS
	}
	return strings.ToUpper(s)
}

// sameGeoArrow compares the parameters of two extension types of GeoArrow.
func sameGeoArrow(a, b label) bool {
	x, y := decodeJSON(a.parameters), decodeJSON(b.parameters)
	crsX, inX := x["crs"]
	crsY, inY := y["crs"]
	return a.name == b.name && crsName(crsX, inX) == crsName(crsY, inY) &&
		describeGeo("edges", x) == describeGeo("edges", y)
}

// keepCovering removes the covering if the output does not have the column with the bounding boxes.
func keepCovering(c object, want *schema.Schema) {
	covering, _ := c["covering"].(object)
	box, _ := covering["bbox"].(object)
	for _, path := range box {
		names, _ := path.([]any)
		if len(names) == 0 {
			continue
		}
		if name, ok := names[0].(string); !ok || !has(want, name) {
			delete(c, "covering")
			return
		}
	}
}
