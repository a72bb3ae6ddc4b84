package partitioning

import (
	"cmp"
	"context"
	"slices"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/sample"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
)

// Counter returns the number of rows that a job selects from row groups, as far as other processes can count them.
type Counter func(context.Context) map[sample.RowGroup]int64

// numberRows numbers the rows of a job that shuffles them, and decides how many files they fill. A row's number is that
// of the rows before it, in the order of the files' paths. Text files, rows that a condition selects and the rows of a
// table with deletes must be read to count them.
func (d *decider) numberRows(ctx context.Context, p *model.Partitioning) error {
	selected, err := d.countSelected(ctx, p)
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
func (d *decider) countSelected(ctx context.Context, p *model.Partitioning) ([][]int64, error) {
	if p.ShufflesDirectories() {
		p.MaxValues = 0 // parts cannot share pages, except in bands
		return d.countDirectories(ctx, p)
	}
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
	bytes, err := d.schema.OutBytes(d.job)
	if err != nil {
		return err
	}
	p.N = 0
	for i := range p.Directories {
		dir := &p.Directories[i]
		dir.First = p.N
		if dir.Files, err = d.numFiles(dir.Rows, float64(bytes)*d.out.directories.shares[i]); err != nil {
			return err
		}
		p.N += dir.Files
	}
	if len(p.Directories) == 0 {
		p.N, err = d.numFiles(p.Rows, float64(bytes)*float64(p.Rows)/float64(max(d.schema.Input.Rows, p.Rows, 1)))
	}
	if err := cmp.Or(err, checkFiles(int64(p.N))); err != nil {
		return err
	}
	return d.out.setShuffledParts(d.job, d.schema, p, partBytes)
}

// numFiles returns the number of files for the rows of one random order, which have a size.
func (d *decider) numFiles(rows int64, bytes float64) (int, error) {
	limit := d.job.MaxRowsPerFile
	files := int64(d.job.N)
	switch {
	case files > 0 && limit > 0 && (rows+files-1)/files > limit:
		return 0, model.Failf(model.ReasonUser,
			"n: %d files of %d rows have more than --max-rows-per-file %d each: leave out one of the two options", files, rows,
			limit)
	case files > 0:
	case limit > 0:
		files = (rows + limit - 1) / limit
	case d.job.FileName == "" || d.job.FileName.HasTask():
		files = int64(bytes/float64(d.job.TargetFileSize) + 0.5)
	}
	if files > model.MaxPartitions {
		return 0, model.Failf(model.ReasonUser,
			"max_rows_per_file: %d rows would make %d files, more than %d: choose more rows for each file", rows, files,
			model.MaxPartitions)
	}
	if files > 1 && rows > 1 && d.job.FileName != "" && !d.job.FileName.HasTask() {
		return 0, model.Failf(model.ReasonUser, "file_name: it gives %d files with shuffled rows the same name: add {task}",
			files)
	}
	return int(max(min(files, rows), 1)), nil
}

// NeedsBands reports whether a random order has more files than an attempt has memory for. Their open pages would
// leave no room for rows, and a fused task would spill after every few of them.
func (r *Result) NeedsBands(sc *schemas.Schema) bool {
	return r.Rule.Kind == model.PartitionShuffled && int64(r.Rule.N) > r.fitting(sc)
}

// checkFiles refuses a number of files of all directories together that the plan cannot list.
func checkFiles(n int64) error {
	if n <= model.MaxPartitions {
		return nil
	}
	return model.Failf(model.ReasonUser, "shuffle_rows: the directories would have more than %s files together: "+
		"choose fewer files, or partition by a column with fewer values", layout.Count(model.MaxPartitions))
}

// setShuffledParts sets the parts of a random order, for row groups of a size. They need no bounds, so their number can
// change until the tasks are made, and it does not change the order.
func (r *Result) setShuffledParts(job *compiled.Job, sc *schemas.Schema, p *model.Partitioning,
	groupBytes int64) (err error) {
	if len(p.Directories) == 0 {
		p.Parts, err = r.parts(job, sc, p, groupBytes)
		return err
	}
	whole := *p
	whole.N = 1
	all, err := r.parts(job, sc, &whole, groupBytes)
	p.Parts, p.Directories = 1, slices.Clone(p.Directories)
	for i := range p.Directories {
		dir := &p.Directories[i]
		share := max(r.directories.shares[i], float64(dir.Rows)/float64(max(sc.Input.Rows, p.Rows)))
		dir.Parts = max(min(int(share*float64(all)+0.5)/dir.Files, model.MaxPartitions/p.N), 1)
		p.Parts = max(p.Parts, dir.Parts)
	}
	return err
}
