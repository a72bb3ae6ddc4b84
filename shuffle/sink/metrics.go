package sink

import (
	"bytes"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
)

// leafMetrics collects the counts and the bounds of a leaf in a file of a table.
type leafMetrics struct {
	leaf  *schema.Column
	order page.Order
	mode  model.MetricsMode // with a Length only for text and binary
	text  bool
	// sum has the least and the greatest value so far as its bounds, as far as kept returns them.
	sum model.LeafMetrics
}

func newLeafMetrics(leaf *schema.Column, mode model.MetricsMode) leafMetrics {
	_, text := leaf.LogicalType().(schema.StringLogicalType)
	_, decimal := leaf.LogicalType().(schema.DecimalLogicalType)
	if leaf.PhysicalType() != parquet.Types.ByteArray || decimal {
		mode.Length = 0
	}
	order := page.OrderOf(leaf)
	mode.Bounds = mode.Bounds && order.Known()
	return leafMetrics{leaf: leaf, order: order, mode: mode, text: text}
}

// add adds the values of a chunk.
func (m *leafMetrics) add(c *block.Chunk) error {
	m.sum.Bytes += c.CompressedSize()
	if !m.mode.Counts && !m.mode.Bounds {
		return nil
	}
	m.sum.Values += c.Levels
	m.sum.Nulls += c.Nulls
	if nans := c.NaNs(); !m.mode.Bounds && (nans.Counted || !m.order.Floating()) {
		m.sum.NaNs += int64(nans.Count)
		return nil
	}
	prefixes := m.mode.Length > 0 && m.mode.Length < page.MaxExactBytes/utf8.UTFMax
	return block.Measure(m.leaf, c, prefixes, func(p block.Measured) {
		m.sum.NaNs += int64(p.NaNs)
		if p.Min == nil || !m.mode.Bounds {
			return
		}
		if least := m.kept(p.Min); m.sum.Lower == nil || m.order.Compare(least, m.sum.Lower) < 0 {
			m.sum.Lower = bytes.Clone(least)
		}
		if greatest := m.kept(p.Max); m.sum.Upper == nil || m.order.Compare(greatest, m.sum.Upper) > 0 {
			m.sum.Upper = bytes.Clone(greatest)
		}
	})
}

// kept returns as much of a value as determines its bounds: more than the length of a bound, if it has that much.
func (m *leafMetrics) kept(v []byte) []byte {
	if m.mode.Length == 0 || m.mode.Length >= len(v) {
		return v
	}
	return v[:min(len(v), m.mode.Length*utf8.UTFMax+1)]
}

// finish returns the metrics with bounds of the permitted length.
func (m *leafMetrics) finish() model.LeafMetrics {
	out := m.sum
	switch {
	case out.Lower == nil:
	case m.text:
		out.Lower, out.Upper = page.CutText(out.Lower, m.mode.Length), page.TextAbove(out.Upper, m.mode.Length)
	case m.mode.Length > 0:
		out.Lower, out.Upper = out.Lower[:min(len(out.Lower), m.mode.Length)], page.BytesAbove(out.Upper, m.mode.Length)
	}
	return out
}
