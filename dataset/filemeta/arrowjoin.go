package filemeta

import (
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet/pqarrow"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
)

// arrowJoin creates the Arrow schema of the joined files. It starts with the types that Arrow readers infer from the
// Parquet schema, and refines them with the Arrow schemas of the files, so the result always matches the columns that
// are written.
type arrowJoin struct {
	want  *schema.Schema
	from  []*source
	units []unit
	leaf  int // next leaf of want
}

// joinArrow returns "" if no file has an Arrow schema, or if no Arrow schema exists for the columns.
func joinArrow(want *schema.Schema, from []*source, units []unit) (string, error) {
	if !slices.ContainsFunc(from, func(s *source) bool { return s.arrow.known() }) {
		return "", nil
	}
	inferred, err := inferArrow(want)
	if err != nil {
		return "", nil //nolint:nilerr // arrow-go does not support a type; without a schema, readers infer the types
	}
	j := &arrowJoin{want: want, from: from, units: units}
	fields := make([]arrow.Field, want.Root().NumFields())
	firsts := firstLeaves(want)
	for i := range fields {
		j.leaf = firsts[i]
		if fields[i], err = j.column(want.Root().Field(i), inferred.Field(i)); err != nil {
			return "", err
		}
	}
	var own []arrow.Field // one field for each schema, with the metadata of the schema
	for _, s := range from {
		var md arrow.Metadata
		if s.arrow.known() {
			md = s.arrow.schema.Metadata()
		}
		own = append(own, arrow.Field{Metadata: md})
	}
	md := commonMetadata(own)
	return encodeArrow(arrow.NewSchema(fields, &md)), nil
}

func inferArrow(sc *schema.Schema) (_ *arrow.Schema, err error) {
	defer func() {
		if e := recover(); e != nil {
			err = model.Failf(model.ReasonInternal, "arrow types of the schema: %v", e)
		}
	}()
	if sc, err = parquet.Plain(sc); err != nil {
		return nil, err
	}
	return pqarrow.FromParquet(sc, nil, nil)
}

// column joins a top-level column.
func (j *arrowJoin) column(n schema.Node, inferred arrow.Field) (arrow.Field, error) {
	inferred.Metadata = arrow.Metadata{} // it contains field ids, which are in the Parquet schema
	var stated []arrow.Field
	same := true // all files store the column as the output does, and have the same Arrow type for it
	for _, s := range j.from {
		own := s.field(n.Name())
		if own == nil {
			continue
		}
		f, ok := s.arrow.field(own.Name())
		if !ok {
			f = arrow.Field{Name: own.Name()} // without a type: the file has no Arrow schema for it
		}
		same = same && ok && sameType(own, n) && (len(stated) == 0 || equalFields(f, stated[0]))
		if err := sameLabel(j, n, s, f, stated); err != nil {
			return inferred, err
		}
		stated = append(stated, f)
	}
	if same && len(stated) > 0 {
		f := stated[0]
		f.Name, f.Nullable = n.Name(), inferred.Nullable
		return f, nil
	}
	return j.field(inferred, stated), nil
}

func equalFields(a, b arrow.Field) bool {
	return arrow.TypeEqual(a.Type, b.Type, arrow.CheckMetadata()) && a.Metadata.Equal(b.Metadata)
}

// labelled are extension types without information that is not in the Parquet type or in the geo key.
var labelled = []string{"", "arrow.json", "arrow.uuid", "arrow.parquet.variant"}

// opaque is the extension type of values that a driver has passed on as they came, as ADBC does with PostgreSQL's numeric.
// It only names their origin.
const opaque = "arrow.opaque"

func isLabelled(l label) bool { return slices.Contains(labelled, l.name) }

// sameLabel refuses files that store different extension types in one column, because equal values can have different
// meanings: for example, periods of days and of months.
func sameLabel(j *arrowJoin, n schema.Node, s *source, f arrow.Field, before []arrow.Field) error {
	if len(before) == 0 {
		return nil
	}
	a, b := labelOf(before[0]), labelOf(f)
	if interchangeable(a, b) {
		return nil
	}
	first := ""
	for _, other := range j.from {
		if other.field(n.Name()) != nil {
			first = other.name
			break
		}
	}
	return model.Failf(model.ReasonUser,
		"column %q is %s in %s but %s in %s: equal values do not mean the same; read the files in separate jobs",
		n.Name(), a.describe(n), first, b.describe(n), s.name)
}

// interchangeable reports whether equal values have the same meaning in both extension types.
func interchangeable(a, b label) bool {
	geo := strings.HasPrefix(a.name, "geoarrow.") || strings.HasPrefix(b.name, "geoarrow.")
	geoAndPlain := geo && (a.name == "" || b.name == "")
	bothLabelled := isLabelled(a) && isLabelled(b)
	opaqueAndPlain := (a.name == opaque && isLabelled(b)) || (b.name == opaque && isLabelled(a))
	return sameLabels(a, b) || geoAndPlain || bothLabelled || opaqueAndPlain
}

func (l label) describe(n schema.Node) string {
	if l.name == "" {
		return parquet.Describe(n)
	}
	return strings.TrimSpace(l.name + " " + l.parameters)
}

// field refines an inferred field with the fields of the files. Fields without a type are ignored.
func (j *arrowJoin) field(inferred arrow.Field, stated []arrow.Field) arrow.Field {
	out := inferred
	types := make([]arrow.DataType, len(stated))
	plain := false
	for i, f := range stated {
		types[i] = f.Type
		plain = plain || categories(f) != categories(stated[0])
	}
	out.Type = j.typeOf(inferred.Type, types, plain)
	if len(stated) == 0 {
		return out
	}
	out.Metadata = withoutLabel(commonMetadata(stated))
	if out.Type.ID() != arrow.DICTIONARY {
		out.Metadata = WithoutKeys(out.Metadata, func(key string) bool { return strings.HasPrefix(key, polarsKeys) })
	}
	if types[0] != nil && arrow.TypeEqual(out.Type, types[0]) &&
		!slices.ContainsFunc(stated, func(f arrow.Field) bool { return !sameLabels(labelOf(f), labelOf(stated[0])) }) {
		out.Metadata = addLabel(out.Metadata, stated[0].Metadata)
	}
	return out
}

func sameLabels(a, b label) bool {
	if a.name != b.name {
		return false
	}
	geo := strings.HasPrefix(a.name, "geoarrow.")
	return equalJSON(a.parameters, b.parameters) || (geo && sameGeoArrow(a, b))
}

func withoutLabel(md arrow.Metadata) arrow.Metadata {
	return WithoutKeys(md, func(key string) bool { return strings.HasPrefix(key, labelKeys) })
}

// addLabel adds the keys of an extension type that arrow-go does not support to the metadata of a field with its
// storage type.
func addLabel(md, of arrow.Metadata) arrow.Metadata {
	keys, values := slices.Clone(md.Keys()), slices.Clone(md.Values())
	for i, key := range of.Keys() {
		if strings.HasPrefix(key, labelKeys) {
			keys, values = append(keys, key), append(values, of.Values()[i])
		}
	}
	return arrow.NewMetadata(keys, values)
}

// labelKeys is the prefix of the field metadata that identify an extension type.
const labelKeys = "ARROW:extension:"

// polarsKeys is the prefix of the field metadata in which Polars stores the categories of a column.
const polarsKeys = "_PL_"

func categories(f arrow.Field) string {
	var b strings.Builder
	for i, key := range f.Metadata.Keys() {
		if strings.HasPrefix(key, polarsKeys) {
			b.WriteString(key + "=" + f.Metadata.Values()[i] + "\n")
		}
	}
	return b.String()
}

// WithoutKeys returns the metadata without the keys that drop selects.
func WithoutKeys(md arrow.Metadata, drop func(key string) bool) arrow.Metadata {
	var keys, values []string
	for i, key := range md.Keys() {
		if !drop(key) {
			keys, values = append(keys, key), append(values, md.Values()[i])
		}
	}
	return arrow.NewMetadata(keys, values)
}

// typeOf refines an inferred type with the types in the files; nil stands for a file without one. plain requests a type
// without a dictionary.
func (j *arrowJoin) typeOf(inferred arrow.DataType, stated []arrow.DataType, plain bool) arrow.DataType {
	switch t := inferred.(type) {
	case arrow.ExtensionType:
		j.leaf += len(arrowUnits(t, nil))
		return t
	case *arrow.StructType:
		fields := make([]arrow.Field, t.NumFields())
		for i, f := range t.Fields() {
			fields[i] = j.field(f, children(stated, func(s arrow.DataType) (arrow.Field, bool) {
				if s, ok := s.(*arrow.StructType); ok {
					return s.FieldByName(f.Name)
				}
				return arrow.Field{}, false
			}))
		}
		return arrow.StructOf(fields...)
	case *arrow.MapType:
		key := j.field(t.KeyField(), children(stated, mapField((*arrow.MapType).KeyField)))
		item := j.field(t.ItemField(), children(stated, mapField((*arrow.MapType).ItemField)))
		return arrow.MapOfFields(key, item)
	case *arrow.ListType:
		return listOf(stated, j.field(t.ElemField(), children(stated, func(s arrow.DataType) (arrow.Field, bool) {
			if s, ok := s.(arrow.ListLikeType); ok {
				return s.ElemField(), true
			}
			return arrow.Field{}, false
		})))
	}
	u := numbers
	if j.units != nil {
		u = j.units[j.leaf]
	}
	j.leaf++
	if d, ok := u.duration(); ok {
		return d
	}
	return leafType(inferred, stated, plain)
}

func mapField(of func(*arrow.MapType) arrow.Field) func(arrow.DataType) (arrow.Field, bool) {
	return func(s arrow.DataType) (arrow.Field, bool) {
		if s, ok := s.(*arrow.MapType); ok {
			return of(s), true
		}
		return arrow.Field{}, false
	}
}

// children returns a field of each nested type, which find selects by name or position.
func children(stated []arrow.DataType, find func(arrow.DataType) (arrow.Field, bool)) []arrow.Field {
	var out []arrow.Field
	for _, t := range stated {
		if e, ok := t.(arrow.ExtensionType); ok {
			t = e.StorageType()
		}
		f, ok := arrow.Field{}, false
		if t != nil {
			f, ok = find(t)
		}
		if ok || t == nil { // a struct without the field has no values that could differ
			out = append(out, f)
		}
	}
	return out
}

// listOf returns the kind of list that all files have.
func listOf(stated []arrow.DataType, elem arrow.Field) arrow.DataType {
	for i, t := range stated {
		if t == nil || t.ID() != stated[0].ID() {
			return arrow.ListOfField(elem)
		}
		a, fixed := t.(*arrow.FixedSizeListType)
		if b, too := stated[0].(*arrow.FixedSizeListType); i > 0 && fixed && too && a.Len() != b.Len() {
			return arrow.ListOfField(elem)
		}
	}
	if len(stated) > 0 {
		switch t := stated[0].(type) {
		case *arrow.FixedSizeListType:
			return arrow.FixedSizeListOfField(t.Len(), elem)
		case *arrow.LargeListType:
			return arrow.LargeListOfField(elem)
		}
	}
	return arrow.ListOfField(elem)
}

// leafType returns the type of a leaf without a unit.
func leafType(inferred arrow.DataType, stated []arrow.DataType, plain bool) arrow.DataType {
	if len(stated) == 0 || stated[0] == nil {
		return inferred
	}
	first := stated[0]
	if slices.ContainsFunc(stated, func(t arrow.DataType) bool { return t == nil || t.ID() != first.ID() }) {
		return inferred
	}
	equal := !slices.ContainsFunc(stated, func(t arrow.DataType) bool { return !arrow.TypeEqual(t, first) })
	switch t := inferred.(type) {
	case *arrow.TimestampType:
		// Parquet stores the instant, and the time zone only affects how it is displayed. The zone of the files is kept
		// only if all have the same.
		zone := ""
		for i, s := range stated {
			own, ok := s.(*arrow.TimestampType)
			if !ok || (i > 0 && own.TimeZone != zone) {
				return inferred
			}
			zone = own.TimeZone
		}
		if t.TimeZone != "" && zone != "" {
			return &arrow.TimestampType{Unit: t.Unit, TimeZone: zone}
		}
	case *arrow.StringType, *arrow.BinaryType:
		if _, dictionary := first.(*arrow.DictionaryType); dictionary {
			if d := dictionaryOf(stated); d != nil && !plain {
				return d
			}
			return inferred
		}
		if equal && isText(first) {
			return first
		}
	}
	return inferred
}

// dictionaryOf returns the dictionary type with the widest index, which is ordered if all types are; nil if one is not
// a dictionary of text. Whether the index and the order fit the joined values is decided later; see WithCategories.
func dictionaryOf(stated []arrow.DataType) arrow.DataType {
	var widest *arrow.DictionaryType
	ordered := true
	for _, t := range stated {
		d, ok := t.(*arrow.DictionaryType)
		switch {
		case !ok || !isText(d.ValueType):
			return nil
		case widest == nil:
			widest = d
		case d.IndexType.(arrow.FixedWidthDataType).Bytes() > widest.IndexType.(arrow.FixedWidthDataType).Bytes(): //nolint:errcheck // indices are integers
			widest = d
		}
		ordered = ordered && d.Ordered
	}
	return &arrow.DictionaryType{IndexType: widest.IndexType, ValueType: widest.ValueType, Ordered: ordered}
}

func isText(t arrow.DataType) bool {
	switch t.ID() {
	case arrow.STRING, arrow.LARGE_STRING, arrow.STRING_VIEW, arrow.BINARY, arrow.LARGE_BINARY, arrow.BINARY_VIEW:
		return true
	}
	return false
}
