package variant

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	pq "github.com/sluice-engine/sluice/formats/parquet"
)

// The fields of a variant.
const (
	Metadata   = "metadata"
	Value      = "value"
	TypedValue = "typed_value"
)

// part describes how a variant, one of its keys, or the elements of one of its arrays are stored. Leaves are counted
// from the first one of the variant.
type part struct {
	key   []byte
	value int // the leaf with encoded values; -1 if there is none
	// The typed value has the leaves from to to-1, and exists from the definition level def on.
	from, to int
	def      int
	// At most one of these three is set.
	scalar  encoder
	fields  []*part
	element *part
	rep     int // the repetition level of all elements but the first

	// id is the number of the key in the dictionary with this version.
	id, version int
}

// levels are the levels at which a node exists.
type levels struct{ def, rep int }

func levelsOf(n schema.Node) (l levels) {
	for ; n.Parent() != nil; n = n.Parent() {
		if n.RepetitionType() != parquet.Repetitions.Required {
			l.def++
		}
		if n.RepetitionType() == parquet.Repetitions.Repeated {
			l.rep++
		}
	}
	return l
}

// layout collects the facts about a variant while its parts are made.
type layout struct {
	root         schema.Node
	numLeaves    int
	metadata     int
	optionalKeys bool
}

// IsDamaged reports whether a variant has keys whose groups are optional, which the format forbids. Releases up to
// 0.6.0 wrote them when they merged files with different shredded keys, and Spark fails at their nulls.
func IsDamaged(n schema.Node) bool {
	l := layout{root: n}
	_, err := l.part(n)
	return err == nil && l.optionalKeys
}

func errLayout(n schema.Node) error {
	return fmt.Errorf("the format of variants does not permit its field %s (%s)", n.Path(), pq.Describe(n))
}

func (l *layout) part(n schema.Node) (*part, error) {
	g, ok := n.(*schema.GroupNode)
	if !ok {
		return nil, errLayout(n)
	}
	p := &part{key: []byte(n.Name()), value: -1}
	for i := range g.NumFields() {
		f := g.Field(i)
		isBinary := pq.Describe(f) == "BYTE_ARRAY"
		switch {
		case f.RepetitionType() == parquet.Repetitions.Repeated, g.FieldIndexByName(f.Name()) != i:
			return nil, errLayout(f)
		case f.Name() == Value && isBinary:
			p.value = l.numLeaves
			l.numLeaves++
		case f.Name() == Metadata && n == l.root:
			l.metadata = l.numLeaves
			l.numLeaves++
		case f.Name() == TypedValue:
			p.from, p.def = l.numLeaves, levelsOf(f).def
			if err := l.typed(p, f); err != nil {
				return nil, err
			}
			p.to = l.numLeaves
		default:
			return nil, errLayout(f)
		}
	}
	return p, nil
}

// typed adds its typed value to a part.
func (l *layout) typed(p *part, n schema.Node) (err error) {
	if leaf, ok := n.(*schema.PrimitiveNode); ok {
		l.numLeaves++
		p.scalar = encoderOf(leaf)
		if p.scalar == nil {
			return errLayout(n)
		}
		return nil
	}
	g := n.(*schema.GroupNode) //nolint:errcheck // a node is one of the two
	if g.ConvertedType() == schema.ConvertedTypes.List && g.NumFields() == 1 {
		element, ok := g.Field(0).(*schema.GroupNode)
		if !ok || element.RepetitionType() != parquet.Repetitions.Repeated {
			return errLayout(n)
		}
		p.rep = levelsOf(element).rep
		if element.NumFields() == 1 && element.Name() != "array" {
			p.element, err = l.part(element.Field(0))
		} else { // the form of old writers
			p.element, err = l.part(element)
		}
		return err
	}
	p.fields = make([]*part, g.NumFields())
	for i := range p.fields {
		f := g.Field(i)
		if f.RepetitionType() == parquet.Repetitions.Repeated {
			return errLayout(f)
		}
		l.optionalKeys = l.optionalKeys || f.RepetitionType() == parquet.Repetitions.Optional
		if p.fields[i], err = l.part(f); err != nil {
			return err
		}
	}
	// Each object is sorted by its keys, which takes little time if most are in order.
	slices.SortFunc(p.fields, func(a, b *part) int { return bytes.Compare(a.key, b.key) })
	return nil
}

// Unshredded returns the node of a variant that has only metadata and a value.
func Unshredded(name string, repetition parquet.Repetition, fieldID int32) (schema.Node, error) {
	return schema.NewGroupNodeLogical(name, repetition, schema.FieldList{
		schema.NewByteArrayNode(Metadata, parquet.Repetitions.Required, -1),
		schema.NewByteArrayNode(Value, parquet.Repetitions.Required, -1),
	}, schema.VariantLogicalType{}, fieldID)
}
