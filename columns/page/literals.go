package page

import (
	"encoding/binary"

	"github.com/sluice-engine/sluice/columns/page/fastzstd"
)

// minLiteralBytes is the least size of a page for which CompressZstd considers a frame without matches. Smaller ones
// have too few probes.
const minLiteralBytes = 8 << 10

// minLiteralValue is the least mean size of the values of such a page, with their lengths. The lengths of shorter
// values are matches that are worth finding.
const minLiteralValue = 24

// areRandomArrays reports whether a block with a number of byte arrays in PLAIN form has random texts, such as UUIDs
// and hashes. They shrink almost only by entropy coding. Without a search for matches they take less than half the
// time, and pages of UUIDs are up to 5 % larger.
func areRandomArrays(src []byte, values int) bool {
	return values > 0 && len(src) >= max(minLiteralBytes, values*minLiteralValue) && len(src) <= fastzstd.MaxBytes &&
		!repeats(src)
}

// The sample of repeats: each of probeParts parts of a page ends with probeBytes bytes, which are searched among every
// probeStride-th position before them. The stride is a prime, so that it visits all offsets of values of one length.
// A page of UUIDs has about one hit by chance, and maxHits stand for about 2 % of the positions.
const (
	probeParts  = 32
	probeBytes  = 64
	probeStride = 17
	probeBits   = 13
	maxHits     = 3
)

// repeats estimates whether sequences of eight bytes occur more than once in src, which has at least minLiteralBytes.
// The result depends only on src.
func repeats(src []byte) bool {
	var seen [1 << probeBits]uint32 // a part of the hash, by the rest of it
	hash := func(at int) (slot uint64, mark uint32) {
		h := binary.LittleEndian.Uint64(src[at:]) * 0x9e3779b97f4a7c15
		return h >> (64 - probeBits), uint32(h>>(32-probeBits)) | 1
	}
	hits, at := 0, 0
	for part := 1; part <= probeParts; part++ {
		end := (len(src) - 8) * part / probeParts
		for ; at < end-probeBytes; at += probeStride {
			slot, mark := hash(at)
			seen[slot] = mark
		}
		for i := end - probeBytes; i < end; i++ {
			if slot, mark := hash(i); seen[slot] == mark {
				hits++
			}
		}
		if hits > maxHits {
			return true
		}
	}
	return false
}
