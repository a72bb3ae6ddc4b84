package categories

import (
	"context"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/category"
	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/footers"
)

// CheckCondition refuses a condition such as size < 'mid' if a file has ordered categories in that column, and their
// order selects other values than the alphabet, by which a filter compares. option names the condition, which may be nil.
func CheckCondition(ctx context.Context, files *category.Reader, job *compiled.Job, in *footers.Input, option string,
	condition *filter.Filter) error {
	for _, c := range condition.TextComparisons() {
		name := strings.Join(c.Path, ".")
		given := job.GivenTypes().Columns()
		if slices.Contains(given, c.Path[0]) || slices.Contains(given, name) {
			continue
		}
		if in.Records != nil {
			if err := checkOrder(option, c, orderOfRecords(in.Records, c.Path)); err != nil {
				return err
			}
			continue
		}
		if stored := job.Renames().StoredPath(name); in.Table == nil && mayHaveOrder(in, name, stored) {
			if err := CheckComparison(ctx, files, in.Files, stored, option, c); err != nil {
				return err
			}
		}
	}
	return nil
}

// CheckComparison is CheckCondition for one comparison, and a leaf of Parquet files with a dotted path.
func CheckComparison(ctx context.Context, r *category.Reader, files []layout.File, leaf, option string,
	c filter.Comparison) error {
	return parallel.Each(ctx, footers.FilesAtOnce, len(files), func(i int) error {
		if len(files[i].RowGroups) == 0 { // such as a file that its directory rules out
			return nil
		}
		all, err := r.Read(files[i].Path, []string{leaf}, category.OrderedValues)
		if err != nil || all[0] == nil || (!all[0].Ordered && all[0].Enum == nil) {
			return UnlessDamaged(err)
		}
		if enum := all[0].Enum; enum != nil {
			return checkOrder(option, c, enum)
		}
		return checkOrder(option, c, all[0].Dictionaries...)
	})
}

// mayHaveOrder reports whether the metadata of Parquet files state an order for a leaf with one of some dotted paths.
func mayHaveOrder(in *footers.Input, paths ...string) bool {
	ordered := in.OrderedColumns()
	return slices.ContainsFunc(paths, func(path string) bool {
		isEnum := func(k footers.Kind) bool { return category.Of(k.Schema, k.KeyValue)[path].Enum != nil }
		hasLeaf := func(column string) bool { return strings.HasPrefix(path+".", column+".") }
		return slices.ContainsFunc(ordered, hasLeaf) || slices.ContainsFunc(in.Kinds, isEnum)
	})
}

// orderOfRecords returns the ordered categories that Arrow files have in a leaf; nil if they have none.
func orderOfRecords(r *footers.Records, path []string) []string {
	if r.Arrow == nil {
		return nil
	}
	for i, leaf := range parquet.Leaves(r.Lane.Parquet) {
		if values, ordered, _ := r.Lane.Dictionary(i); ordered && slices.Equal(leaf.ColumnPath(), path) {
			return values
		}
	}
	return nil
}

// maxListedBytes limits the categories that a message lists.
const maxListedBytes = 80

// checkOrder refuses a comparison unless it has the same result in the alphabet as in each of some orders.
func checkOrder(option string, c filter.Comparison, orders ...[]string) error {
	for _, order := range orders {
		at := slices.Index(order, c.Value)
		inAlphabet := lists.Filter(order, func(v string) bool { return c.Accepts(strings.Compare(v, c.Value)) })
		var inOrder []string
		for i, v := range order {
			if at >= 0 && c.Accepts(i-at) {
				inOrder = append(inOrder, v)
			}
		}
		if slices.IsSorted(order) || (at >= 0 && slices.Equal(inOrder, inAlphabet)) {
			continue
		}
		literal := func(v string) string { return "'" + strings.ReplaceAll(v, "'", "''") + "'" }
		list := strings.Join(lists.Of(inOrder, literal), ", ")
		if list == "" || len(list) > maxListedBytes {
			list = "CATEGORIES"
		}
		return model.Failf(model.ReasonUser, "%s: column %q has ordered categories, and the condition compares them as "+
			"text, which has another order: write in (%s) for theirs, or text %s for the alphabet", option,
			strings.Join(c.Path, "."), model.Value(list), literal(c.Value))
	}
	return nil
}
