package tasks

import (
	"math"
	"slices"

	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/text/textfile"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/shuffle/pages"
	"github.com/sluice-engine/sluice/shuffle/resources"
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

// writtenGroups is the memory, in row groups, with which a task writes some of them while it gathers the next.
const writtenGroups = 16

// LeastMemory returns layout.Demand.Least for a job whose output has a size; 0 if it has only one task. A map task gets
// room for all its pages, so that it has one piece for each partition. A task that writes files itself must not begin
// to spill, because the job may have no scratch space.
func LeastMemory(j *layout.Job, outBytes int64) int64 {
	c, d := &j.Conf, j.Demand
	if len(j.Splits) < 2 || layout.Fuses(c) {
		return 0
	}
	least := max(layout.LeastTaskMemory, d.Fixed+writtenGroups*min(c.RowGroupBytes, c.TargetFileBytes))
	for _, s := range j.Splits {
		switch {
		case c.Execution != model.ExecutionFused:
			held := int64(float64(outBytes) * float64(s.Bytes) / float64(max(j.InputBytes, 1)))
			least = max(least, d.Fixed+d.Partitions+held*int64(resources.Whole)/int64(resources.Pages))
		case !streams(c, s):
			all, ok := d.Of(s.Bytes)
			if !ok {
				return 0
			}
			least = max(least, all)
		}
	}
	return least
}

// streams reports whether a fused task writes its rows as they come, because they are unsorted and of one partition.
func streams(c *model.JobConf, s model.Split) bool {
	p := &c.Partitioning
	if len(c.SortBy) > 0 || !p.InPlace() {
		return len(c.SortBy) == 0 && len(p.PartitionBy) == 0
	}
	first := p.Kind.PathOf(s.Chunks[0].RelPath)
	return !slices.ContainsFunc(s.Chunks, func(c model.SplitChunk) bool { return p.Kind.PathOf(c.RelPath) != first })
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
	case !p.FindsDirectories():
		return int64(p.NumUsedBuckets())
	case p.MaxValues == 0:
		return math.MaxInt64
	}
	return int64(p.MaxValues) + int64(p.NumBuckets())
}
