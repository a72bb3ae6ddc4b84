package spark

import (
	"slices"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/model"
)

// node is a schema node with the information for hashing nested values. Spark hashes an array's elements and a struct's
// fields from left to right and skips nulls. Therefore only the order of the values matters, not whether a group is a
// list or a struct.
type node struct {
	rep      int16 // repetition level at which another entry of this node begins; 0: not repeated
	leaf     int   // index among the column's leaves; for a group that of its first leaf
	children []*node
	leaves   int
}

func newNode(n schema.Node, rep int16, next *int) *node {
	out := &node{leaf: *next}
	if n.RepetitionType() == parquet.Repetitions.Repeated {
		rep++
		out.rep = rep
	}
	g, ok := n.(*schema.GroupNode)
	if !ok {
		*next++
		out.leaves = 1
		return out
	}
	for i := range g.NumFields() {
		child := newNode(g.Field(i), rep, next)
		out.children = append(out.children, child)
		out.leaves += child.leaves
	}
	return out
}

// interleaves reports whether a repeated node has more than one leaf: then the values of its leaves alternate, entry by
// entry. Otherwise hashing one leaf after the other results in the same order.
func (n *node) interleaves() bool {
	repeatsLeaves := n.rep > 0 && n.leaves > 1
	return repeatsLeaves || slices.ContainsFunc(n.children, (*node).interleaves)
}

// cursor is the position in one leaf.
type cursor struct {
	vec        *vector.Vector
	level, end int // the next level entry of the row and the row's end
}

// assemble visits the present values of each row in the order of the nested value. It returns an error if sibling
// leaves have different numbers of entries: that is possible even if the levels of each leaf are valid.
func (c *Column) assemble(vecs []*vector.Vector, rows int, visit func(row, leaf, slot int)) error {
	cursors := make([]cursor, len(vecs))
	for i, v := range vecs {
		cursors[i] = cursor{vec: v}
	}
	for row := range rows {
		for i := range cursors {
			cu := &cursors[i]
			cu.level, cu.end = cu.vec.LevelRange(row)
		}
		ok := c.assembly.fold(cursors, func(leaf, slot int) { visit(row, leaf, slot) })
		for i := range cursors {
			ok = ok && cursors[i].level == cursors[i].end
		}
		if !ok {
			return model.Failf(model.ReasonInput,
				"column %s: the levels of its leaves contradict each other in row %d of the batch", c.name, row)
		}
	}
	return nil
}

// fold visits the values of one entry of the parent. It returns false if a leaf has too few levels.
func (n *node) fold(cursors []cursor, visit func(leaf, slot int)) bool {
	for {
		if n.children == nil && n.leaves == 1 {
			cu := &cursors[n.leaf]
			if cu.level >= cu.end {
				return false
			}
			if cu.vec.Present(cu.level) {
				visit(n.leaf, cu.level)
			}
			cu.level++
		}
		for _, child := range n.children {
			if !child.fold(cursors, visit) {
				return false
			}
		}
		if n.rep == 0 || n.leaves == 0 {
			return true
		}
		// At this node's own repetition level the same list continues; a lower level ends it.
		cu := &cursors[n.leaf]
		if cu.level >= cu.end || int16(cu.vec.Rep[cu.level]) != n.rep {
			return true
		}
	}
}
