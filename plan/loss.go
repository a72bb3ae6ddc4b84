package plan

import (
	"context"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/sluice-engine/sluice/dataset/publish/removal"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/input/sample"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Loss describes what a job does not copy from its input files.
type Loss struct {
	// Columns are those that Select drops.
	Columns []string
	// Counted reports that the job has a condition, which drops DroppedRows of all Rows.
	Counted           bool
	Rows, DroppedRows int64
}

// LossOf plans a job, and returns what it drops. It reads the columns of the condition.
func LossOf(ctx context.Context, fsys vfs.FS, spec model.JobSpec) (loss Loss, err error) {
	s, err := Look(ctx, spec, survey.Request{FS: fsys})
	if err != nil || s.Nothing != "" {
		return loss, err
	}
	selected := lists.Set(lists.Of(s.Job.Select, strings.ToLower))
	for _, kind := range s.Schema.Input.Kinds {
		for _, name := range parquet.ColumnNames(kind.Schema) {
			if len(selected) > 0 && !selected[strings.ToLower(name)] && !slices.Contains(loss.Columns, name) {
				loss.Columns = append(loss.Columns, name)
			}
		}
	}
	loss.Counted = s.Job.Where != ""
	if loss.Counted {
		loss.DroppedRows, loss.Rows, err = countDropped(ctx, s)
	}
	return loss, err
}

// maxCountedRecords is the size up to which a plan reads files without footers only to count their rows.
const maxCountedRecords = 32 << 20

// NewRows returns about how many rows a job takes from its input, or more; removal.Unknown if a plan cannot tell.
func NewRows(ctx context.Context, s *survey.Survey) int64 {
	if s.Schema == nil {
		return removal.Unknown
	}
	in := s.Schema.Input
	if (s.Job.Where != "" && in.Bytes <= maxCountedBytes) || (in.Records != nil && in.Bytes <= maxCountedRecords) {
		// An error is no refusal: the job may well continue with another type.
		if dropped, all, err := countDropped(ctx, s); err == nil {
			return all - dropped
		}
	}
	if in.Records != nil && !in.IsText() { // no sample has shown the size of a row
		return removal.Unknown
	}
	return in.Rows
}

// explainDropped adds to the plan of an overwrite in place how many rows its condition drops. It reads the columns of
// the condition.
func explainDropped(ctx context.Context, e *layout.Explanation, s *survey.Survey) error {
	dropped, all, err := countDropped(ctx, s)
	e.RowsFiltered = &layout.Figure{Value: dropped, Kind: layout.Exact}
	e.AddNotes(layout.DroppedNotes(s.Job.Out, dropped, all)...)
	return err
}

// countDropped returns the number of the rows that the condition of a job drops, and the number of all rows.
func countDropped(ctx context.Context, s *survey.Survey) (dropped, total int64, err error) {
	rows := s.Rows()
	groups := rows.RowGroups()
	var all, kept atomic.Int64
	err = parallel.Each(ctx, rows.Goroutines(runtime.GOMAXPROCS(0)), len(groups), func(i int) error {
		err := rows.EachBatch(ctx, groups[i], nil, func(_ int, b *sample.Batch) error {
			all.Add(int64(b.Rows))
			kept.Add(int64(len(b.Selected)))
			return nil
		})
		if rows.Skips(err) {
			return nil
		}
		return err
	})
	return all.Load() - kept.Load(), all.Load(), err
}
