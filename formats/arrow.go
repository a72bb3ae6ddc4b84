package formats

import (
	"context"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/sluice-engine/sluice/formats/arrowipc"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/ordering"
	"github.com/sluice-engine/sluice/model"
)

// column is a column of Arrow files while their schemas are joined.
type column struct {
	arrow.Field
	from  string // the first file that has it
	files int
	// ordered states that some file has an ordered dictionary.
	ordered bool
}

// arrowSchemas joins the schemas of Arrow files.
type arrowSchemas struct {
	columns []column
	place   map[string][]int // of the columns with a name, in their order
	byName  bool
	typed   []string // see Options.Typed
}

// inferArrow reads the schemas of all files. They must have the same columns, or be joined by name.
func inferArrow(ctx context.Context, files []record.Source, o Options) (textinfer.Result, error) {
	out := textinfer.Result{Files: len(files), Whole: true}
	if len(files) == 0 {
		return out, model.Failf(model.ReasonInput, "there is no file to take a schema from")
	}
	all := arrowSchemas{place: map[string][]int{}, byName: o.JoinByName, typed: o.Typed}
	var meta arrow.Metadata
	for i, src := range files {
		sc, err := arrowipc.ReadSchema(ctx, src, o.arrow())
		if err != nil {
			return out, err
		}
		if i == 0 {
			meta = sc.Metadata()
		} else {
			meta = commonMetadata(meta, sc.Metadata())
		}
		if err := all.add(src.Name, sc); err != nil {
			return out, err
		}
	}
	fields := make([]arrow.Field, len(all.columns))
	for i, c := range all.columns {
		fields[i] = c.Field
		if c.ordered {
			out.Ordered = append(out.Ordered, c.Name)
		}
		if o.JoinByName {
			fields[i].Nullable = true
		}
		if c.files < len(files) {
			if !o.JoinByName {
				return out, model.Failf(model.ReasonInput,
					"%s: its schema has a column %q, which other files lack; join them by name with --merge-schema, or give a schema with --schema", c.from, c.Name)
			}
			if arrow.IsUnion(c.Type.ID()) {
				return out, model.Failf(model.ReasonInput,
					"%s: column %q is a union, which has no null for the rows of files without the column; leave them out of the input", c.from, c.Name)
			}
		}
	}
	out.Schema = arrow.NewSchema(fields, &meta)
	return out, nil
}

// add joins the columns of a file with those of the files before.
func (s *arrowSchemas) add(name string, sc *arrow.Schema) error {
	seen := map[string]int{}
	for i, f := range sc.Fields() {
		nth := seen[f.Name]
		seen[f.Name]++
		if nth == len(s.place[f.Name]) {
			s.place[f.Name] = append(s.place[f.Name], len(s.columns))
			s.columns = append(s.columns, column{Field: f, from: name, files: 1, ordered: isOrdered(f.Type)})
			continue
		}
		at := s.place[f.Name][nth]
		if !s.byName && at != i {
			return model.Failf(model.ReasonInput,
				"%s: its columns have another order than those of %s; join them by name with --merge-schema", name,
				s.columns[0].from)
		}
		if c := &s.columns[at]; slices.Contains(s.typed, f.Name) && joinTypes(c.Type, f.Type) == nil &&
			convertsAlike(c.Type) && convertsAlike(f.Type) {
			// The reader converts the values of each file, or refuses them. It converts no time to a number or to text.
			if id := f.Type.ID(); id == arrow.DATE32 || id == arrow.TIMESTAMP {
				c.Type = f.Type
			}
			f.Type = c.Type
		}
		if err := s.columns[at].join(name, f); err != nil {
			return err
		}
	}
	return nil
}

// convertsAlike reports whether values of a type get a given type in the same way in all files.
func convertsAlike(dt arrow.DataType) bool {
	id := dt.ID()
	return arrow.IsInteger(id) || arrow.IsFloating(id) || id == arrow.STRING || id == arrow.BOOL || id == arrow.DATE32 ||
		id == arrow.TIMESTAMP
}

// join adds the same column of another file. Only equal metadata are kept. The metadata that define an extension type
// must be equal.
func (c *column) join(file string, f arrow.Field) error {
	dt := joinTypes(c.Type, f.Type)
	if dt == nil {
		return model.Failf(model.ReasonInput, "%s: column %q is %s, but %s in %s", file, f.Name, f.Type, c.Type, c.from)
	}
	for _, key := range []string{"ARROW:extension:name", "ARROW:extension:metadata"} {
		a, _ := c.Metadata.GetValue(key)
		if b, _ := f.Metadata.GetValue(key); a != b {
			return model.Failf(model.ReasonInput,
				"%s: column %q has %s %q, but %q in %s: its values have another meaning; process the files separately", file,
				f.Name, key, b, a, c.from)
		}
	}
	c.Type = dt
	c.Nullable = c.Nullable || f.Nullable
	c.Metadata = commonMetadata(c.Metadata, f.Metadata)
	c.ordered = c.ordered || isOrdered(f.Type)
	c.files++
	return nil
}

func isOrdered(dt arrow.DataType) bool {
	if nested, ok := dt.(arrow.NestedType); ok {
		return slices.ContainsFunc(nested.Fields(), func(f arrow.Field) bool { return isOrdered(f.Type) })
	}
	d, ok := dt.(*arrow.DictionaryType)
	return ok && d.Ordered
}

// joinTypes returns the type for a column that has the types a and b in different files; nil if no type keeps every
// value.
func joinTypes(a, b arrow.DataType) arrow.DataType {
	da, isA := a.(*arrow.DictionaryType)
	db, isB := b.(*arrow.DictionaryType)
	switch {
	case arrow.TypeEqual(a, b):
		return a
	case a.ID() == arrow.NULL:
		return b
	case b.ID() == arrow.NULL:
		return a
	case isA && isB && da.Ordered == db.Ordered && arrow.TypeEqual(da.ValueType, db.ValueType):
		return &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int32, ValueType: da.ValueType, Ordered: da.Ordered}
	case isA:
		return joinTypes(da.ValueType, b)
	case isB:
		return joinTypes(a, db.ValueType)
	}
	if joined := withNullsOf(a, b); arrow.TypeEqual(joined, withNullsOf(b, a)) {
		return joined
	}
	return nil
}

// withNullsOf returns a type whose fields are also nullable if those at the same places of another type are.
func withNullsOf(dt, other arrow.DataType) arrow.DataType {
	var twins []arrow.Field
	record.WithFields(other, func(f arrow.Field) arrow.Field {
		twins = append(twins, f)
		return f
	})
	if dt.ID() != other.ID() {
		return dt
	}
	return record.WithFields(dt, func(f arrow.Field) arrow.Field {
		if len(twins) > 0 {
			f.Type, f.Nullable = withNullsOf(f.Type, twins[0].Type), f.Nullable || twins[0].Nullable
			twins = twins[1:]
		}
		return f
	})
}

// commonMetadata returns the key-value pairs that are in both a and b.
func commonMetadata(a, b arrow.Metadata) arrow.Metadata {
	if a.Equal(b) {
		return a
	}
	var keys, values []string
	for i, k := range a.Keys() {
		if v, ok := b.GetValue(k); ok && v == a.Values()[i] {
			keys, values = append(keys, k), append(values, v)
		}
	}
	return arrow.NewMetadata(keys, values)
}

// Limits of the texts of the values of one dictionary, and of all: they are part of the plan that every task gets.
const (
	maxDictionaryBytes   = 256 << 10
	maxDictionariesBytes = 1 << 20
)

// Dictionaries joins the dictionaries of each dictionary column over all Arrow files. sc is the schema that Infer
// returned. The results are sc with index types that are large enough, and the dictionaries by column. A column is left
// out if its dictionary is too large. It is not ordered if its dictionaries do not determine one order.
func Dictionaries(ctx context.Context, files []record.Source, sc *arrow.Schema,
	o Options) (*arrow.Schema, map[int]arrow.Array, error) {
	all := map[int]*dictionary{}
	fields := sc.Fields()
	for i, f := range fields {
		if d, ok := f.Type.(*arrow.DictionaryType); ok {
			all[i] = &dictionary{ordered: d.Ordered, parts: map[string]arrow.Array{}}
		}
	}
	if len(all) == 0 {
		return sc, nil, nil
	}
	for _, src := range files {
		err := arrowipc.Dictionaries(ctx, src, o.arrow(), func(name string, nth int, values arrow.Array) {
			for i, d := range all {
				if fields[i].Name == name && nth == occurrence(fields, i) {
					d.add(values)
				}
			}
		})
		if err != nil {
			return nil, nil, err
		}
	}
	out := map[int]arrow.Array{}
	bytes := 0
	for _, i := range slices.Sorted(maps.Keys(all)) {
		d := all[i]
		bytes += d.bytes
		if bytes > maxDictionariesBytes {
			d.dropped = true
		}
		t := fields[i].Type.(*arrow.DictionaryType) //nolint:errcheck // checked above
		values, err := d.values()
		if err != nil {
			return nil, nil, model.AsFailure(err, model.ReasonInternal)
		}
		if values == nil {
			continue
		}
		out[i] = values
		joined := &arrow.DictionaryType{IndexType: t.IndexType, ValueType: t.ValueType, Ordered: d.ordered}
		if int64(values.Len()) > maxIndex(t.IndexType) {
			joined.IndexType = arrow.PrimitiveTypes.Int32
		}
		fields[i].Type = joined
	}
	meta := sc.Metadata()
	return arrow.NewSchema(fields, &meta), out, nil
}

// NullLists returns the columns of Arrow files in which a list of a fixed size is null, and those that some file lacks.
// sc is the schema that Infer returned.
func NullLists(ctx context.Context, files []record.Source, sc *arrow.Schema, o Options) (out []int, err error) {
	fields := sc.Fields()
	complete := make([]int, len(fields)) // files that have the column, without such a null
	for _, src := range files {
		columns, null, err := arrowipc.NullLists(ctx, src, o.arrow())
		if err != nil {
			return nil, err
		}
		for k, c := range columns {
			for i, f := range fields {
				if !null[k] && f.Name == c.Name && occurrence(fields, i) == occurrence(columns, k) {
					complete[i]++
				}
			}
		}
	}
	for i, n := range complete {
		if n < len(files) {
			out = append(out, i)
		}
	}
	return out, nil
}

// occurrence counts the fields before field i that have its name.
func occurrence(fields []arrow.Field, i int) (n int) {
	for _, f := range fields[:i] {
		if f.Name == fields[i].Name {
			n++
		}
	}
	return n
}

// maxIndex returns the number of values that an index type can distinguish.
func maxIndex(dt arrow.DataType) int64 {
	bits := dt.(arrow.FixedWidthDataType).BitWidth() //nolint:errcheck // indices are integers
	if !arrow.IsUnsignedInteger(dt.ID()) {
		bits--
	}
	if bits >= 32 {
		return math.MaxInt32
	}
	return 1 << bits
}

// dictionary joins the dictionaries that a column has in different files.
type dictionary struct {
	ordered bool
	last    arrow.Array            // the dictionary that was added last; most files have the same
	parts   map[string]arrow.Array // each value by its text
	texts   ordering.Set
	bytes   int
	dropped bool
}

func (d *dictionary) add(values arrow.Array) {
	if d.dropped || (d.last != nil && array.Equal(values, d.last)) {
		return
	}
	values.Retain()
	if d.last != nil {
		d.last.Release()
	}
	d.last = values
	var texts []string
	for i := range values.Len() {
		if values.IsNull(i) {
			continue
		}
		text := strings.Clone(values.ValueStr(i))
		texts = append(texts, text)
		if d.parts[text] != nil {
			continue
		}
		d.bytes += len(text) + 8
		if d.bytes > maxDictionaryBytes {
			d.dropped = true
			return
		}
		d.parts[text] = array.NewSlice(values, int64(i), int64(i)+1)
	}
	d.texts.AddList(texts)
}

// values is the joined dictionary; nil if there is none. It resets ordered if the files do not determine one order.
func (d *dictionary) values() (arrow.Array, error) {
	defer func() {
		for _, p := range d.parts {
			p.Release()
		}
		if d.last != nil {
			d.last.Release()
		}
	}()
	if d.dropped || len(d.parts) == 0 {
		return nil, nil
	}
	texts := d.texts.Values()
	order, determined := d.texts.Order()
	d.ordered = d.ordered && determined
	if d.ordered {
		texts = order
	}
	parts := lists.Of(texts, func(text string) arrow.Array { return d.parts[text] })
	return array.Concatenate(parts, memory.DefaultAllocator)
}
