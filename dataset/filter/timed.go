package filter

import "slices"

// Timed returns the operands of the outermost ANDs that have a value of FixTimes. They have no text, so they can only
// be bound.
func (e *Expr) Timed() []*Expr {
	if e.root.kind == kindAnd {
		return slices.Concat(e.part(0).Timed(), e.part(1).Timed())
	}
	hasTime := false
	e.root.each(func(n *node) {
		hasTime = hasTime || slices.ContainsFunc(n.values, func(v literal) bool { return v.isTime })
	})
	if !hasTime {
		return nil
	}
	return []*Expr{e}
}

func (e *Expr) part(i int) *Expr { return &Expr{root: e.root.parts[i], formats: e.formats} }
