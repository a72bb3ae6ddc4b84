package hive

import (
	"path"
	"strings"

	"github.com/sluice-engine/sluice/internal/lists"
)

// EmptyTextColumns returns the columns for which some paths have a directory such as team=. DuckDB, Polars and pyarrow
// write that for an empty text. Spark refuses a dataset that has one.
func EmptyTextColumns(paths []string) (columns []string) {
	for _, p := range paths {
		if !strings.Contains(p, "=/") {
			continue
		}
		for dir := range strings.SplitSeq(path.Dir(p), "/") {
			if column, value, null, ok := ParseDir(dir); ok && !null && value == "" {
				columns = lists.AppendNew(columns, column)
			}
		}
	}
	return columns
}
