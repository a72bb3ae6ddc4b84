package memfit

import (
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/shuffle/resources"
)

// decodedFactor is how many times its planned size a piece may take if it is decoded as a whole.
const decodedFactor = 4

// PieceRows returns the number of rows of a piece, given the estimated encoded size of a row. It is lower if the rows
// take far more memory than that. memory is that of an attempt; 0 if it is not known.
func PieceRows(c *model.JobConf, in *footers.Input, rowBytes float64, memory int64) int64 {
	perRow := func(n int64) float64 { return float64(n) / float64(max(in.Rows, 1)) }
	isMerged := c.Execution != model.ExecutionFused && c.SortsRuns()
	if c.RecordOutput() || isMerged {
		rowBytes = max(rowBytes, perRow(in.Expanded.Bytes)/decodedFactor)
	}
	rows := c.RowsOfPiece(rowBytes)
	if most := resources.MaxListCodes(memory); most > 0 && in.Expanded.ListCodes > 0 {
		rows = int64(min(float64(rows), max(float64(most)/perRow(in.Expanded.ListCodes), 1)))
	}
	return rows
}
