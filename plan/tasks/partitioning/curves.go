package partitioning

import (
	"context"
	"maps"
	"path"
	"slices"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/input/sample"
)

// Curves returns a curve for each directory of a compaction whose output, of the given size, fills several files. Each
// has its own sample, since the times of one day would all be in one step of a common grid.
func (r *Result) Curves(ctx context.Context, rows *sample.Reader, sizes map[string]int64) ([]model.Curve, error) {
	var curves []model.Curve
	all := rows.Schema.Input
	for _, dir := range slices.Sorted(maps.Keys(sizes)) {
		files := layout.NumFiles(sizes[dir], int64(rows.Job.TargetFileSize))
		if files < 2 {
			continue
		}
		d := &decider{job: rows.Job, schema: new(*rows.Schema), rows: *rows, out: *r}
		d.schema.Input = all.Filter(func(i int) bool { return path.Dir(all.Files[i].RelPath) == dir })
		d.rows.Schema = d.schema
		p := model.Partitioning{Kind: model.PartitionRange, By: rows.Job.ClusterBy, N: int(min(files, model.MaxRanges))}
		keys, err := d.sampleKeys(ctx, &p)
		if err != nil {
			return nil, err
		}
		keys.Lay(&p)
		curves = append(curves, model.Curve{Path: []byte(dir), Grid: p.Grid, Bounds: p.Bounds})
	}
	return curves, nil
}
