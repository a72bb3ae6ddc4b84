package arrowlane

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/sqltype"
	"github.com/sluice-engine/sluice/model"
)

// A column has another kind of type than its array if files with different types are joined, or if the user has given
// the type. This package does not decide which types convert: a Rule does, for Parquet files as well.

// Conversion converts values in PLAIN form from one leaf to another.
type Conversion struct {
	// Convert appends a converted value; nil if both leaves store values in the same way.
	Convert func(dst, v []byte) []byte
	// Fits reports whether a value can be converted; nil if all can.
	Fits func(v []byte) bool
}

// Rule returns the conversion between two leaves; ok is false if there is none. Several goroutines may call it.
type Rule func(from, to *schema.Column) (c Conversion, ok bool)

// SetRule makes Shred convert the arrays that do not fit their leaves. Call it before the schema is used.
func (s *Schema) SetRule(rule Rule) {
	var set func(nodes []*node)
	set = func(nodes []*node) {
		for _, n := range nodes {
			n.rule = rule
			set(n.children)
		}
	}
	set(s.fields)
}

// isBlank reports whether an array has only nulls, and can be read as any type.
func (n *node) isBlank(a arrow.Array) bool { return n.rule != nil && a.NullN() == a.Len() }

// byRule returns the cells of an array whose values are first given their own Parquet form, and then converted.
func (n *node) byRule(a arrow.Array) cells {
	if n.rule == nil {
		return cells{}
	}
	sc, err := ToParquet(arrow.NewSchema([]arrow.Field{{Name: n.name, Type: a.DataType()}}, nil))
	if err != nil {
		return cells{}
	}
	own, err := New(sc)
	if err != nil || !own.IsFlat(0) {
		return cells{}
	}
	from, err := own.fields[0].cellsOf(a)
	c, ok := n.rule(sc.Column(0), n.column)
	if err != nil || !ok {
		return cells{}
	}
	one := vector.Values{Width: vector.Width(sc.Column(0))}
	var converted []byte
	return cells{add: func(to *vector.Values, i int) error {
		one.Reset()
		if err := from.add(&one, i); err != nil {
			return err
		}
		v := one.At(0)
		if c.Fits != nil && !c.Fits(v) {
			return model.Errorf("%s cannot hold the value %.100q exactly: the type string in --type keeps all values",
				sqltype.Name(n.form.plain), model.Value(a.ValueStr(i)))
		}
		if c.Convert != nil {
			converted = c.Convert(converted[:0], v)
			v = converted
		}
		to.Append(v)
		return nil
	}}
}
