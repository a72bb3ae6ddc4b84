// Package textrows prints the leaves of Parquet columns as lines of text, a column at a time.
//
// Every value becomes a cell: its text together with the separators around it. A row, a struct or a list is then only
// a sequence of cells, and the entries of a dictionary are printed once for all rows that use them.
//
// The package reports no errors. It declines rows with a value that the format cannot write, and the caller passes
// them to the format's record.Writer, which names the row and the reason.
package textrows

import (
	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
)

// Style describes how a format writes a column or a part of one.
type Style struct {
	// Before and After surround every value, and every null. Before of the element of a list is a comma.
	Before, After string
	// Null stands for a missing value, unless NoNull states that there is no text for it.
	Null   string
	NoNull bool
	// Spell appends a text of package textvalue, or the joined cells of a nested value, with the quotes and escapes that
	// it needs. It returns false to decline the text, and may be called concurrently. Nil appends the text unchanged.
	Spell func(dst, text []byte) ([]byte, bool)
	// Plain states that Spell only puts Quote around numbers, booleans and times of ISO 8601, so that they need no call.
	Plain bool
	Quote string
	// Unusual is nil if any stored text may need a call of Spell.
	Unusual *Unusual
	// Formats has the patterns of dates and timestamps.
	Formats *textvalue.Formats
	// Parts has a style for each of arrowlane.Part.Parts.
	Parts []Style
}

// Layout describes the lines of a file. It may be used by several goroutines.
type Layout struct {
	columns  []*node
	leaves   []*node
	numNodes int
}

// node is a part of a column with its style.
type node struct {
	part     *arrowlane.Part
	style    *Style
	id       int
	children []*node
	// A level entry of the first leaf begins a value of the node if its repetition level is at most rep and its
	// definition level at least item. Both come from the nearest enclosing list.
	rep, item     uint8
	before, after affix
	brackets      string  // of a list or a map
	number        number  // of a leaf; the zero value if it is printed through Arrow
	copier        *copier // of a leaf of texts; may be nil
	// Of a leaf: valueBytes estimates a cell, without the bytes of a byte array. outerBytes are the separators of the
	// nested values that begin with the leaf.
	valueBytes, outerBytes int
}

// New returns the layout of some columns, with a style for each. Their types are those of arrowlane.NewText.
func New(columns []arrowlane.Part, styles []Style) *Layout {
	l := &Layout{}
	l.columns = l.nodes(columns, styles, 0, 0)
	return l
}

func (l *Layout) nodes(parts []arrowlane.Part, styles []Style, rep, item uint8) []*node {
	nodes := make([]*node, len(parts))
	for i := range parts {
		p, s := &parts[i], &styles[i]
		n := &node{part: p, style: s, id: l.numNodes, rep: rep, item: item,
			before: newAffix(s.Before), after: newAffix(s.After)}
		nodes[i] = n
		l.numNodes++
		switch p.Field.Type.(type) {
		case *arrow.StructType:
			n.children = l.nodes(p.Parts, s.Parts, rep, item)
		case *arrow.MapType:
			n.children, n.brackets = l.nodes(p.Parts, s.Parts, p.Rep, p.Item), "{}"
		case *arrow.ListType:
			n.children, n.brackets = l.nodes(p.Parts, s.Parts, p.Rep, p.Item), "[]"
		default:
			n.number = numberOf(p, s)
			if isStoredAsText(p.Field.Type) {
				n.copier = newCopier(s)
			}
			l.leaves = append(l.leaves, n)
		}
		if around := len(s.Before) + len(s.After); n.children == nil {
			n.valueBytes = around + max(vector.Width(p.Column)*3/2, 4)
		} else {
			l.leaves[p.Leaf].outerBytes += around
		}
	}
	return nodes
}
