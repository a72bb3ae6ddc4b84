package filter

import "github.com/sluice-engine/sluice/internal/lists"

// TestedIsNull returns the top-level columns of the tests that select a row because its value is null, each once.
func (e *Expr) TestedIsNull() (columns []string) {
	e.root.eachSelectingNull(true, func(n *node) { columns = lists.AppendNew(columns, n.path[0]) })
	return columns
}

// NotNullColumns returns the top-level columns that the expression tests with IS NOT NULL, in any spelling of that.
func (e *Expr) NotNullColumns() (columns []string) {
	e.root.eachSelectingNull(false, func(n *node) { // a null in them selects the row in the negated expression
		if len(n.path) == 1 {
			columns = append(columns, n.path[0])
		}
	})
	return columns
}

// eachSelectingNull visits the tests by which a null helps to select a row, in the order of the text. positive is
// false below an odd number of NOTs.
func (n *node) eachSelectingNull(positive bool, visit func(*node)) {
	if n.kind == kindIsNull && positive {
		visit(n)
	}
	for _, part := range n.parts {
		part.eachSelectingNull(positive != (n.kind == kindNot), visit)
	}
}
