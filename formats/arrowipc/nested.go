package arrowipc

import (
	"encoding/binary"
	"fmt"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"
)

// viewInline is the longest text that is stored in the view itself.
const viewInline = 12

// views checks the headers of views and the buffers that they refer to.
func (w *walk) views(dt arrow.DataType, n int64, valid []byte) error {
	headers, err := w.takeAtLeast(n * int64(arrow.ViewHeaderSizeBytes))
	if err != nil {
		return err
	}
	if w.view >= w.variadic.n {
		return fmt.Errorf("the number of buffers of a view is missing")
	}
	more := w.variadic.int64(w.view, 0)
	w.view++
	if more < 0 || more > int64(w.buffers.n-w.buffer) {
		return fmt.Errorf("it claims %d buffers of a view", more)
	}
	buffers := make([][]byte, more)
	for i := range buffers {
		if buffers[i], err = w.take(); err != nil {
			return err
		}
	}
	for i := range n {
		text, ok := viewBytes(headers[16*i:16*i+16], buffers)
		wrong := !ok || (dt.ID() == arrow.STRING_VIEW && !utf8.Valid(text))
		if wrong && isValid(valid, i) {
			return fmt.Errorf("view %d points to nothing, or to what is not UTF-8", i)
		}
	}
	return nil
}

// viewBytes returns the bytes of a view. The header has the length, followed either by the bytes or by the first four
// of them, a buffer number and an offset in that buffer.
func viewBytes(h []byte, buffers [][]byte) ([]byte, bool) {
	size := int64(int32(binary.LittleEndian.Uint32(h)))
	if size >= 0 && size <= viewInline {
		return h[4 : 4+size], true
	}
	buffer, off := binary.LittleEndian.Uint32(h[8:]), int64(int32(binary.LittleEndian.Uint32(h[12:])))
	if size < 0 || off < 0 || uint64(buffer) >= uint64(len(buffers)) || off+size > int64(len(buffers[buffer])) {
		return nil, false
	}
	return buffers[buffer][off : off+size], true
}

func (w *walk) lists(dt arrow.DataType, n int64, f field) error {
	_, last, err := w.offsets(n, widthOf(dt))
	if err != nil {
		return err
	}
	return w.children(childTypes(dt)[0], last, f)
}

// listViews checks that offsets and sizes stay within the elements.
func (w *walk) listViews(dt arrow.DataType, n int64, f field) error {
	width := widthOf(dt)
	offsets, err := w.takeAtLeast(n * width)
	if err != nil {
		return err
	}
	sizes, err := w.takeAtLeast(n * width)
	if err != nil {
		return err
	}
	elements, err := w.part(childTypes(dt)[0], f)
	if err != nil {
		return err
	}
	for i := range n {
		off, size := offset(offsets, i, width), offset(sizes, i, width)
		if off < 0 || size < 0 || off > elements || size > elements-off {
			return fmt.Errorf("list %d has %d elements from %d on, of %d", i, size, off, elements)
		}
	}
	return nil
}

// runs checks that the ends of runs ascend and cover all values. A run-end encoded part has no buffers
// of its own.
func (w *walk) runs(dt *arrow.RunEndEncodedType, f field) (int64, error) {
	n, nulls, err := w.next()
	if err != nil {
		return 0, err
	}
	runs, nullEnds, err := w.next()
	if err != nil {
		return 0, err
	}
	if nulls != 0 || nullEnds != 0 || w.version4 {
		return 0, fmt.Errorf("runs, or the ends of runs, are null")
	}
	if _, err := w.take(); err != nil { // the validity of the ends
		return 0, err
	}
	width := int64(dt.RunEnds().(arrow.FixedWidthDataType).BitWidth() / 8) //nolint:errcheck // integers
	ends, err := w.takeAtLeast(runs * width)
	if err != nil {
		return 0, err
	}
	before := int64(0)
	for i := range runs {
		var end int64
		if width == 2 {
			end = int64(int16(binary.LittleEndian.Uint16(ends[2*i:])))
		} else {
			end = offset(ends, i, width)
		}
		if end <= before {
			return 0, fmt.Errorf("run %d ends at %d, the one before at %d", i, end, before)
		}
		before = end
	}
	if before < n {
		return 0, fmt.Errorf("the runs end at %d of %d values", before, n)
	}
	return n, w.children(dt.Encoded(), runs, f.children[1])
}

// union checks the type ids of a union and, for a dense one, the offsets.
func (w *walk) union(dt arrow.UnionType, f field) (int64, error) {
	n, nulls, err := w.next()
	if err != nil {
		return 0, err
	}
	if nulls != 0 || w.version4 {
		return 0, fmt.Errorf("a union is of a version before Arrow 1.0, which is not read")
	}
	ids, err := w.takeAtLeast(n)
	if err != nil {
		return 0, err
	}
	var offsets []byte
	if dt.Mode() == arrow.DenseMode {
		if offsets, err = w.takeAtLeast(4 * n); err != nil {
			return 0, err
		}
	}
	lengths := [256]int64{}
	for i := range lengths {
		lengths[i] = -1
	}
	for i, c := range dt.Fields() {
		got, err := w.part(c.Type, f.children[i])
		if err == nil && got < n && offsets == nil {
			err = fmt.Errorf("it has %d values of %d", got, n)
		}
		if err != nil {
			return 0, withLocation(fmt.Sprintf("field %q", c.Name), err)
		}
		lengths[uint8(dt.TypeCodes()[i])] = got
	}
	for i := range n {
		off := i
		if offsets != nil {
			off = offset(offsets, i, 4)
		}
		if off < 0 || off >= lengths[ids[i]] {
			return 0, fmt.Errorf("value %d is number %d of type %d, which does not exist", i, off, int8(ids[i]))
		}
	}
	return n, nil
}
