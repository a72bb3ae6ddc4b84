package page

import "encoding/binary"

// minLiteralBytes is the least size of a page for which CompressArrays considers a frame without matches. Smaller ones
// have too few probes.
const minLiteralBytes = 8 << 10

// minLiteralValue is the least mean size of the values of such a page, with their lengths. The lengths of shorter
// values are matches that are worth finding.
const minLiteralValue = 24

// CompressArrays is Compress for a page with a number of byte arrays in PLAIN form. Random texts, such as UUIDs and
// hashes, shrink almost only by entropy coding. At the fastest level of zstd they are compressed without a search for
// matches, which takes less than half the time. Pages of UUIDs are then up to 5 % larger.
func (c Codec) CompressArrays(dst, src []byte, values, level int) ([]byte, error) {
	suitable := c == Zstd && isFastZstd(len(src), level) && len(src) >= max(minLiteralBytes, values*minLiteralValue)
	if suitable && !repeats(src) {
		return appendFastZstd(dst, src, false), nil
	}
	return c.Compress(dst, src, level)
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
