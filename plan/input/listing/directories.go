package listing

import (
	"cmp"
	"maps"
	"path"
	"slices"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/scope"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// InPartitions returns the files of the partitions that fulfil a filter; "" selects all. The filter can use only
// columns that the names of directories make, so no file is opened.
func InPartitions(found []parquet.Found, where string) ([]parquet.Found, error) {
	if where == "" || len(found) == 0 {
		return found, nil
	}
	expr, err := filter.Parse(where)
	if err != nil {
		return nil, err
	}
	var paths []string // of one file in each directory
	number := map[string]uint32{}
	for _, f := range found {
		dir := path.Dir(f.RelPath)
		if _, known := number[dir]; !known {
			number[dir] = uint32(len(paths))
			paths = append(paths, f.RelPath)
		}
	}
	sc, err := DirectorySchema(paths)
	if err != nil {
		return nil, err
	}
	if sc.NumColumns() == 0 {
		return nil, model.Failf(model.ReasonUser,
			"where: compaction selects whole partitions, and this dataset has no partition columns: remove --where")
	}
	bound, err := expr.Bind(sc)
	if err != nil {
		return nil, model.Failf(model.ReasonUser,
			"%w; compaction selects whole partitions, so --where sees only the partition columns", err)
	}
	if err := cmp.Or(CheckOrdered(bound, paths), CheckDates(bound, paths)); err != nil {
		return nil, err
	}
	var vecs []*vector.Vector
	for _, leaf := range bound.Leaves() {
		v, err := scope.DirectoryValues(sc.Column(leaf), paths)
		if err != nil {
			return nil, err
		}
		vecs = append(vecs, v)
	}
	selected, err := bound.Select(vecs, len(paths), 0, nil)
	if err != nil {
		return nil, err
	}
	taken := lists.Set(selected)
	return lists.Filter(found, func(f parquet.Found) bool { return taken[number[path.Dir(f.RelPath)]] }), nil
}

// CheckOrdered refuses a filter that compares a column of text with a number by <, <=, > or >=, unless the names of the
// files' directories make the column and all of its values are numbers, as in month=01. The columns in blank have
// no value that shows their type.
func CheckOrdered(where *filter.Filter, paths []string, blank ...string) error {
	ordered := where.Ordered()
	maps.DeleteFunc(ordered, func(column, _ string) bool { return slices.Contains(blank, column) })
	for _, column := range slices.Sorted(maps.Keys(ordered)) {
		found, example := false, model.Phrase{}
		for _, p := range paths {
			text, null, ok := hive.Value(p, column)
			found = found || ok
			if ok && !null && !filter.IsNumber(text) {
				example = model.Phrasef(" such as %q", model.Value(text))
				break
			}
		}
		if !found || example.Text != "" {
			return model.Failf(model.ReasonUser,
				"where: column %q is text%s, which has no order of numbers: write '%s' in quotes to compare texts, or give the column a numeric type",
				column, example, ordered[column])
		}
	}
	return nil
}

// CheckDates refuses a filter that compares a column of text with now(), unless the names of the files' directories
// make the column and all of its values are dates. Package prune does the same for tables.
func CheckDates(where *filter.Filter, paths []string) error {
	for _, column := range where.TextDates() {
		var values []string
		for _, p := range paths {
			if text, _, ok := hive.Value(p, column); ok {
				values = append(values, text)
			}
		}
		if err := filter.CheckDates(column, len(values) > 0, values...); err != nil {
			return err
		}
	}
	return nil
}

// DirectorySchema returns a schema of the columns that the names of the files' directories make.
func DirectorySchema(paths []string) (*schema.Schema, error) {
	columns, err := hive.Columns(paths, nil, true)
	if err != nil {
		return nil, err
	}
	fields := lists.Of(columns, func(c hive.Found) schema.Node { return c.Node })
	root, err := schema.NewGroupNode("partitions", arrowparquet.Repetitions.Required, fields, -1)
	if err != nil {
		return nil, err
	}
	return schema.NewSchema(root), nil
}
