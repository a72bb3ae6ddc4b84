package sink

import (
	"slices"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/internal/thrift"
	"github.com/sluice-engine/sluice/shuffle/block"
)

// statistics describes the Statistics of a chunk, so that they can be written again without bounds.
type statistics struct {
	from, to  int // their fields in footer.chunks
	nulls     int64
	nans      page.NaNs
	unbounded bool // the chunk has values, but no bounds
}

// bounds are the minimum and the maximum of a chunk in its footer. Both are nil if it has none.
type bounds struct {
	lo, hi           []byte
	loExact, hiExact bool
}

// boundsOf returns the bounds of a chunk. Floating point numbers have them only if no value is NaN: Spark and DuckDB
// order NaN above all numbers, and would skip the chunk because of its maximum.
func boundsOf(col *columnFooter, c *block.Chunk) bounds {
	if c.Min == nil || c.Max == nil || (col.order.Floating() && !c.NaNs().None()) {
		return bounds{}
	}
	b := bounds{lo: c.Min, hi: c.Max, loExact: !c.Loose, hiExact: !c.Loose}
	if max(len(b.lo), len(b.hi)) <= page.MaxExactBytes {
		return b
	}
	lo, hi := page.Shortened(b.lo, b.hi)
	if hi == nil {
		return bounds{}
	}
	if len(b.lo) > page.MaxExactBytes {
		b.lo, b.loExact = lo, false
	}
	if len(b.hi) > page.MaxExactBytes {
		b.hi, b.hiExact = hi, false
	}
	return b
}

// addStatistics adds the Statistics of a chunk to its ColumnMetaData.
func addStatistics(m *thrift.Writer, col *columnFooter, c *block.Chunk) statistics {
	b := boundsOf(col, c)
	outer := m.Begin(12)
	s := statistics{from: len(m.B), nulls: c.Nulls, nans: c.NaNs(), unbounded: b.lo == nil && c.Nulls < c.Levels}
	s.addFields(m, col, b)
	s.to = len(m.B)
	m.End(outer)
	return s
}

func (s *statistics) addFields(m *thrift.Writer, col *columnFooter, b bounds) {
	if b.lo != nil && col.signed {
		m.Bytes(1, b.hi)
		m.Bytes(2, b.lo)
	}
	m.Number(3, thrift.I64, s.nulls)
	if b.lo != nil {
		m.Bytes(5, b.hi)
		m.Bytes(6, b.lo)
		m.Field(7, truth(b.hiExact))
		m.Field(8, truth(b.loExact))
	}
	if col.order.Floating() && s.nans.Counted {
		m.Number(9, thrift.I64, int64(s.nans.Count))
	}
}

func truth(is bool) byte {
	if is {
		return thrift.True
	}
	return thrift.False
}

// dropPartialBounds removes the bounds and the ColumnIndex of a column from all row groups if one of them has values
// without bounds. DataFusion takes the bounds of the other row groups for those of the file, and would skip its rows.
// It is called once, after the last row group.
func (f *footer) dropPartialBounds() {
	columns := f.common.columns
	dropped := make([]bool, len(columns))
	for i := range f.metas {
		dropped[i%len(columns)] = dropped[i%len(columns)] || f.metas[i].stats.unbounded
	}
	if !slices.Contains(dropped, true) {
		return
	}
	old, oldIndexes := f.chunks.B, f.index.columns.B
	var chunks, indexes []byte
	begin := 0
	for i := range f.metas {
		m, leaf := &f.metas[i], i%len(columns)
		index := oldIndexes[:m.columnIndex]
		oldIndexes = oldIndexes[m.columnIndex:]
		if dropped[leaf] {
			w := thrift.Writer{B: append(chunks, old[begin:m.stats.from]...)}
			m.stats.addFields(&w, &columns[leaf], bounds{})
			chunks, begin = w.B, m.stats.to
			index, m.columnIndex = nil, 0
		}
		chunks = append(chunks, old[begin:m.end]...)
		indexes = append(indexes, index...)
		begin, m.end = m.end, len(chunks)
	}
	f.chunks.B, f.index.columns.B = chunks, indexes
}
