package unify

import (
	"github.com/apache/arrow-go/v18/parquet/schema"

	pq "github.com/sluice-engine/sluice/formats/parquet"
)

// Within returns a copy of a column without the fields, at any depth, that its structures have and those of another
// column lack. A structure that would lose all its fields gets those of the other one.
func Within(n, other schema.Node) (schema.Node, error) {
	g, group := n.(*schema.GroupNode)
	like, groupToo := other.(*schema.GroupNode)
	if !group || !groupToo || pq.IsVariant(n) || pq.IsVariant(other) {
		return Copy(n, n.RepetitionType())
	}
	inside, sameLevels := inCollection(g, like)
	if !sameLevels || isCollection(g) != isCollection(like) {
		return Copy(n, n.RepetitionType())
	}
	pairs := &twins{a: g, b: like, byPlace: matched(g, like, inside)}
	var fields schema.FieldList
	for i := range g.NumFields() {
		if twin := pairs.ofA(i); twin != nil {
			field, err := Within(g.Field(i), twin)
			if err != nil {
				return nil, err
			}
			fields = append(fields, field)
		}
	}
	if len(fields) == 0 {
		return copyAs(other, n.Name(), n.RepetitionType())
	}
	return copyGroup(g, g.Name(), g.RepetitionType(), fields)
}
