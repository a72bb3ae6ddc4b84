package spark

import (
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/sluice-engine/sluice/columns/vector"
)

// Murmur3 hashes slots from, from+1, ... into h, one for each entry. h[i] is the seed before the call and Spark's hash
// of slot from+i after it. For a slot without a value the result is undefined.
func (l *Leaf) Murmur3(vals *vector.Values, from int, h []int32) {
	plain := vals.Dict == nil
	switch {
	case l.form == formRawInt && plain:
		data := vals.Data[from*4 : (from+len(h))*4]
		for i := range h {
			h[i] = murmurInt(binary.LittleEndian.Uint32(data[i*4:]), h[i])
		}
		return
	case l.form == formRawLong && plain:
		data := vals.Data[from*8 : (from+len(h))*8]
		for i := range h {
			h[i] = murmurLong(binary.LittleEndian.Uint64(data[i*8:]), h[i])
		}
		return
	}
	for i := range h {
		h[i] = l.murmur3(vals.At(from+i), h[i])
	}
}

// murmur3 returns Spark's hash of one value.
func (l *Leaf) murmur3(b []byte, seed int32) int32 {
	switch l.form {
	case formRawInt:
		return murmurInt(binary.LittleEndian.Uint32(b), seed)
	case formRawLong:
		return murmurLong(binary.LittleEndian.Uint64(b), seed)
	case formInt:
		return murmurInt(uint32(l.int32At(b)), seed)
	case formLong:
		return murmurLong(uint64(l.int64At(b)), seed)
	case formFloat:
		return murmurInt(floatBits(l.float32At(b)), seed)
	case formDouble:
		return murmurLong(doubleBits(math.Float64frombits(binary.LittleEndian.Uint64(b))), seed)
	case formBytes:
		return murmurBytes(b, seed)
	}
	var buf [9]byte
	return murmurBytes(l.bigInt(b, &buf), seed)
}

// The functions below are org.apache.spark.unsafe.hash.Murmur3_x86_32.

func murmurInt(v uint32, seed int32) int32 {
	return murmurFinish(murmurMix(uint32(seed), v), 4)
}

func murmurLong(v uint64, seed int32) int32 {
	h := murmurMix(uint32(seed), uint32(v))
	return murmurFinish(murmurMix(h, uint32(v>>32)), 8)
}

// murmurBytes is hashUnsafeBytes. It differs from the Murmur3 of other libraries: each byte after the last whole word
// is sign-extended and mixed as a word of its own.
func murmurBytes(b []byte, seed int32) int32 {
	h := uint32(seed)
	n := uint32(len(b))
	for ; len(b) >= 4; b = b[4:] {
		h = murmurMix(h, binary.LittleEndian.Uint32(b))
	}
	for _, c := range b {
		h = murmurMix(h, uint32(int32(int8(c))))
	}
	return murmurFinish(h, n)
}

func murmurMix(h, k uint32) uint32 {
	k *= 0xcc9e2d51
	k = bits.RotateLeft32(k, 15)
	k *= 0x1b873593
	h ^= k
	h = bits.RotateLeft32(h, 13)
	return h*5 + 0xe6546b64
}

func murmurFinish(h, n uint32) int32 {
	h ^= n
	h ^= h >> 16
	h *= 0x85ebca6b
	h ^= h >> 13
	h *= 0xc2b2ae35
	h ^= h >> 16
	return int32(h)
}
