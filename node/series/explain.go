package series

import (
	"cmp"
	"context"
	"slices"

	"github.com/sluice-engine/sluice/dataset/publish/removal"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/node/work"
	"github.com/sluice-engine/sluice/plan/input/compact"
)

// Explain returns the plan of a compaction that merges files: what Foresee finds, and the figures of all its jobs.
func Explain(ctx context.Context, d work.DryRun, spec model.JobSpec) (layout.Explanation, error) {
	var jobs []layout.Explanation
	all, err := foresee(spec, func(spec model.JobSpec, merged compact.Merged) (*compact.Selection, error) {
		c, e, err := d.ExplainCompaction(ctx, spec, merged)
		jobs = append(jobs, e)
		return c, err
	})
	if err != nil {
		return layout.Explanation{}, err
	}
	sum := jobs[0]
	for i := range jobs[1:] {
		addPlan(&sum, &jobs[i+1])
	}
	sum.Compactions = all.Partitions
	if sum.Nothing != "" {
		return sum, nil
	}
	// The partitioner of a compaction only keeps each row in its directory. The choice of the files decides the rest.
	changed := lists.Count(all.Partitions, func(p layout.Compaction) bool { return p.Rewrite > 0 })
	sum.Partitions = layout.Figure{Value: int64(changed), Kind: layout.Exact}
	if !d.Exact {
		after := lists.Sum(all.Partitions, func(p layout.Compaction) int { return p.After })
		sum.FilesOut = layout.Figure{Value: int64(after), Kind: layout.Estimate}
	}
	sum.FileBytes = layout.Figure{Value: sum.BytesOut.Value / max(sum.FilesOut.Value, 1), Kind: layout.Estimate}
	return sum, nil
}

// addPlan adds the figures of the next job of a compaction.
func addPlan(sum, next *layout.Explanation) {
	sum.NoteDetails = addNotes(sum.NoteDetails, next.NoteDetails)
	sum.Notes = sum.NoteDetails.Lines()
	sum.Warnings = union(sum.Warnings, next.Warnings)
	sum.Store.Add(next.Store)
	sum.Removed = removal.Add(sum.Removed, next.Removed)
	if next.Nothing != "" {
		return
	}
	if sum.Nothing != "" || next.BytesOut.Value > sum.BytesOut.Value {
		sum.Partitioning, sum.Execution = next.Partitioning, next.Execution
		sum.Codec = next.Codec
	}
	sum.Nothing = ""
	addFigure(&sum.FilesIn, next.FilesIn)
	addFigure(&sum.RowsIn, next.RowsIn)
	addFigure(&sum.BytesIn, next.BytesIn)
	addFigure(&sum.Splits, next.Splits)
	addFigure(&sum.WriteTasks, next.WriteTasks)
	addFigure(&sum.ShuffleBytes, next.ShuffleBytes)
	if next.Scratch.Peak.Value > sum.Scratch.Peak.Value { // the jobs run one after the other
		sum.Scratch = next.Scratch
	}
	addFigure(&sum.FilesOut, next.FilesOut)
	addFigure(&sum.BytesOut, next.BytesOut)
	if next.LargestSplit.Value > sum.LargestSplit.Value {
		sum.LargestSplit = next.LargestSplit
	}
	sum.Directories = addDirectories(sum.Directories, next.Directories)
}

// addFigure adds a figure. The sum is exact only if all of its parts are.
func addFigure(sum *layout.Figure, next layout.Figure) {
	sum.Value += next.Value
	if sum.Kind == "" || sum.Kind == layout.Exact || next.Kind == layout.Estimate {
		sum.Kind = next.Kind
	}
}

// addDirectories returns the sums of the directories of two jobs, ordered by path.
func addDirectories(a, b []layout.Directory) (sums []layout.Directory) {
	all := slices.Concat(a, b)
	slices.SortFunc(all, func(a, b layout.Directory) int { return cmp.Compare(a.Path, b.Path) })
	for _, d := range all {
		if len(sums) == 0 || sums[len(sums)-1].Path != d.Path {
			sums = append(sums, d)
			continue
		}
		sum := &sums[len(sums)-1]
		sum.Rows += d.Rows
		sum.Files += d.Files
		sum.Bytes += d.Bytes
		sum.Partitions = max(sum.Partitions, d.Partitions)
	}
	return sums
}
