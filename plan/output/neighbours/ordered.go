package neighbours

import (
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/dataset/contract"
	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/footers"
)

// A lender may be another table, so it must not change which rows a job selects, or their order. As text, 9.50 would
// exceed 100.10. So a column keeps its own type where the job needs its values, and a warning names the difference.

// neededValues returns the paths, in lower case, of the leaves of an input for which text would give a job another
// result.
func neededValues(job *compiled.Job, in *footers.Input) map[string]bool {
	ordered := slices.Concat(job.SortColumns(), job.RangeBy, job.ClusterBy, job.NewestBy)
	var compared, timed []string
	dotted := func(path []string) string { return strings.Join(path, ".") }
	for _, condition := range []string{job.Where, job.DeleteWhere} {
		if e, err := filter.Parse(condition); err == nil { // another step reports the error
			byOrder, byTime := e.ByValue()
			ordered, timed = append(ordered, lists.Of(byOrder, dotted)...), append(timed, lists.Of(byTime, dotted)...)
			compared = append(compared, e.Columns()...)
		}
	}
	needed := map[string]bool{}
	for _, path := range slices.Concat(ordered, timed, compared) {
		isTyped, isDate := ownType(in, path)
		// The standard form of a date has its order, and any other form does not even equal that in a condition.
		hasOtherForm := in.IsText() && in.Records.Sample.Converted[path]
		if isTyped && (hasOtherForm || slices.Contains(timed, path) || (!isDate && slices.Contains(ordered, path))) {
			needed[strings.ToLower(path)] = true
		}
	}
	return needed
}

// ownType reports whether a leaf of an input would have another type than text without neighbours, and whether that is
// a date.
func ownType(in *footers.Input, path string) (isTyped, isDate bool) {
	if in.IsText() && in.Records.Sample.Schema != nil { // its kinds have the lent types already
		typ := typeAt(in.Records.Sample.Schema.Fields(), path)
		return typ != nil && typ.ID() != arrow.STRING, typ != nil && typ.ID() == arrow.DATE32
	}
	for i := range in.Kinds {
		for _, leaf := range parquet.Leaves(in.Kinds[i].Schema) {
			if n := leaf.SchemaNode(); description.Path(leaf) == path && !declared.IsText(n) {
				return true, contract.TypeName(n) == "date"
			}
		}
	}
	return false, false
}

// typeAt returns the type of the field with a path; nil if there is none.
func typeAt(fields []arrow.Field, path string) arrow.DataType {
	for _, f := range fields {
		inner, isStruct := f.Type.(*arrow.StructType)
		if rest, isBelow := strings.CutPrefix(path, f.Name+"."); isBelow && isStruct {
			return typeAt(inner.Fields(), rest)
		} else if f.Name == path {
			return f.Type
		}
	}
	return nil
}

// unlent returns the columns in which lenders have text where the job needs its own values.
func (c *Choice) unlent() (columns []string) {
	if len(c.parts) == 0 || c.parts[0].isDay {
		return nil
	}
	for _, p := range c.parts {
		for _, leaf := range parquet.Leaves(p.Schema) {
			if c.batch.needed[strings.ToLower(description.Path(leaf))] && declared.IsText(leaf.SchemaNode()) {
				columns = lists.AppendNew(columns, leaf.ColumnPath()[0])
			}
		}
	}
	return columns
}
