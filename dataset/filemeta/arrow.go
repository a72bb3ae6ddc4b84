package filemeta

import (
	"bytes"
	"encoding/base64"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/apache/arrow-go/v18/parquet/metadata"
)

// ARROW:schema is the Arrow schema of the data that a file was written from: an IPC message in base64. Readers take
// from it the types that Parquet does not have: durations, time zones, dictionaries, large and fixed-size types,
// extension types.

// arrowColumns is a decoded ARROW:schema. The zero value stands for a file without one.
type arrowColumns struct {
	schema *arrow.Schema
	byName map[string]int
}

func (a *arrowColumns) known() bool { return a.schema != nil }

// field returns the column of a name.
func (a *arrowColumns) field(name string) (arrow.Field, bool) {
	i, ok := a.byName[name]
	if !ok {
		return arrow.Field{}, false
	}
	return a.schema.Field(i), true
}

// decodeArrow returns the zero value if the text is not an Arrow schema, or has types that arrow-go does not support.
func decodeArrow(text string) (a arrowColumns) {
	if text == "" {
		return a
	}
	defer func() { // arrow-go panics on some damaged messages
		if recover() != nil {
			a = arrowColumns{}
		}
	}()
	message, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(text, "="))
	if err != nil {
		return a
	}
	r, err := ipc.NewReader(bytes.NewReader(message))
	if err != nil {
		return a
	}
	defer r.Release()
	a = arrowColumns{schema: r.Schema(), byName: make(map[string]int, r.Schema().NumFields())}
	for i, f := range r.Schema().Fields() {
		if _, twice := a.byName[f.Name]; !twice {
			a.byName[f.Name] = i
		}
	}
	return a
}

// encodeArrow is the inverse of decodeArrow.
func encodeArrow(sc *arrow.Schema) string {
	var b bytes.Buffer
	w := ipc.NewWriter(&b, ipc.WithSchema(sc), ipc.WithAllocator(memory.DefaultAllocator))
	_ = w.Close() // a buffer in memory accepts everything
	return base64.StdEncoding.EncodeToString(b.Bytes())
}

// OfArrow returns the metadata of a Parquet file with the given Arrow fields, which have other names there.
func OfArrow(fields []arrow.Field, names []string) metadata.KeyValueMetadata {
	fields = slices.Clone(fields)
	for i := range fields {
		fields[i].Name = names[i]
	}
	return pairs{keyArrow: encodeArrow(arrow.NewSchema(fields, nil))}.list(nil)
}

// ArrowFields returns the Arrow fields that the metadata of a Parquet file specify, by name.
func ArrowFields(kv metadata.KeyValueMetadata) map[string]arrow.Field {
	a := decodeArrow(pairsOf(kv)[keyArrow])
	out := make(map[string]arrow.Field, len(a.byName))
	for name, i := range a.byName {
		out[name] = a.schema.Field(i)
	}
	return out
}

// separateCopies removes from the metadata of the schema the keys that the file's metadata contains as well. pyarrow
// stores its metadata in both places, and reads it from the schema. keys are the removed keys.
func separateCopies(value string, outside pairs) (rest string, keys []string) {
	a := decodeArrow(value)
	if !a.known() || a.schema.Metadata().Len() == 0 {
		return value, nil
	}
	md := a.schema.Metadata()
	for _, key := range md.Keys() {
		if _, twice := outside[key]; twice || isJoined(key) || isOwnFile(key) {
			keys = append(keys, key)
		}
	}
	if len(keys) == 0 {
		return value, nil
	}
	own := WithoutKeys(md, func(key string) bool { return slices.Contains(keys, key) })
	return encodeArrow(arrow.NewSchema(a.schema.Fields(), &own)), keys
}

// addCopies is the inverse of separateCopies.
func addCopies(p pairs, copied []string) {
	a := decodeArrow(p[keyArrow])
	if !a.known() || len(copied) == 0 {
		return
	}
	md := a.schema.Metadata()
	keys, values := slices.Clone(md.Keys()), slices.Clone(md.Values())
	for _, key := range copied {
		if v, ok := p[key]; ok && key != keyArrow && !slices.Contains(keys, key) {
			keys, values = append(keys, key), append(values, v)
		}
	}
	all := arrow.NewMetadata(keys, values)
	p[keyArrow] = encodeArrow(arrow.NewSchema(a.schema.Fields(), &all))
}

// units returns the unit of each leaf of a column, nil if the schema lacks it.
func (a *arrowColumns) units(name string) []unit {
	f, ok := a.field(name)
	if !ok {
		return nil
	}
	return arrowUnits(f.Type, nil)
}

// arrowUnits appends the units of a type's leaves, in the order in which Parquet stores them.
func arrowUnits(t arrow.DataType, out []unit) []unit {
	switch t := t.(type) {
	case *arrow.DurationType:
		return append(out, seconds+unit(t.Unit))
	case arrow.ExtensionType:
		return arrowUnits(t.StorageType(), out)
	case *arrow.StructType:
		for _, f := range t.Fields() {
			out = arrowUnits(f.Type, out)
		}
		return out
	case *arrow.MapType:
		return arrowUnits(t.ItemType(), arrowUnits(t.KeyType(), out))
	case arrow.ListLikeType:
		return arrowUnits(t.Elem(), out)
	}
	return append(out, numbers)
}

// label identifies an extension type. arrow-go stores it in the type if it supports the type, and else in the metadata
// of the field.
type label struct{ name, parameters string }

func labelOf(f arrow.Field) label {
	if t, ok := f.Type.(arrow.ExtensionType); ok {
		return label{t.ExtensionName(), t.Serialize()}
	}
	name, _ := f.Metadata.GetValue(ipc.ExtensionTypeKeyName)
	parameters, _ := f.Metadata.GetValue(ipc.ExtensionMetadataKeyName)
	return label{name, parameters}
}

// commonMetadata returns the key-value pairs that all fields have.
func commonMetadata(fields []arrow.Field) arrow.Metadata {
	var keys, values []string
	first := fields[0].Metadata
	for i, key := range first.Keys() {
		if !slices.ContainsFunc(fields[1:], func(f arrow.Field) bool {
			v, ok := f.Metadata.GetValue(key)
			return !ok || v != first.Values()[i]
		}) {
			keys, values = append(keys, key), append(values, first.Values()[i])
		}
	}
	return arrow.NewMetadata(keys, values)
}
