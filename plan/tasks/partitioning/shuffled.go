package partitioning

import (
	"context"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/input/sample"
)

// Counter returns the number of rows that a job selects from row groups, as far as other processes can count them.
type Counter func(context.Context) map[sample.RowGroup]int64

// numberRows numbers the rows of a job that shuffles them, and decides how many files they fill. A row's number is that
// of the rows before it, in the order of the files' paths. Text files, rows that a condition selects and the rows of a
// table with deletes must be read to count them.
func (d *decider) numberRows(ctx context.Context, p *model.Partitioning) error {
	selected, err := d.countSelected(ctx)
	if err != nil {
		return err
	}
	d.out.FirstRows = selected
	for _, groups := range selected {
		for i, rows := range groups {
			groups[i] = p.Rows
			p.Rows += rows
		}
	}
	return d.shuffledFiles(p)
}

// countSelected returns the number of rows that the job selects from each row group, by file.
func (d *decider) countSelected(ctx context.Context) ([][]int64, error) {
	selected := lists.Of(d.schema.Input.Files, func(f layout.File) []int64 {
		return lists.Of(f.RowGroups, func(g layout.RowGroup) int64 { return g.Rows })
	})
	if d.schema.Input.Records == nil && d.job.Where == "" && !d.schema.Input.HasDeletes() {
		return selected, nil
	}
	counted := d.count(ctx)
	groups := d.rows.RowGroups()
	return selected, parallel.Each(ctx, d.rows.Goroutines(rangeReaders), len(groups), func(i int) (err error) {
		rows, known := counted[groups[i]]
		if !known {
			err = d.rows.EachBatch(ctx, groups[i], nil, func(_ int, b *sample.Batch) error {
				rows += int64(len(b.Selected))
				return nil
			})
		}
		selected[groups[i].File][groups[i].Index] = rows
		return err
	})
}

// shuffledFiles sets the number of files, and of their parts.
func (d *decider) shuffledFiles(p *model.Partitioning) error {
	limit := d.job.MaxRowsPerFile
	files := int64(d.job.N)
	switch {
	case files > 0 && limit > 0 && (p.Rows+files-1)/files > limit:
		return model.Failf(model.ReasonUser,
			"n: %d files of %d rows have more than --max-rows-per-file %d each: leave out one of the two options", files, p.Rows,
			limit)
	case files > 0:
	case limit > 0:
		files = (p.Rows + limit - 1) / limit
	default:
		bytes, err := d.schema.OutBytes(d.job)
		if err != nil {
			return err
		}
		selected := float64(bytes) * float64(p.Rows) / float64(max(d.schema.Input.Rows, p.Rows, 1))
		files = int64(selected/float64(d.job.TargetFileSize) + 0.5)
	}
	if files > model.MaxPartitions {
		return model.Failf(model.ReasonUser,
			"max_rows_per_file: %d rows would make %d files, more than %d: choose more rows for each file", p.Rows, files,
			model.MaxPartitions)
	}
	p.N = int(max(min(files, p.Rows), 1))
	var err error
	p.Parts, err = d.out.parts(d.job, d.schema, p, partBytes)
	return err
}
