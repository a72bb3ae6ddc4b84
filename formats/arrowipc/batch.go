package arrowipc

import (
	"encoding/binary"
	"fmt"
	"math"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/bitutil"

	"github.com/sluice-engine/sluice/formats/text/charset"
)

// walk visits the parts of a batch in the order in which arrow-go decodes them. It checks that every part has as many
// bytes as its length requires, and that its offsets stay within them.
type walk struct {
	nodes      vector // of two numbers: length and nulls
	buffers    vector // of two numbers: offset and length
	variadic   vector // of one number: how many buffers a view has
	body       []byte
	compressed bool // each buffer begins with its decompressed length
	version4   bool
	// entries is the number of values of each dictionary, by its id.
	entries map[int64]int64

	node, buffer, view int // indexes of the next node, buffer and view
}

// maxRows is the largest number of values of a column in a batch.
const maxRows = math.MaxInt32

// newWalk reads the table of a batch.
func newWalk(batch table) (*walk, int64, error) {
	w := &walk{}
	rows, err := batch.int(batchLength, 8, 0)
	if err != nil {
		return nil, 0, err
	}
	if rows < 0 || rows > maxRows {
		return nil, 0, fmt.Errorf("it claims %d rows", rows)
	}
	if w.nodes, err = batch.vector(batchNodes, 16); err != nil {
		return nil, 0, err
	}
	if w.buffers, err = batch.vector(batchBuffers, 16); err != nil {
		return nil, 0, err
	}
	w.variadic, err = batch.vector(batchVariadic, 8)
	return w, rows, err
}

// next returns the next node of the batch: the number of values and of nulls of a part.
func (w *walk) next() (n, nulls int64, err error) {
	if w.node >= w.nodes.n {
		return 0, 0, fmt.Errorf("it has fewer parts (%d) than its schema", w.nodes.n)
	}
	n, nulls = w.nodes.int64(w.node, 0), w.nodes.int64(w.node, 8)
	w.node++
	if n < 0 || n > maxRows || nulls < 0 || nulls > n {
		return 0, 0, fmt.Errorf("it claims %d values, %d of them null", n, nulls)
	}
	return n, nulls, nil
}

// take returns the next buffer. Its position was checked before.
func (w *walk) take() ([]byte, error) {
	if w.buffer >= w.buffers.n {
		return nil, fmt.Errorf("it has fewer buffers (%d) than its schema", w.buffers.n)
	}
	off, n := w.buffers.int64(w.buffer, 0), w.buffers.int64(w.buffer, 8)
	w.buffer++
	if n == 0 {
		return nil, nil
	}
	b := w.body[off : off+n]
	if w.compressed {
		b = b[prefix:]
	}
	return b, nil
}

// takeAtLeast returns the next buffer and checks that it has at least the given length.
func (w *walk) takeAtLeast(bytes int64) ([]byte, error) {
	b, err := w.take()
	if err == nil && int64(len(b)) < bytes {
		err = fmt.Errorf("a buffer of %d bytes is too short: %d are needed", len(b), bytes)
	}
	return b, err
}

// validity returns the validity bitmap; nil means that no value is null.
func (w *walk) validity(n, nulls int64) ([]byte, error) {
	if nulls == 0 {
		_, err := w.take() // a buffer may be present nevertheless
		return nil, err
	}
	bits, err := w.takeAtLeast((n + 7) / 8)
	if err == nil && int64(bitutil.CountSetBits(bits, 0, int(n))) != n-nulls {
		err = fmt.Errorf("it claims %d nulls, but has %d", nulls, n-int64(bitutil.CountSetBits(bits, 0, int(n))))
	}
	return bits, err
}

// isValid reports whether value i is not null by a validity bitmap, which may be nil.
func isValid(bits []byte, i int64) bool { return bits == nil || bits[i/8]>>(i%8)&1 != 0 }

// part checks a part of the type and returns how many values it has.
func (w *walk) part(dt arrow.DataType, f field) (int64, error) {
	switch dt := dt.(type) {
	case arrow.ExtensionType:
		return w.part(dt.StorageType(), f)
	case *arrow.NullType:
		n, _, err := w.next()
		return n, err
	case *arrow.RunEndEncodedType:
		return w.runs(dt, f)
	case arrow.UnionType:
		return w.union(dt, f)
	}
	n, nulls, err := w.next()
	if err != nil {
		return 0, err
	}
	valid, err := w.validity(n, nulls)
	if err != nil {
		return 0, err
	}
	switch dt := dt.(type) {
	case *arrow.DictionaryType:
		return n, w.indices(dt, n, valid, f.dictionary)
	case *arrow.StringType, *arrow.BinaryType, *arrow.LargeStringType, *arrow.LargeBinaryType:
		return n, w.bytes(dt, n, valid)
	case arrow.BinaryViewDataType:
		return n, w.views(dt, n, valid)
	case *arrow.StructType:
		return n, w.structure(dt, n, f)
	case *arrow.FixedSizeListType:
		return n, w.children(dt.Elem(), n*int64(dt.Len()), f.children[0])
	case *arrow.ListType, *arrow.MapType, *arrow.LargeListType:
		return n, w.lists(dt, n, f.children[0])
	case *arrow.ListViewType, *arrow.LargeListViewType:
		return n, w.listViews(dt, n, f.children[0])
	case arrow.FixedWidthDataType:
		_, err := w.takeAtLeast((n*int64(dt.BitWidth()) + 7) / 8)
		return n, err
	}
	return 0, fmt.Errorf("%s is not read", dt)
}

// children checks the child of another part, which must have at least n values.
func (w *walk) children(dt arrow.DataType, n int64, f field) error {
	got, err := w.part(dt, f)
	if err != nil {
		return err
	}
	if got < n {
		return fmt.Errorf("a part has %d values where %d are needed", got, n)
	}
	return nil
}

func (w *walk) structure(dt *arrow.StructType, n int64, f field) error {
	for i, c := range dt.Fields() {
		if err := w.children(c.Type, n, f.children[i]); err != nil {
			return withLocation(fmt.Sprintf("field %q", c.Name), err)
		}
	}
	return nil
}

// indices checks that every index that is not null refers to an existing dictionary entry.
func (w *walk) indices(dt *arrow.DictionaryType, n int64, valid []byte, id int64) error {
	index := dt.IndexType.(arrow.FixedWidthDataType) //nolint:errcheck // integers
	width := int64(index.BitWidth() / 8)
	signed := arrow.IsSignedInteger(index.ID())
	b, err := w.takeAtLeast(n * width)
	if err != nil {
		return err
	}
	entries := uint64(w.entries[id])
	for i := range n {
		v := uint64(0)
		for k := width - 1; k >= 0; k-- {
			v = v<<8 | uint64(b[i*width+k])
		}
		if negative := signed && v>>(8*width-1) != 0; (negative || v >= entries) && isValid(valid, i) {
			return fmt.Errorf("value %d is entry %#x of a dictionary of %d", i, v, entries)
		}
	}
	return nil
}

// offset reads offset i of 4 or 8 bytes.
func offset(b []byte, i int64, width int64) int64 {
	if width == 4 {
		return int64(int32(binary.LittleEndian.Uint32(b[4*i:])))
	}
	return int64(binary.LittleEndian.Uint64(b[8*i:]))
}

// widthOf returns the size of an offset of a type in bytes.
func widthOf(dt arrow.DataType) int64 {
	switch dt.ID() {
	case arrow.LARGE_STRING, arrow.LARGE_BINARY, arrow.LARGE_LIST, arrow.LARGE_LIST_VIEW:
		return 8
	}
	return 4
}

// offsets takes the n+1 offsets of n values and checks that the first is not negative and that none is smaller than the
// one before. It returns the last one. If there are no values, the buffer may be empty.
func (w *walk) offsets(n, width int64) (b []byte, last int64, err error) {
	if b, err = w.take(); err != nil || n == 0 {
		return nil, 0, err
	}
	if int64(len(b)) < (n+1)*width {
		return nil, 0, fmt.Errorf("a buffer of %d bytes is too short for %d offsets", len(b), n+1)
	}
	var i int
	if width == 4 {
		i = ascending(arrow.GetData[int32](b)[:n+1])
	} else {
		i = ascending(arrow.GetData[int64](b)[:n+1])
	}
	if i > 0 {
		last = offset(b, int64(i-1), width)
	}
	if int64(i) <= n {
		return nil, 0, fmt.Errorf("offset %d is %d after %d", i, offset(b, int64(i), width), last)
	}
	return b, last, nil
}

// ascending returns the number of the first offsets of which none is negative or smaller than the one before.
func ascending[T int32 | int64](offsets []T) int {
	before := T(0)
	for i, o := range offsets {
		if o < before {
			return i
		}
		before = o
	}
	return len(offsets)
}

func (w *walk) bytes(dt arrow.DataType, n int64, valid []byte) error {
	width := widthOf(dt)
	offsets, last, err := w.offsets(n, width)
	if err != nil {
		return err
	}
	data, err := w.takeAtLeast(last)
	if err != nil || n == 0 {
		return err
	}
	if dt.ID() != arrow.STRING && dt.ID() != arrow.LARGE_STRING {
		return nil
	}
	return checkUTF8(data, offsets, n, width, valid)
}

// checkUTF8 checks that every text that is not null is UTF-8. The texts are checked one by one only if their bytes
// together are not UTF-8, or if a text begins within a character.
func checkUTF8(data, offsets []byte, n, width int64, valid []byte) error {
	from, to := offset(offsets, 0, width), offset(offsets, n, width)
	if charset.ASCII(data[from:to]) {
		return nil
	}
	allValid := utf8.Valid(data[from:to])
	for i := int64(0); allValid && i < n; i++ {
		o := offset(offsets, i, width)
		allValid = o == to || utf8.RuneStart(data[o])
	}
	for i := int64(0); !allValid && i < n; i++ {
		if text := data[offset(offsets, i, width):offset(offsets, i+1, width)]; isValid(valid, i) && !utf8.Valid(text) {
			return fmt.Errorf("value %d is not UTF-8", i)
		}
	}
	return nil
}
