package plan

import (
	"context"
	"runtime"
	"sync/atomic"

	"github.com/sluice-engine/sluice/dataset/publish/removal"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/plan/input/sample"
	"github.com/sluice-engine/sluice/plan/survey"
)

// maxCountedRecords is the size up to which a plan reads files without footers only to count their rows.
const maxCountedRecords = 32 << 20

// newRows returns about how many rows a job takes from its input, or more; removal.Unknown if a plan cannot tell.
func newRows(ctx context.Context, s *survey.Survey) int64 {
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
