package arrowlane

import (
	"context"
	"encoding/binary"
	"fmt"
	"math"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/bitutil"
	"github.com/apache/arrow-go/v18/arrow/compute"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/model"
)

// Assemble converts vectors, one for each leaf and all with the same rows, to a batch of the schema's Arrow columns.
// The caller owns the batch. The error is a *model.Failure that names the column with a value that Arrow cannot
// represent.
func (s *Schema) Assemble(from []*vector.Vector, mem memory.Allocator) (arrow.RecordBatch, error) {
	rows := from[0].Rows
	arrays := make([]arrow.Array, 0, len(s.fields))
	defer func() {
		for _, a := range arrays {
			a.Release()
		}
	}()
	for i, n := range s.fields {
		data, err := n.assemble(from, mem, within{}, s.Arrow.Field(i).Type)
		if err != nil {
			return nil, model.AsFailure(err, model.ReasonInput)
		}
		arrays = append(arrays, array.MakeFromData(data))
		data.Release()
		if n := arrays[i].Len(); n != rows {
			return nil, model.Failf(model.ReasonInternal, "column %q has %d rows in a batch of %d", s.Arrow.Field(i).Name, n,
				rows)
		}
	}
	return array.NewRecordBatch(s.Arrow, arrays, int64(rows)), nil
}

// within selects the level entries of a leaf that are instances of a node; see node. It is determined by the nearest
// enclosing list.
type within struct{ rep, item uint8 }

// instance reports whether level entry i is an instance.
func (w within) instance(v *vector.Vector, i int) bool {
	return (len(v.Rep) == 0 || v.Rep[i] <= w.rep) && (len(v.Def) == 0 || v.Def[i] >= w.item)
}

// count is the number of instances.
func (w within) count(v *vector.Vector) int {
	if w == (within{}) {
		return v.Rows
	}
	n := 0
	for i := range v.NumLevels() {
		if w.instance(v, i) {
			n++
		}
	}
	return n
}

// assemble makes the array of a node. Its type equals the node's type except for names.
func (n *node) assemble(from []*vector.Vector, mem memory.Allocator, w within,
	dt arrow.DataType) (arrow.ArrayData, error) {
	switch t := dt.(type) {
	case arrow.ExtensionType:
		storage, err := n.assemble(from, mem, w, t.StorageType())
		if err != nil {
			return nil, err
		}
		defer storage.Release()
		return retype(storage, dt), nil
	case *arrow.RunEndEncodedType:
		return n.runs(from, mem, w, t)
	case *arrow.DictionaryType:
		return n.coded(from[n.leaf], mem, w, t)
	}
	switch n.kind {
	case leafKind:
		return n.leafData(from[n.leaf], mem, w, w.count(from[n.leaf]), dt)
	case listKind:
		return n.listData(from, mem, w, dt)
	case unionKind:
		return n.unionData(from, mem, w, dt.(arrow.UnionType)) //nolint:errcheck // the type was checked
	}
	v := from[n.leaf]
	length := w.count(v)
	valid, nulls := n.validity(v, mem, w, length)
	buffers := []*memory.Buffer{valid}
	children := []arrow.ArrayData(nil)
	defer func() { release(buffers); releaseData(children) }()
	for i, f := range dt.(*arrow.StructType).Fields() { //nolint:errcheck // the type was checked
		data, err := n.children[i].assemble(from, mem, w, f.Type)
		if err != nil {
			return nil, err
		}
		children = append(children, data)
	}
	return array.NewData(dt, length, buffers, children, nulls, 0), nil
}

// retype returns the same data as an array of another type.
func retype(data arrow.ArrayData, dt arrow.DataType) arrow.ArrayData {
	out := array.NewData(dt, data.Len(), data.Buffers(), data.Children(), data.NullN(), data.Offset())
	if d, ok := data.Dictionary().(*array.Data); ok && d != nil {
		out.SetDictionary(d)
	}
	return out
}

// runs makes the array of a run-end encoded column.
func (n *node) runs(from []*vector.Vector, mem memory.Allocator, w within,
	dt *arrow.RunEndEncodedType) (arrow.ArrayData, error) {
	data, err := n.assemble(from, mem, w, dt.Encoded())
	if err != nil {
		return nil, err
	}
	values := array.MakeFromData(data)
	data.Release()
	defer values.Release()
	out, err := compute.RunEndEncodeArray(compute.WithAllocator(context.Background(), mem),
		compute.RunEndEncodeOptions{RunEndType: dt.RunEnds()}, values)
	if err != nil {
		return nil, fmt.Errorf("column %q: %w", n.name, err)
	}
	defer out.Release()
	return retype(out.Data(), dt), nil
}

func releaseData(list []arrow.ArrayData) {
	for _, d := range list {
		d.Release()
	}
}

func release(buffers []*memory.Buffer) {
	for _, b := range buffers {
		if b != nil {
			b.Release()
		}
	}
}

// newBuffer returns a buffer of n zero bytes.
func newBuffer(mem memory.Allocator, n int) *memory.Buffer {
	b := memory.NewResizableBuffer(mem)
	b.Resize(n)
	clear(b.Bytes())
	return b
}

// validity returns the validity bitmap of the instances. Below a null, a column that is not nullable has an arbitrary
// value, which no reader uses.
func (n *node) validity(v *vector.Vector, mem memory.Allocator, w within, length int) (*memory.Buffer, int) {
	if !n.nullable || len(v.Def) == 0 {
		return nil, 0
	}
	b := newBuffer(mem, int(bitutil.BytesForBits(int64(length))))
	bits := b.Bytes()
	at := 0
	nulls := 0
	for i, def := range v.Def {
		if !w.instance(v, i) {
			continue
		}
		if def >= n.def {
			bitutil.SetBit(bits, at)
		} else {
			nulls++
		}
		at++
	}
	return b, nulls
}

func (n *node) leafData(v *vector.Vector, mem memory.Allocator, w within, length int,
	dt arrow.DataType) (arrow.ArrayData, error) {
	if dt.ID() == arrow.STRING_VIEW || dt.ID() == arrow.BINARY_VIEW {
		return n.views(v, mem, w, dt), nil
	}
	if dt.ID() == arrow.NULL {
		return array.NewData(dt, length, []*memory.Buffer{nil}, nil, length, 0), nil
	}
	valid, nulls := n.validity(v, mem, w, length)
	buffers := []*memory.Buffer{valid}
	defer func() { release(buffers) }()
	var err error
	switch {
	case dt.ID() == arrow.BOOL:
		buffers = append(buffers, n.bits(v, mem, w, length))
	case n.form.width > 0 || v.Values.Width > 0:
		var b *memory.Buffer
		b, err = n.fixed(v, mem, w, length)
		buffers = append(buffers, b)
	default:
		var offsets, data *memory.Buffer
		large := dt.ID() == arrow.LARGE_STRING || dt.ID() == arrow.LARGE_BINARY
		offsets, data, err = n.bytes(v, mem, w, length, large)
		buffers = append(buffers, offsets, data)
	}
	if err != nil {
		return nil, fmt.Errorf("column %q: %w", n.name, err)
	}
	return array.NewData(dt, length, buffers, nil, nulls, 0), nil
}

func (n *node) bits(v *vector.Vector, mem memory.Allocator, w within, length int) *memory.Buffer {
	b := newBuffer(mem, int(bitutil.BytesForBits(int64(length))))
	bits := b.Bytes()
	at := 0
	for i := range v.NumLevels() {
		if !w.instance(v, i) {
			continue
		}
		if v.Present(i) && v.Values.At(i)[0] != 0 {
			bitutil.SetBit(bits, at)
		}
		at++
	}
	return b
}

func (n *node) fixed(v *vector.Vector, mem memory.Allocator, w within, length int) (*memory.Buffer, error) {
	width := n.form.width
	b := newBuffer(mem, length*width)
	to := b.Bytes()
	if n.form.convert == nil && len(v.Def) == 0 && v.Values.Dict == nil {
		copy(to, v.Values.Data)
		return b, nil
	}
	for i := range v.NumLevels() {
		if !w.instance(v, i) {
			continue
		}
		if v.Present(i) {
			if n.form.convert == nil {
				copy(to, v.Values.At(i))
			} else if err := n.form.convert(to[:width], v.Values.At(i)); err != nil {
				return b, err
			}
		}
		to = to[width:]
	}
	return b, nil
}

// bytes returns the offsets and the data of byte arrays. An offset has 8 bytes if large is set, otherwise 4.
func (n *node) bytes(v *vector.Vector, mem memory.Allocator, w within, length int,
	large bool) (offsets, data *memory.Buffer, err error) {
	size := arrow.Int32SizeBytes
	if large {
		size = arrow.Int64SizeBytes
	}
	offsets = newBuffer(mem, (length+1)*size)
	to := offsets.Bytes()
	at := 0
	total := 0
	for i := range v.NumLevels() {
		if !w.instance(v, i) {
			continue
		}
		if v.Present(i) {
			total += len(v.Values.At(i))
		}
		at++
		if large {
			binary.LittleEndian.PutUint64(to[at*size:], uint64(total))
			continue
		}
		if total > math.MaxInt32 {
			return offsets, nil, fmt.Errorf("%d rows have more than 2 GiB", length)
		}
		binary.LittleEndian.PutUint32(to[at*size:], uint32(total))
	}
	data = memory.NewResizableBuffer(mem)
	data.Resize(total)
	into := data.Bytes()
	for i := range v.NumLevels() {
		if v.Present(i) {
			into = into[copy(into, v.Values.At(i)):]
		}
	}
	return offsets, data, nil
}

// views makes an array of string or binary views.
func (n *node) views(v *vector.Vector, mem memory.Allocator, w within, dt arrow.DataType) arrow.ArrayData {
	var b interface {
		array.Builder
		Append(v []byte)
	} = array.NewBinaryViewBuilder(mem)
	defer b.Release()
	for i := range v.NumLevels() {
		switch {
		case !w.instance(v, i):
		case v.Present(i):
			b.Append(v.Values.At(i))
		case n.nullable:
			b.AppendNull()
		default:
			b.AppendEmptyValue()
		}
	}
	a := b.NewArray()
	defer a.Release()
	return retype(a.Data(), dt)
}
