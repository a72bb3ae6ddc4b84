package filter

// ByValue returns the paths of the columns and fields for which text cannot stand in for numbers or times: ordered are
// those that the expression compares by <, <=, > or >=, and timed those that it compares with a time such as now().
func (e *Expr) ByValue() (ordered, timed [][]string) {
	e.root.each(func(n *node) {
		switch {
		case n.kind != kindCompare || len(n.values) == 0 || n.values[0].isText:
		case n.values[0].isTime:
			timed = append(timed, n.path)
		case n.op != "=":
			ordered = append(ordered, n.path)
		}
	})
	return ordered, timed
}
