package siblings

import (
	"context"
	"slices"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/input/sample"
)

// pathWarnings finds rows that contradict the path of the output. Readers of the dataset believe the path.
func (c *comparison) pathWarnings(ctx context.Context, rows *sample.Reader) (notes model.Notes) {
	for _, l := range c.Set.levels {
		switch {
		case l.isPlain() || c.job.InPlace():
		case slices.Contains(c.job.PartitionBy, l.column):
			notes = append(notes, model.CodePartitioning.Warningf("--out has the directory %s, and --partition-by puts "+
				"more directories for %q inside it, so readers of %s fail or get wrong values: use that as --out",
				l.name, l.column, l.parent))
		case c.varies(ctx, rows, l.column):
			notes = append(notes, model.CodePartitioning.Warningf("column %q has several values, but readers of %s will "+
				"take its value for all rows from the directory name %s: use the parent directory as --out together with "+
				"--partition-by, or select the matching rows with --where",
				l.column, l.parent, l.name))
		}
	}
	return notes
}

// varies reports whether a sample shows that the output has several values in a column. It shows nothing if the job
// filters rows, or if the column has categories, which need not occur.
func (c *comparison) varies(ctx context.Context, rows *sample.Reader, column string) bool {
	isCategory := slices.ContainsFunc(c.schema.Categories, func(k model.Category) bool { return k.Path[0] == column })
	if c.isResult || c.job.Where != "" || isCategory {
		return false
	}
	values, err := rows.Values(ctx, []string{column}) // the tasks report a file that cannot be read
	return err == nil && values[0].Distinct > 1
}
