package filemeta

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/metadata"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/formats/record"
)

// Category is what the metadata of a file state about a leaf that readers return as categories. The categories
// themselves are the entries of the leaf's dictionary pages.
type Category struct {
	Leaf int
	// Limit is the number of values that the type of the index can distinguish; 0 if it has at least 32 bits.
	Limit   int
	Ordered bool
	// Pandas states that the key pandas calls the column categorical. Only fastparquet uses that.
	Pandas bool
	// Enum has the values of an enum of Polars, which are in the metadata; nil for other categories.
	Enum []string
}

// NeedsDictionary reports whether readers depend on the number or the order of the entries in dictionary pages.
func (c *Category) NeedsDictionary() bool { return c.Limit > 0 || c.Ordered || c.Pandas }

const pandasCategorical = "categorical"

// Categories returns the leaves of a schema that have categories according to the metadata.
func Categories(sc *schema.Schema, kv metadata.KeyValueMetadata) []Category {
	p := pairsOf(kv)
	var pandas pandasColumns
	if strings.Contains(p[keyPandas], pandasCategorical) {
		pandas = decodePandas(p[keyPandas])
	}
	return categoriesOf(sc, decodeArrow(p[keyArrow]), pandas)
}

func categoriesOf(sc *schema.Schema, a arrowColumns, pandas pandasColumns) (out []Category) {
	if !a.known() && pandas.all == nil {
		return nil
	}
	firsts := firstLeaves(sc)
	for i := range sc.Root().NumFields() {
		n := sc.Root().Field(i)
		var found []Category
		if f, ok := a.field(n.Name()); ok && len(arrowUnits(f.Type, nil)) == firsts[i+1]-firsts[i] {
			changeDictionaries(f, firsts[i], func(leaf int, f arrow.Field, d *arrow.DictionaryType) arrow.DataType {
				c := Category{Leaf: leaf, Limit: IndexLimit(d), Ordered: d.Ordered}
				c.Enum, _ = enumValues(f)
				if c.Enum != nil {
					c.Limit = 0 // the index suffices for all values of the enum
				}
				found = append(found, c)
				return d
			})
		}
		leaf, flat := n.(*schema.PrimitiveNode)
		described := pandas.columns[n.Name()]
		if flat && text(described, "pandas_type") == pandasCategorical && hasDictionaries(leaf) {
			if found == nil {
				details, _ := described["metadata"].(object)
				found = []Category{{Leaf: firsts[i], Ordered: details["ordered"] == true}}
			}
			found[0].Pandas = true
		}
		out = append(out, found...)
	}
	return out
}

func hasDictionaries(leaf *schema.PrimitiveNode) bool {
	return leaf.PhysicalType() != arrowparquet.Types.Boolean && !IsNull(leaf) &&
		leaf.RepetitionType() != arrowparquet.Repetitions.Repeated
}

// IndexLimit returns Category.Limit for a type.
func IndexLimit(d *arrow.DictionaryType) int {
	return map[arrow.Type]int{arrow.INT8: 1 << 7, arrow.UINT8: 1 << 8, arrow.INT16: 1 << 15,
		arrow.UINT16: 1 << 16}[d.IndexType.ID()]
}

// changeDictionaries returns a column with other types for its dictionaries of text. Readers of Parquet files ignore
// other dictionaries. first is the number of the column's first leaf.
func changeDictionaries(column arrow.Field, first int,
	change func(leaf int, f arrow.Field, d *arrow.DictionaryType) arrow.DataType) arrow.Field {
	if d, ok := column.Type.(*arrow.DictionaryType); ok {
		if isText(d.ValueType) {
			column.Type = change(first, column, d)
		}
		return column
	}
	column.Type = record.WithFields(column.Type, func(f arrow.Field) arrow.Field {
		f = changeDictionaries(f, first, change)
		first += len(arrowUnits(f.Type, nil))
		return f
	})
	return column
}

// OrderedColumns returns the top-level columns that have ordered categories in some file.
func (c *Collector) OrderedColumns() []string {
	names := map[string]bool{}
	for _, g := range c.sorted() {
		for _, category := range categoriesOf(g.schema, g.arrow, g.pandas) {
			if category.Ordered {
				names[g.schema.ColumnRoot(category.Leaf).Name()] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// Written describes the categories that a job writes to a leaf.
type Written struct {
	// Widen gives the index 32 bits.
	Widen   bool
	Ordered bool
	// Count is the number of categories; 0 if it is not known.
	Count int
}

// WithCategories returns the metadata of files that have other categories in some leaves than kv states.
func WithCategories(sc *schema.Schema, kv metadata.KeyValueMetadata, leaves map[int]Written) metadata.KeyValueMetadata {
	old := pairsOf(kv)
	p := maps.Clone(old)
	if described, changed := pandasWithCategories(sc, p[keyPandas], leaves); changed {
		p[keyPandas] = described
	}
	if a := decodeArrow(p[keyArrow]); a.known() {
		fields, firsts := a.schema.Fields(), firstLeaves(sc)
		change := func(leaf int, _ arrow.Field, d *arrow.DictionaryType) arrow.DataType {
			return dictionaryWith(d, leaves, leaf)
		}
		for i, f := range fields {
			if at := sc.Root().FieldIndexByName(f.Name); at >= 0 {
				fields[i] = changeDictionaries(f, firsts[at], change)
			}
		}
		md := a.schema.Metadata()
		values := slices.Clone(md.Values())
		if i := md.FindKey(keyPandas); i >= 0 && p[keyPandas] != old[keyPandas] {
			values[i] = p[keyPandas]
		}
		md = arrow.NewMetadata(md.Keys(), values)
		if next := arrow.NewSchema(fields, &md); !next.Equal(a.schema) || !md.Equal(a.schema.Metadata()) {
			p[keyArrow] = encodeArrow(next)
		}
	}
	if maps.Equal(p, old) {
		return kv
	}
	return p.list(kv.Keys())
}

func dictionaryWith(d *arrow.DictionaryType, leaves map[int]Written, leaf int) arrow.DataType {
	w, changes := leaves[leaf]
	if !changes {
		return d
	}
	next := &arrow.DictionaryType{IndexType: d.IndexType, ValueType: d.ValueType, Ordered: w.Ordered}
	if w.Widen {
		next.IndexType = arrow.PrimitiveTypes.Int32
	}
	return next
}

// pandasWithCategories changes the value of the key pandas. fastparquet chooses the type of its codes by the number of
// categories there.
func pandasWithCategories(sc *schema.Schema, value string, leaves map[int]Written) (_ string, changed bool) {
	pandas := decodePandas(value)
	before := encodeJSON(pandas.all)
	for leaf, w := range leaves {
		described := pandas.columns[sc.ColumnRoot(leaf).Name()]
		details, ok := described["metadata"].(object)
		if !ok || text(described, "pandas_type") != pandasCategorical {
			continue
		}
		details["ordered"] = w.Ordered
		if w.Count > 0 {
			details["num_categories"] = w.Count
			described["numpy_type"] = codesDtype(w.Count)
		}
	}
	after := encodeJSON(pandas.all)
	return after, after != before
}

// codesDtype returns the dtype that pandas gives the codes of a number of categories.
func codesDtype(count int) string {
	bits := 8
	for bits < 32 && count >= 1<<(bits-1)-1 {
		bits *= 2
	}
	return fmt.Sprint("int", bits)
}
