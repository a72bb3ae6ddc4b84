package filter

import "github.com/sluice-engine/sluice/internal/lists"

// TestedIsNull returns the top-level columns of the tests that select a row because its value is null, each once.
func (e *Expr) TestedIsNull() (columns []string) {
	var visit func(n *node, negated bool)
	visit = func(n *node, negated bool) {
		if n.kind == kindIsNull && !negated {
			columns = lists.AppendNew(columns, n.path[0])
		}
		for _, part := range n.parts {
			visit(part, negated != (n.kind == kindNot))
		}
	}
	visit(e.root, false)
	return columns
}
