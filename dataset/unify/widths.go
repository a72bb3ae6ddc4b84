package unify

import (
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/model"
)

// Files whose numbers differ only in width are read together without --merge-schema, because no value can change or be
// refused, and no column is added.

// WiderNumbers returns the leaves of a result of Join that are wider numbers than in one of its inputs. The error is a
// *parquet.Mismatch if the two differ in another way than SameButNulls allows, or if a leaf of the result does not hold
// every value of the input's type exactly.
func WiderNumbers(joined *schema.Schema, in Input) (leaves []int, err error) {
	m, err := NewMapping(joined, in.Schema, "")
	if err != nil {
		return nil, err
	}
	wider := map[schema.Node]schema.Node{}
	for leaf := range joined.NumColumns() {
		source := m.Source(leaf)
		if source < 0 {
			continue
		}
		from, isLeaf := in.Schema.Column(source).SchemaNode().(*schema.PrimitiveNode)
		to, isLeafToo := joined.Column(leaf).SchemaNode().(*schema.PrimitiveNode)
		if !isLeaf || !isLeafToo || typeOf(from).same(typeOf(to)) {
			continue
		}
		blank := source < len(in.Empty) && in.Empty[source] && declared.IsNumber(from) && declared.IsNumber(to)
		if blank || holdsExactly(typeOf(from), typeOf(to)) {
			if wider[from], err = typeOf(to).node(from.Name(), from.RepetitionType(), from.FieldID()); err != nil {
				return nil, err
			}
			leaves = append(leaves, leaf)
		}
	}
	widened, err := withNodes(in.Schema, wider)
	if err != nil {
		return nil, err
	}
	return leaves, SameButNulls(joined, widened)
}

// holdsExactly reports whether every value of a type of numbers is a value of the type that widest has chosen for it.
func holdsExactly(from, to leafType) bool {
	if bits, _ := integer(from); bits > 0 && floatOf(to) > 0 {
		return bits <= 32
	}
	precision, scale, exact := decimalOf(from)
	toPrecision, toScale, exactToo := decimalOf(to)
	if exact && exactToo { // UINT(64) has one digit more than INT64
		return scale <= toScale && precision-scale <= toPrecision-toScale
	}
	return floatOf(from) > 0 && floatOf(from) <= floatOf(to)
}

func (t leafType) node(name string, rep parquet.Repetition, id int32) (schema.Node, error) {
	return schema.NewPrimitiveNodeLogical(name, rep, t.logical, t.physical, t.length, id)
}

// WidthNote returns the note about columns with wider numbers. Each is given as a value of the option type.
func WidthNote(columns []string) model.Note {
	return model.CodeColumnType.Notef("the files store some numbers in different ways, so Sluice reads them with a "+
		"type that holds every value: %s",
		model.NameSome(columns))
}
