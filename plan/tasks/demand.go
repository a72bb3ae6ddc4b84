package tasks

import (
	"math"

	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/text/textfile"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/shuffle/pages"
)

// The parts of a layout.Demand. If the estimate is too low, an attempt spills: it keeps its limit and writes the right
// rows, but in other pages. If it is too high, a task waits for more memory than it needs.
const (
	// runShare is the memory for each byte of decoded rows: a map attempt reads at most a quarter of its memory at a time.
	runShare = 4
	// baseBytes is for buffers that do not depend on the rows, and columnBytes for the readers and encoders of a column.
	baseBytes   = 16 << 20
	columnBytes = 32 << 10
	// orderBytes is the memory of a row besides its values: its partition, its place in the order, and its hash.
	orderBytes = 16
	// sortedCopies is the number of copies of the values of a row that is sorted, and sortBytes the memory of its key.
	sortedCopies = 2
	sortBytes    = 32
	// Each value takes some memory that the size of its file does not show: a code of a dictionary, or a number that was
	// one digit of text.
	codeBytes   = 2
	parsedBytes = 12
	// textExpansion is the memory for a byte of plain text, and unknownExpansion that for a byte of other files without a
	// footer that states it.
	textExpansion    = 1.5
	unknownExpansion = 16
)

// demand estimates the memory of the job's map or direct tasks.
func (m *maker) demand(p model.Partitioning) layout.Demand {
	in := m.schema.Input
	columns := m.schema.Columns.NumColumns()
	perByte := max(in.Expansion, 1)
	perRow := int64(orderBytes + codeBytes*columns)
	if in.Records != nil {
		perByte = max(perByte, recordExpansion(in))
		perRow = int64(orderBytes + parsedBytes*columns)
	}
	if len(m.job.SortColumns()) > 0 || p.Parts > 0 {
		perByte *= sortedCopies
		perRow += sortBytes + 3*m.partitioning.KeyBytes
	}
	perByte += float64(perRow) * float64(in.Rows) / float64(max(in.Bytes, 1))
	return layout.Demand{
		Fixed:      baseBytes + int64(columns)*columnBytes,
		Partitions: pages.PartitionMemory(min(openPartitions(p), in.Rows), columns),
		PerByte:    int64(math.Ceil(runShare * perByte)),
	}
}

// DemandWithValues lowers a demand if a sample has found fewer partition values in a split than the job permits. 0
// means that there was no sample. Other splits can have more values, so it leaves room for twice as many.
func DemandWithValues(d layout.Demand, values int64, columns int) layout.Demand {
	if values > 0 {
		d.Partitions = min(d.Partitions, pages.PartitionMemory(2*values, columns))
	}
	return d
}

// recordExpansion returns the memory for a byte of files that are not Parquet.
func recordExpansion(in *footers.Input) float64 {
	if !formats.IsText(in.Records.Format) {
		return unknownExpansion
	}
	for i := range in.Files {
		if path := in.Files[i].Path; textfile.TrimEnding(path) != path {
			return unknownExpansion
		}
	}
	return textExpansion
}

// openPartitions returns the largest number of partitions for which an attempt has pages.
func openPartitions(p model.Partitioning) int64 {
	switch {
	case p.Kind == model.PartitionNone:
		return 1
	case len(p.PartitionBy) == 0:
		return int64(p.NumBuckets())
	case p.MaxValues == 0:
		return math.MaxInt64
	}
	return int64(p.MaxValues) + int64(p.NumBuckets())
}
