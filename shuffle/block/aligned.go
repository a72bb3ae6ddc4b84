package block

import (
	"math/bits"

	"github.com/sluice-engine/sluice/columns/page"
)

// A codec sees bytes. Codes of 11 or 17 bits begin at any bit, so seven of eight repeated sequences look different,
// and frequent codes are not frequent bytes. A page states the width of its codes, and may choose a larger one than
// they need. With whole bytes, zstd makes words and times of day a quarter smaller, but random codes a tenth larger.

const (
	// minAlignedCodes is the least number of codes for which a chunk is worth a sample.
	minAlignedCodes = 32 << 10
	// The sample is 1/alignedShare of the codes, and at most maxAlignedSample.
	alignedShare     = 8
	maxAlignedSample = 16 << 10
	// maxAlignedSize is the size of the sample, relative to that with packed codes, up to which codes take whole bytes.
	maxAlignedSize = 0.9
)

// alignsCodes reports after localize whether the codes of a chunk take whole bytes.
func (e *Encoder) alignsCodes(o *Open) bool {
	s := e.s
	width := bits.Len(uint(max(len(s.entries)-1, 0)))
	// Codes of one, two or four bits do not cross the end of a byte.
	if e.o.Codec != page.Zstd || e.uncompressed || o.numValues < minAlignedCodes || width%8 == 0 || 8%width == 0 {
		return false
	}
	sample := s.codesAt(o, o.numValues/2, min(o.numValues/alignedShare, maxAlignedSample))
	size := func(width int) float64 {
		s.body = page.AppendHybrid(s.body[:0], sample, width)
		s.stored = page.CompressZstd(s.stored[:0], nil, s.body, page.ZstdOptions{})
		return float64(len(s.stored))
	}
	return size(wholeBytes(width)) <= maxAlignedSize*size(width)
}

// wholeBytes rounds up a number of bits.
func wholeBytes(width int) int { return (width + 7) &^ 7 }
