// Package fastzstd encodes a page and its matches as a zstd frame. Together with package lz it replaces the fastest
// level of the library for pages.
//
// The format is RFC 8878; the comments name its sections.
package fastzstd

import (
	"encoding/binary"
	"slices"

	"github.com/sluice-engine/sluice/columns/page/lz"
)

// MaxBytes limits the content of a block.
const MaxBytes = lz.MaxBytes

// MaxFrameBytes limits the content of a frame. The content is also the window, and decoders may refuse a larger one
// (3.1.1.1.2).
const MaxFrameBytes = 8 << 20

// Encoder has the memory for making frames. The zero value is ready. One goroutine at a time uses it.
type Encoder struct {
	huffman   huffman
	literals  []byte
	sequences []sequence
	counts    [numFields][maxSymbols]uint32
	tables    [numFields]table
}

// Parts of the headers of a frame and of a block (3.1.1.1, 3.1.1.2).
const (
	magic            = 0xfd2fb528
	singleSegment    = 1 << 5 // the window is the content
	lastBlock        = 1
	rawBlock         = 0 << 1
	compressedBlock  = 2 << 1
	blockHeaderBytes = 3
)

// AppendBlock appends the next block of a frame, which has at most MaxBytes. Its matches may refer to earlier blocks.
// It uses neither their tables nor their recent offsets, so it depends only on the arguments.
func (e *Encoder) AppendBlock(dst, src []byte, matches []lz.Match, isLast bool) []byte {
	return e.appendBlock(dst, src, matches, isLast, fast)
}

func (e *Encoder) appendBlock(dst, src []byte, matches []lz.Match, isLast, assembly bool) []byte {
	size := len(src)
	if size > MaxBytes {
		panic("fastzstd: the content is larger than a block")
	}
	var flags uint64
	if isLast {
		flags = lastBlock
	}
	start := len(dst)
	dst = appendNumber(dst, 0, blockHeaderBytes)
	dst = e.appendLiterals(dst, e.split(src, matches, assembly), assembly)
	dst = e.appendSequences(dst, assembly)
	if n := len(dst) - start - blockHeaderBytes; n < size {
		appendNumber(dst[:start], flags|compressedBlock|uint64(n)<<3, blockHeaderBytes)
		return dst
	}
	dst = appendNumber(dst[:start], flags|rawBlock|uint64(size)<<3, blockHeaderBytes)
	return append(dst, src...)
}

// AppendHeader begins a frame. The header has only the size of the content, in 1, 2 or 4 bytes.
func AppendHeader(dst []byte, size int) []byte {
	dst = binary.LittleEndian.AppendUint32(dst, magic)
	switch {
	case size < 1<<8:
		return append(dst, singleSegment, byte(size))
	case size < 1<<16:
		return appendNumber(append(dst, singleSegment|1<<6), uint64(size-1<<8), 2)
	}
	return appendNumber(append(dst, singleSegment|2<<6), uint64(size), 4)
}

// appendNumber appends the lowest bytes of n.
func appendNumber(dst []byte, n uint64, bytes int) []byte {
	for range bytes {
		dst = append(dst, byte(n))
		n >>= 8
	}
	return dst
}

// unit is the size in which short runs of literals are copied, so that no branch depends on their length.
const unit = 48

// split returns the literals, and fills e.sequences and e.counts.
func (e *Encoder) split(src []byte, matches []lz.Match, assembly bool) []byte {
	e.sequences = slices.Grow(e.sequences[:0], len(matches))[:len(matches)]
	if len(matches) == 0 {
		return src
	}
	e.literals = slices.Grow(e.literals[:0], len(src)+unit)
	literals := e.literals[:cap(e.literals)]
	written, read := 0, 0
	e.counts = [numFields][maxSymbols]uint32{}
	if assembly {
		codeWide(&e.sequences[0], matches, &e.counts)
		inner := max(len(matches)-unit/lz.MinLength, 0) // a unit of src follows these matches
		written, read = copyLiteralsWide(&literals[0], &src[0], matches[:inner])
		matches = matches[inner:]
	} else {
		e.code(matches)
	}
	for _, m := range matches {
		if m.Literals <= unit && read+unit <= len(src) {
			to, from := (*[unit]byte)(literals[written:written+unit]), (*[unit]byte)(src[read:read+unit])
			*(*[16]byte)(to[:]) = *(*[16]byte)(from[:]) // the compiler calls a function for larger units
			*(*[16]byte)(to[16:]) = *(*[16]byte)(from[16:])
			*(*[16]byte)(to[32:]) = *(*[16]byte)(from[32:])
		} else {
			copy(literals[written:], src[read:read+int(m.Literals)])
		}
		written += int(m.Literals)
		read += int(m.Literals + m.Length)
	}
	return append(literals[:written], src[read:]...)
}

// Kinds of the section of literals (3.1.1.3.1.1).
const (
	rawLiterals     = 0
	equalLiterals   = 1
	huffmanLiterals = 2
)

const (
	// minHuffman is the least number of literals that can save the size of a Huffman table.
	minHuffman = 17
	// fourStreams is the number of literals from which they are divided into four streams. One holds no more.
	fourStreams = 1 << 10
	// Literals are coded only if that saves 1/(1<<minSavingBits) of them, because it slows down every reader. Random
	// floats save 7 %, and random doubles 4 %.
	minSavingBits = 5
)

// appendLiterals appends the section of literals.
func (e *Encoder) appendLiterals(dst, literals []byte, assembly bool) []byte {
	n, h := len(literals), &e.huffman
	switch {
	case n < minHuffman:
	case h.count(literals) == 1:
		return append(appendPlainHeader(dst, equalLiterals, uint64(n)), literals[0])
	case !h.nearlyRandom():
		coded, ok := e.appendCodedLiterals(dst, literals, assembly)
		if ok {
			return coded
		}
	}
	return append(appendPlainHeader(dst, rawLiterals, uint64(n)), literals...)
}

// appendCodedLiterals appends the counted literals with Huffman codes. ok is false if it saves too little.
func (e *Encoder) appendCodedLiterals(dst, literals []byte, assembly bool) (_ []byte, ok bool) {
	n, h := len(literals), &e.huffman
	limit := n - n>>minSavingBits
	if h.build()*n/h.counted >= limit {
		return nil, false
	}
	// The header has the form, and two sizes of 10, 14 or 18 bits.
	form, sizeBits := uint64(0), 10
	switch {
	case n >= 1<<14:
		form, sizeBits = 3, 18
	case n >= fourStreams:
		form, sizeBits = 2, 14
	}
	start, headerBytes := len(dst), (4+2*sizeBits)/8
	dst, ok = h.appendWeights(appendNumber(dst, 0, headerBytes))
	if !ok {
		return nil, false
	}
	if n < fourStreams {
		dst = h.appendStream(dst, literals, assembly)
	} else {
		dst = h.appendStreams(dst, literals, assembly)
	}
	size := len(dst) - start - headerBytes
	appendNumber(dst[:start], huffmanLiterals|form<<2|uint64(n)<<4|uint64(size)<<(4+sizeBits), headerBytes)
	return dst, size < limit
}

// appendPlainHeader appends the header of n literals that have no Huffman table.
func appendPlainHeader(dst []byte, kind, n uint64) []byte {
	switch {
	case n < 1<<5:
		return appendNumber(dst, kind|n<<3, 1)
	case n < 1<<12:
		return appendNumber(dst, kind|1<<2|n<<4, 2)
	}
	return appendNumber(dst, kind|3<<2|n<<4, 3)
}
