package page

import (
	"encoding/binary"
	"slices"

	"github.com/klauspost/compress/s2"

	"github.com/sluice-engine/sluice/columns/page/snappy"
)

// CompressSnappy appends one Snappy block that contains head and src to dst. head lets a caller put the levels of a
// page before its values without copying both into one buffer. numbers states that src has 8-byte numbers.
func CompressSnappy(dst, head, src []byte, numbers bool) []byte {
	dst = appendSnappyStart(dst, head, len(src))
	if numbers {
		return appendNumbers(dst, src)
	}
	return appendElements(dst, src, s2.EncodeSnappy)
}

// CompressDecimals is CompressSnappy for big-endian numbers of eight bytes; see snappy.AppendDecimals.
func CompressDecimals(dst, head, src []byte) []byte {
	dst = appendSnappyStart(dst, head, len(src))
	// Numbers that need more than seven bytes share fewer than four, and only a search finds matches across their ends.
	if all := snappy.AppendDecimals(dst, src); len(src)%8 == 0 && len(all)-len(dst) <= len(src)/8*7 {
		return all
	}
	return appendSearched(dst, src)
}

// CompressPrefixed is CompressSnappy for short byte arrays in PLAIN form that begin alike; see snappy.AppendPrefixed.
func CompressPrefixed(dst, head, src []byte, tail int) []byte {
	return snappy.AppendPrefixed(appendSnappyStart(dst, head, len(src)), src, tail)
}

// appendSnappyStart appends the length of a block that has head and further bytes, and the elements of head.
func appendSnappyStart(dst, head []byte, further int) []byte {
	return appendElements(binary.AppendUvarint(dst, uint64(len(head)+further)), head, s2.EncodeSnappy)
}

// appendElements appends the block that the library makes of src, without its length. dst has the length of a block
// that is at least as long, so the library's can lie on the end of dst for a moment, and nothing has to be moved.
func appendElements(dst, src []byte, encode func(dst, src []byte) []byte) []byte {
	if len(src) == 0 {
		return dst
	}
	var covered [binary.MaxVarintLen64]byte
	at := len(dst) - binary.PutUvarint(covered[:], uint64(len(src)))
	n := copy(covered[:], dst[at:])
	dst = grow(dst, s2.MaxEncodedLen(len(src)))
	dst = dst[:at+len(encode(dst[at:cap(dst)], src))]
	copy(dst[at:], covered[:n])
	return dst
}

// searchedBytes is the size of the parts in which appendSearched searches. In larger ones it takes twice as long, and
// prefers distant matches, which need more bytes.
const searchedBytes = 64 << 10

// appendSearched appends the Snappy elements for src, with a search that also finds matches of four bytes. Timestamps,
// for example, share only their upper five bytes, while the fastest search is for matches of six: its output would be a
// fifth larger.
func appendSearched(dst, src []byte) []byte {
	for part := range slices.Chunk(src, searchedBytes) {
		dst = appendElements(dst, part, s2.EncodeSnappyBetter)
	}
	return dst
}

const (
	// A sample of numbers is 1/numbersShare of their page, within two limits. The least page has four samples.
	numbersShare       = 16
	leastNumbersSample = 1 << 10
	mostNumbersSample  = 4 << 10
	// Probes may need 1/probedExcess more bytes than the search, and a page 1/sampleExcess more than its sample.
	probedExcess = 25
	sampleExcess = 16
)

// appendNumbers appends the Snappy elements for numbers of eight bytes. A search takes five times as long as
// snappy.AppendNumbers, so it is made only if a sample shows that it gains.
func appendNumbers(dst, src []byte) []byte {
	if len(src) < 4*leastNumbersSample {
		return appendSearched(dst, src)
	}
	size := min(max(len(src)/numbersShare, leastNumbersSample), mostNumbersSample) &^ 7
	at := (len(src) - size) / 16 * 8
	sample := src[at:][:size]
	dst = grow(dst, s2.MaxEncodedLen(len(src))+len(src)/8)
	searched := len(appendSearched(dst, sample)) - len(dst)
	most := searched + searched/probedExcess
	// In random bytes the search soon leaves out most positions.
	if most >= size || hasCycle(src, at) {
		return appendSearched(dst, src)
	}
	if w, probed := bestWindow(dst, sample, most); probed <= most {
		all := snappy.AppendNumbers(dst, src, w)
		if len(all)-len(dst) <= (most+most/sampleExcess)*len(src)/size {
			return all
		}
	}
	return appendSearched(dst, src)
}

// hasCycle reports whether the four numbers at a position have occurred within the reach of a search. A sample does not
// show such a repetition, as of the ids of devices that report in turn.
func hasCycle(src []byte, at int) bool {
	four := (*[32]byte)(src[at:])
	first := binary.LittleEndian.Uint64(four[:])
	for before := src[max(at-searchedBytes, 0):at]; len(before) >= len(four); before = before[8:] {
		if binary.LittleEndian.Uint64(before) == first && [32]byte(before) == *four {
			return true
		}
	}
	return false
}

// bestWindow returns a window with which a sample gets small, and that size. Most windows end with their numbers, so
// the others are tried only if those exceed a size. The room after dst is overwritten.
func bestWindow(dst, sample []byte, most int) (best snappy.Window, least int) {
	least = 2 * len(sample)
	try := func(end, short, long int) {
		w := snappy.Window{End: end, Short: short, Long: long}
		if size := len(snappy.AppendNumbers(dst, sample, w)) - len(dst); size < least {
			best, least = w, size
		}
	}
	tryLengths := func(end int) {
		for short := 5; short < 8; short++ {
			try(end, short, short+1)
		}
	}
	try(0, 4, 6)
	if tryLengths(0); least <= most {
		return best, least
	}
	for end := 1; end < 8; end++ {
		try(end, 3, 6)
	}
	if best.End > 0 {
		try(best.End, 4, 5)
		tryLengths(best.End)
	}
	return best, least
}
