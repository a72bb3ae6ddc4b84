package unify

import (
	"strings"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	pq "github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
)

// A job can select a field of a structure as a column. Unlike a new name, that changes the levels of the values. So the
// schema of a file keeps the field in its place, and the mapping takes it out. The schemas here have the job's names.

// Follow returns the deepest node on the dotted path of a field, and the rest of the path, which is "" if the node is
// that field. The node is nil if no column begins the path. Names can have dots, so the longest one counts.
func Follow(sc *schema.Schema, renames model.Renames, path string) (n schema.Node, rest string) {
	g, rest := sc.Root(), path
	for end := strings.LastIndexByte(path, '.'); end > 0; {
		name := model.UnquoteName(rest[:end])
		if n == nil {
			name = renames.Of(name)
		}
		i := pq.FieldIndex(g, name)
		if i < 0 || g.Field(i).RepetitionType() == parquet.Repetitions.Repeated {
			end = strings.LastIndexByte(rest[:end], '.')
			continue
		}
		n, rest = g.Field(i), strings.TrimPrefix(rest[end:], ".")
		if g, end = Struct(n), len(rest); g == nil {
			break
		}
	}
	return n, rest
}

// Struct returns a node that is a structure; nil for values, lists, maps and variants.
func Struct(n schema.Node) *schema.GroupNode {
	g, _ := n.(*schema.GroupNode)
	if t := n.LogicalType(); (t != nil && !t.IsNone()) || n.ConvertedType() != schema.ConvertedTypes.None {
		return nil
	}
	return g
}

// Origin returns the column of a file with exactly this name, or else the field that a job selects under it, or nil.
func Origin(file *schema.Schema, renames model.Renames, name string) schema.Node {
	if i := file.Root().FieldIndexByName(name); i >= 0 {
		return file.Root().Field(i)
	}
	if n, rest := Follow(file, renames, renames.PathOf(name)); rest == "" {
		return n
	}
	return nil
}

// Has reports whether a file has values for a column of a job, whose name may differ in case.
func Has(file *schema.Schema, renames model.Renames, name string) bool {
	if renames.PathOf(name) != "" {
		return Origin(file, renames, name) != nil
	}
	return pq.FieldIndex(file.Root(), name) >= 0
}

// around returns the levels from which a column or a field of a file is mapped to the top-level column want. The column
// is null wherever a structure around the field is.
func around(want, field schema.Node) levels {
	l := levels{defs: []uint8{0}}
	for p := field.Parent(); p != nil && p.Parent() != nil; p = p.Parent() {
		if p.RepetitionType() == parquet.Repetitions.Required {
			continue
		}
		if want.RepetitionType() == parquet.Repetitions.Required {
			l.refused = append(l.refused, uint8(len(l.defs)-1))
		}
		l.defs = append(l.defs, 0)
	}
	return l
}
