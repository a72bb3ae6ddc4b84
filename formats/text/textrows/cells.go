package textrows

import (
	"math"
	"slices"
	"unsafe"
)

// shortBytes is the length up to which a text is copied with two moves of a fixed size. That takes a third of the time
// of a call that copies the exact length.
const shortBytes = 32

// cells are the texts of consecutive values.
//
// Invariant: when they are complete, the capacity of text extends shortBytes beyond the end of each span.
type cells struct {
	text  []byte
	spans []span
}

// span is the place of a cell in the text.
type span struct{ from, size uint32 }

func spanOf(from, to int) span { return span{uint32(from), uint32(to - from)} }

// begin removes all cells, and adds the text of a null. Its span is returned.
func (c *cells) begin(s *Style) span {
	c.text = append(append(append(c.text[:0], s.Before...), s.Null...), s.After...)
	c.spans = c.spans[:0]
	return spanOf(0, len(c.text))
}

// complete establishes the invariant. It returns false if the text is too long for spans.
func (c *cells) complete() bool {
	c.text = slices.Grow(c.text, shortBytes)
	return uint64(len(c.text)) <= math.MaxUint32-shortBytes
}

// moveShort copies shortBytes. The compiler would call a function for an array of more than 16 bytes.
func moveShort(to, from *[shortBytes]byte) {
	*(*[16]byte)(to[:16]) = *(*[16]byte)(from[:16])
	*(*[16]byte)(to[16:]) = *(*[16]byte)(from[16:])
}

const (
	moveBytes = shortBytes / 2
	// maxMovedBytes is the length up to which moveAll is faster than a call. It is a multiple of shortBytes.
	maxMovedBytes = 4 * shortBytes
)

func address(b []byte) unsafe.Pointer { return unsafe.Pointer(unsafe.SliceData(b)) }

// move copies the moveBytes at an offset.
func move(to, from unsafe.Pointer, at int) {
	*(*[moveBytes]byte)(unsafe.Add(to, at)) = *(*[moveBytes]byte)(unsafe.Add(from, at))
}

// moveAll copies n bytes, and up to shortBytes after them.
func moveAll(to, from unsafe.Pointer, n int) {
	*(*[moveBytes]byte)(to) = *(*[moveBytes]byte)(from)
	move(to, from, moveBytes)
	for at := shortBytes; at < n; at += moveBytes {
		move(to, from, at)
	}
}

// appendRows appends all cells of some columns, row by row.
func appendRows(dst []byte, columns []cells) []byte {
	for row, rows := 0, len(columns[0].spans); row < rows; row++ {
		dst, row = moveRows(dst, columns, row)
		if row < rows {
			dst = appendAcross(dst, columns, row)
		}
	}
	return dst
}

// moveRows appends rows from a row on as long as dst has room, and returns the next one. The loop calls nothing, so its
// variables stay in registers.
func moveRows(dst []byte, columns []cells, row int) ([]byte, int) {
	to, at := address(dst), len(dst)
	for ; row < len(columns[0].spans); row++ {
		start := at
		for c := range columns {
			column := &columns[c]
			s := column.spans[row]
			if at+int(s.size)+shortBytes > cap(dst) {
				return dst[:start], row
			}
			moveAll(unsafe.Add(to, at), unsafe.Add(address(column.text), s.from), int(s.size))
			at += int(s.size)
		}
	}
	return dst[:at], row
}

// appendAcross appends cell i of each of some columns.
func appendAcross(dst []byte, columns []cells, i int) []byte {
	for c := range columns {
		column := &columns[c]
		s := column.spans[i]
		from, n := int(s.from), len(dst)
		if s.size > shortBytes || n+shortBytes > cap(dst) {
			dst = append(dst, column.text[from:from+int(s.size)]...)
			continue
		}
		moveShort((*[shortBytes]byte)(dst[n:n+shortBytes]), (*[shortBytes]byte)(column.text[from:from+shortBytes]))
		dst = dst[:n+int(s.size)]
	}
	return dst
}

// appendAll appends the cells of some spans.
func appendAll(dst, text []byte, spans []span) []byte {
	for _, s := range spans {
		n, size := len(dst), int(s.size)
		if size > maxMovedBytes || n+size+shortBytes > cap(dst) {
			dst = append(dst, text[s.from:][:size]...)
			continue
		}
		moveAll(unsafe.Add(address(dst), n), unsafe.Add(address(text), s.from), size)
		dst = dst[:n+size]
	}
	return dst
}

// affix is a text before or after every value, in an array of at least shortBytes.
type affix []byte

func newAffix(text string) affix { return append(make([]byte, 0, len(text)+shortBytes), text...) }

func (a affix) appendTo(dst []byte) []byte {
	n := len(dst)
	if len(a) > shortBytes || n+shortBytes > cap(dst) {
		return append(dst, a...)
	}
	moveShort((*[shortBytes]byte)(dst[n:n+shortBytes]), (*[shortBytes]byte)(a[:shortBytes]))
	return dst[:n+len(a)]
}
