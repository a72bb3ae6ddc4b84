package write

import (
	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/resources"
)

// The pages of an attempt that writes CSV or NDJSON are decoded again, and no reader ever sees them. So they get no
// statistics. They are compressed and get new dictionaries only if they would otherwise not fit into memory.

// prints reports whether the attempt writes its rows as text.
func (a *attempt) prints() bool { return a.rules.AnyCut && formats.IsText(a.Conf.Format) }

// streams reports whether each piece can be printed as soon as it is closed.
func (m *mapper) streams() bool {
	return m.prints() && m.files != nil && m.sorter == nil && len(m.partitions) <= maxWriting
}

// printedRowsFit reports whether the rows that wait to be printed fit into memory without compression, if they are like
// those of a run. It uses no measured size, which would depend on the threads.
func (m *mapper) printedRowsFit(r *run) bool {
	if !m.prints() || m.spills > 0 {
		return false
	}
	rowBytes := r.decoded/r.rows + m.Conf.KeyBytes
	if !m.streams() {
		return rowBytes*m.expectedRows(r) <= resources.Uncompressed.Of(m.WholeBytes)
	}
	growth := max(float64(m.expectedRows(r))/float64(m.inRows+r.rows), 1)
	waiting := int64(0)
	for _, rows := range m.partitionRows {
		waiting += min(int64(float64(rows)*growth), m.Conf.PieceRows)
	}
	return rowBytes*waiting <= resources.Uncompressed.Of(m.WholeBytes)
}

// orderedEncoding returns the options for the pages of rows that are put into order after the last run.
func (a *attempt) orderedEncoding() block.Options {
	o := a.encoding
	if a.prints() && !a.compressed && a.spills == 0 {
		o.Codec = page.None
	}
	return o
}
