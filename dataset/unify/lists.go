package unify

import (
	"strings"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"
)

// matched reports whether the fields of two groups are matched by position. This is so for lists and maps, and for the
// repeated group in them. inside reports that the groups are such repeated groups.
func matched(a, b *schema.GroupNode, inside bool) bool {
	if a.NumFields() != b.NumFields() {
		return false
	}
	return inside || (isCollection(a) && isCollection(b) && a.NumFields() == 1)
}

func isCollection(n schema.Node) bool {
	switch n.LogicalType().(type) {
	case schema.ListLogicalType, schema.MapLogicalType:
		return true
	}
	return false
}

// isElement reports whether the repeated group of a list is itself the element. This follows the compatibility rules of
// the Parquet format for lists of old writers.
func isElement(n schema.Node) bool {
	g, ok := n.(*schema.GroupNode)
	return !ok || g.NumFields() != 1 || n.Name() == "array" || strings.HasSuffix(n.Name(), "_tuple")
}

// repeatedMap reports whether both nodes are the repeated group of a map, which only some writers annotate.
func repeatedMap(a, b schema.Node) bool {
	_, inA := parentOf(a).(schema.MapLogicalType)
	_, inB := parentOf(b).(schema.MapLogicalType)
	return inA && inB
}

func parentOf(n schema.Node) schema.LogicalType {
	if n.Parent() == nil {
		return nil
	}
	return n.Parent().LogicalType()
}

// inCollection reports whether the nodes are the repeated groups of lists or maps, and not their elements. ok is false
// if only one of them is the element.
func inCollection(a, b schema.Node) (inside, ok bool) {
	if a.RepetitionType() != parquet.Repetitions.Repeated || a.Parent() == nil || b.Parent() == nil ||
		!isCollection(a.Parent()) || !isCollection(b.Parent()) {
		return false, true
	}
	if _, isMap := parentOf(a).(schema.MapLogicalType); isMap {
		return true, true
	}
	return !isElement(a), isElement(a) == isElement(b)
}
