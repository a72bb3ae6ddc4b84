package filemeta

import (
	"fmt"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet/metadata"
)

// WithFewerRows returns the metadata of a file that has only some rows of a file with kv. It leaves out what depends on
// the rows: an index of pandas that is a range, the bounding boxes of geometries, and the keys in ownFile. All other
// pairs stay unchanged.
func WithFewerRows(kv metadata.KeyValueMetadata) (out metadata.KeyValueMetadata) {
	for _, pair := range kv {
		if isOwnFile(pair.Key) {
			continue
		}
		own := *pair
		if pair.Value != nil {
			own.Value = new(valueWithFewerRows(pair.Key, *pair.Value))
		}
		out = append(out, &own)
	}
	return out
}

func valueWithFewerRows(key, value string) string {
	switch key {
	case keyPandas:
		value, _ = withoutRange(value)
	case keyGeo:
		return withoutBoxes(value)
	case keyArrow:
		return arrowWithFewerRows(value)
	}
	return value
}

// withoutBoxes removes the bounding boxes from the value of the key geo. A corner can be the place of a removed row.
func withoutBoxes(value string) string {
	g := decodeJSON(value)
	columns, _ := g["columns"].(object)
	for _, v := range columns {
		if c, ok := v.(object); ok && c["bbox"] != nil {
			delete(c, "bbox")
			value = encodeJSON(g)
		}
	}
	return value
}

// arrowWithFewerRows changes the copies of other keys in an Arrow schema, from which pyarrow reads them.
func arrowWithFewerRows(value string) string {
	a := decodeArrow(value)
	if !a.known() {
		return value
	}
	old := a.schema.Metadata()
	md := WithoutKeys(old, isOwnFile)
	values := slices.Clone(md.Values())
	for i, key := range md.Keys() {
		if key != keyArrow {
			values[i] = valueWithFewerRows(key, values[i])
		}
	}
	if slices.Equal(values, old.Values()) {
		return value
	}
	md = arrow.NewMetadata(md.Keys(), values)
	return encodeArrow(arrow.NewSchema(a.schema.Fields(), &md))
}

// NamedRange returns the name of an index of pandas whose values a file states only as a range; "" if it has none. They
// are data, which WithFewerRows loses.
func NamedRange(kv metadata.KeyValueMetadata) string {
	index, _ := decodeJSON(pairsOf(kv)[keyPandas])["index_columns"].([]any)
	for _, v := range index {
		if r, isRange := v.(object); isRange && r["name"] != nil {
			return fmt.Sprint(r["name"])
		}
	}
	return ""
}

// DescribesLeaves reports whether metadata would not fit a file whose variants are stored in other leaves.
func DescribesLeaves(kv metadata.KeyValueMetadata) bool {
	return kv.FindValue(keyArrow) != nil || kv.FindValue(keyPandas) != nil
}
