package survey

import (
	"context"

	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/input/measure"
	"github.com/sluice-engine/sluice/plan/tasks/memfit"
)

// The plan assumes that text shrinks by a fixed factor. If it shrinks much more, the pieces are too small for row
// groups, and joining them encodes each value again. So a conversion of more than one piece first encodes a sample.
const (
	// The sample has 1/sampledShare of the rows of a planned piece, and at most maxSampledRows.
	sampledShare   = 32
	maxSampledRows = 32 << 10
	// laterShare is about the size of a row in a whole piece, relative to one in the sample, whose dictionaries serve
	// fewer rows. If they gain nothing, the piece has 1.25 times the target size, which still suits a row group.
	laterShare = 0.8
	// minGrowth is the least factor by which pieces change. Below it, they are large enough as they are.
	minGrowth = 2
	// maxGrowth limits the harm of a sample that is unlike the later rows.
	maxGrowth = 4
	// piecesInMemory is how many times the size of a piece an attempt must have, since open pieces are not compressed.
	piecesInMemory = 32
)

// MeasurePieces returns a conversion of text to Parquet with pieces of the size that its first rows suggest. Other
// jobs are returned as they are, and so is one whose sample cannot be read: its task reports the file.
func (s *Survey) MeasurePieces(ctx context.Context, j layout.Job, threads int) layout.Job {
	c, memory := &j.Conf, s.Partitioning.AttemptMemory
	if !convertsText(c) || j.InputRows <= c.PieceRows || (memory > 0 && memory < piecesInMemory*c.PieceBytes()) {
		return j
	}
	sample := firstRows(j.Splits, min(c.PieceRows/sampledShare+1, maxSampledRows))
	rowBytes, err := measure.RowBytesOn(ctx, threads, s.fs, c, &sample)
	if err != nil || rowBytes == 0 {
		return j
	}
	if rows := memfit.PieceRows(c, s.Schema.Input, laterShare*rowBytes, memory); rows >= minGrowth*c.PieceRows {
		c.PieceRows = min(rows, maxGrowth*c.PieceRows)
	}
	return j
}

// convertsText reports whether one task writes all rows of text files in their order, as row groups of the usual size.
// With a filter, a sample could have to read the whole input.
func convertsText(c *model.JobConf) bool {
	p := &c.Partitioning
	oneNumber := p.Kind == model.PartitionNone || (p.Kind == model.PartitionRoundRobin && p.N == 1)
	inOrder := oneNumber && len(p.PartitionBy)+len(p.Fields)+len(c.SortBy) == 0 && c.Where == ""
	usualGroups := !c.RecordOutput() && !c.StatesGroupSize() && c.GroupRows() == 0 && c.PieceBytes() == c.RowGroupBytes
	return c.Execution == model.ExecutionFused && formats.IsText(c.InputFormat) && inOrder && usualGroups
}

// firstRows returns the item for about a number of rows at the beginning of the input.
func firstRows(splits []model.Split, rows int64) model.Split {
	var chunks []model.SplitChunk
	for i, left := 0, rows; len(splits) > 0 && i < len(splits[0].Chunks) && left > 0; i++ {
		chunks = append(chunks, splits[0].Chunks[i])
		left -= chunks[i].Rows
	}
	item := inspect.Item(chunks...)
	item.Rows = min(item.Rows, rows)
	return item
}
