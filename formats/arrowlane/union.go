package arrowlane

import (
	"fmt"
	"strconv"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/model"
)

// codeName is the field of a union's type code; its children are named by their positions: "0", "1".
const codeName = "type"

// unionNode makes the group of a union: a type code, and a group for every child, which is null unless the code is the
// child's. So a null child differs from a child that was not selected.
func unionNode(f arrow.Field, dt arrow.UnionType, name string, repetition parquet.Repetition,
	id int32) (schema.Node, error) {
	children := schema.FieldList{schema.MustPrimitive(schema.NewPrimitiveNodeLogical(codeName,
		parquet.Repetitions.Required, schema.NewIntLogicalType(8, true), parquet.Types.Int32, 0, -1))}
	if len(dt.Fields()) == 0 {
		return nil, fmt.Errorf("column %q: a union without types holds no value; leave the column out with --select", name)
	}
	for i, c := range dt.Fields() {
		child, err := toNode(c, name+"."+c.Name)
		if err != nil {
			return nil, err
		}
		chosen, err := schema.NewGroupNode(strconv.Itoa(i), parquet.Repetitions.Optional, schema.FieldList{child}, -1)
		if err != nil {
			return nil, err
		}
		children = append(children, chosen)
	}
	return schema.NewGroupNode(f.Name, repetition, children, id)
}

// unionOf is the type of like if that is a union, and the group has its children.
func unionOf(g *schema.GroupNode, like *arrow.Field) arrow.UnionType {
	u, ok := storageOf(like).(arrow.UnionType)
	if !ok || g.NumFields() != 1+len(u.Fields()) || g.Field(0).Name() != codeName {
		return nil
	}
	return u
}

// union makes the node of a group that unionNode made.
func (t *tree) union(g *schema.GroupNode, name string, at levels, u arrow.UnionType) (*node, error) {
	out := &node{name: name, kind: unionKind, def: at.def, leaf: t.next, column: t.schema.Column(t.next)}
	code, err := t.field(g.Field(0), name, at, nil)
	if err != nil {
		return nil, err
	}
	out.children = []*node{code}
	fields := make([]arrow.Field, len(u.Fields()))
	for i, f := range u.Fields() {
		chosen, ok := g.Field(i + 1).(*schema.GroupNode)
		if !ok || chosen.NumFields() != 1 {
			return nil, model.Failf(model.ReasonInternal, "column %q: a union has another form", name)
		}
		c, err := t.field(chosen.Field(0), name+"."+f.Name, levels{at.def + 1, at.rep}, &f)
		if err != nil {
			return nil, err
		}
		out.children = append(out.children, c)
		fields[i] = c.field
	}
	out.field = arrow.Field{Name: g.Name(), Type: arrow.UnionOf(u.Mode(), fields, u.TypeCodes())}
	return out, nil
}

// shredUnion appends a union to the vectors of its leaves.
func (n *node) shredUnion(a arrow.Array, s slots, to []*vector.Vector) error {
	u, ok := a.(array.Union)
	if !ok || u.NumFields() != len(n.children)-1 {
		return n.errType(a.DataType())
	}
	data := array.NewData(arrow.PrimitiveTypes.Int8, a.Len(), []*memory.Buffer{nil, u.TypeCodes()}, nil, 0,
		a.Data().Offset())
	codes := array.NewInt8Data(data)
	data.Release()
	defer codes.Release()
	if err := n.children[0].shred(codes, s, n.def, to); err != nil {
		return err
	}
	dense, _ := a.(*array.DenseUnion)
	for c, child := range n.children[1:] {
		in := slots{n: s.n, rep: s.rep, def: make([]uint8, s.n), at: make([]int32, s.n)}
		for i := range s.n {
			in.def[i] = s.level(i)
			if in.def[i] != n.def {
				continue
			}
			e := s.element(i)
			if u.ChildID(e) != c {
				continue
			}
			in.def[i], in.at[i] = n.def+1, int32(e)
			if dense != nil {
				in.at[i] = dense.ValueOffset(e)
			}
		}
		if err := child.shred(u.Field(c), in, n.def+1, to); err != nil {
			return err
		}
	}
	return nil
}

// unionData makes the array of a union. Below a null it is an arbitrary value of the first child.
func (n *node) unionData(from []*vector.Vector, mem memory.Allocator, w within,
	dt arrow.UnionType) (arrow.ArrayData, error) {
	v := from[n.leaf]
	length := w.count(v)
	dense := dt.Mode() == arrow.DenseMode
	codes := newBuffer(mem, length)
	buffers := []*memory.Buffer{nil, codes}
	places := make([]int32, 0, length)
	next := make([]int32, len(dt.Fields()))
	row := 0
	defer func() { release(buffers) }()
	for i := range v.NumLevels() {
		if !w.instance(v, i) {
			continue
		}
		code := dt.TypeCodes()[0]
		switch {
		case v.Present(i):
			code = int8(v.Values.At(i)[0])
			child := dt.ChildIDs()[code]
			if child < 0 {
				return nil, fmt.Errorf("column %q: its union has no type %d", n.name, code)
			}
			places = append(places, next[child])
			next[child]++
		case n.nullable && v.Def[i] == n.def-1:
			return nil, fmt.Errorf(
				"column %q is missing in some rows, and a union has no null; leave the column out with --select", n.name)
		default:
			places = append(places, max(next[0]-1, 0))
		}
		codes.Bytes()[row] = byte(code)
		row++
	}
	if dense {
		buffers = append(buffers, bufferOf(places, mem))
		w = within{w.rep, n.def + 1}
	}
	var children []arrow.ArrayData
	defer func() { releaseData(children) }()
	for i, f := range dt.Fields() {
		data, err := n.children[i+1].assemble(from, mem, w, f.Type)
		if err != nil {
			return nil, err
		}
		if dense && i == 0 && data.Len() == 0 && length > 0 { // values below a null may refer to it
			data.Release()
			one := record.Nulls(mem, f.Type, 1)
			data = one.Data()
			data.Retain()
			one.Release()
		}
		children = append(children, data)
	}
	return array.NewData(dt, length, buffers, children, 0, 0), nil
}
