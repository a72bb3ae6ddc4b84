package spark

import (
	"encoding/binary"
	"math"
	"math/bits"
	"unsafe"

	"github.com/sluice-engine/sluice/columns/vector"
)

// XXHash64 hashes slots from, from+1, ... into h, one for each entry. h[i] is the seed before the call and Spark's
// xxhash64 of slot from+i after it. For a slot without a value the result is undefined.
func (l *Leaf) XXHash64(vals *vector.Values, from int, h []uint64) {
	plain := vals.Dict == nil
	switch {
	case l.form == formRawInt && plain:
		data := vals.Data[from*4 : (from+len(h))*4]
		for i := foldNumbers(formRawInt, data, h); i < len(h); i++ {
			h[i] = XXHashInt(binary.LittleEndian.Uint32(data[i*4:]), h[i])
		}
		return
	case l.form == formRawLong && plain:
		data := vals.Data[from*8 : (from+len(h))*8]
		for i := foldNumbers(formRawLong, data, h); i < len(h); i++ {
			h[i] = XXHashLong(binary.LittleEndian.Uint64(data[i*8:]), h[i])
		}
		return
	case l.form == formDouble && plain:
		data := vals.Data[from*8 : (from+len(h))*8]
		for i := foldNumbers(formDouble, data, h); i < len(h); i++ {
			h[i] = XXHashLong(doubleBits(math.Float64frombits(binary.LittleEndian.Uint64(data[i*8:]))), h[i])
		}
		return
	case l.form == formFloat && l.kind == kindFloat && plain:
		data := vals.Data[from*4 : (from+len(h))*4]
		for i := foldNumbers(formFloat, data, h); i < len(h); i++ {
			h[i] = XXHashInt(floatBits(math.Float32frombits(binary.LittleEndian.Uint32(data[i*4:]))), h[i])
		}
		return
	case l.form == formBytes && plain && vals.Width == 0:
		xxHashArrays(vals.Data, vals.Pos[from:from+len(h)], h)
		return
	case l.form == formBigInt && plain && ((vals.Width > 8 && vals.Width <= 16) || l.kind == kindUint64):
		l.xxHashDecimals(vals.Data[from*vals.Width:], vals.Width, h)
		return
	}
	for i := range h {
		h[i] = l.xxHash64(vals.At(from+i), h[i])
	}
}

// xxHashArrays hashes the byte arrays at some positions of data, each into the hash at the same index.
func xxHashArrays(data []byte, pos []uint32, h []uint64) {
	for i := 0; i < len(pos); {
		i += foldArrays(data, pos[i:], h[i:])
		for end := min(i+8, len(pos)); i < end; i++ {
			array := data[pos[i]:] // with the bytes after it, for xxTail
			h[i] = XXHashBytes(array[4:4+binary.LittleEndian.Uint32(array)], h[i])
		}
	}
}

// xxHash64 returns Spark's xxhash64 of one value.
func (l *Leaf) xxHash64(b []byte, seed uint64) uint64 {
	switch l.form {
	case formRawInt:
		return XXHashInt(binary.LittleEndian.Uint32(b), seed)
	case formRawLong:
		return XXHashLong(binary.LittleEndian.Uint64(b), seed)
	case formInt:
		return XXHashInt(uint32(l.int32At(b)), seed)
	case formLong:
		return XXHashLong(uint64(l.int64At(b)), seed)
	case formFloat:
		return XXHashInt(floatBits(l.float32At(b)), seed)
	case formDouble:
		return XXHashLong(doubleBits(math.Float64frombits(binary.LittleEndian.Uint64(b))), seed)
	case formBytes:
		return XXHashBytes(b, seed)
	}
	var buf [9]byte
	return XXHashBytes(l.bigInt(b, &buf), seed)
}

// The functions below are XXH64 (github.com/Cyan4973/xxHash, doc/xxhash_spec.md) of the number's bytes in little-endian
// order, like org.apache.spark.sql.catalyst.expressions.XXH64. Each value has its own seed, which libraries only
// support in their slower streaming form.
const (
	prime1 uint64 = 0x9E3779B185EBCA87
	prime2 uint64 = 0xC2B2AE3D27D4EB4F
	prime3 uint64 = 0x165667B19E3779F9
	prime4 uint64 = 0x85EBCA77C2B2AE63
	prime5 uint64 = 0x27D4EB2F165667C5
)

// XXHashInt returns Spark's xxhash64 of an int; seed is the hash so far.
func XXHashInt(v uint32, seed uint64) uint64 {
	h := seed + prime5 + 4
	h ^= uint64(v) * prime1
	h = bits.RotateLeft64(h, 23)*prime2 + prime3
	return xxFinish(h)
}

// XXHashLong returns Spark's xxhash64 of a bigint; seed is the hash so far.
func XXHashLong(v uint64, seed uint64) uint64 {
	return xxFinish(xxWord(seed+prime5+8, v))
}

// XXHashInts hashes each int into the hash at the same index.
func XXHashInts(vals []uint32, h []uint64) {
	vals = vals[:len(h)]
	data := unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(vals))), 4*len(vals))
	for i := foldNumbers(formRawInt, data, h); i < len(h); i++ {
		h[i] = XXHashInt(vals[i], h[i])
	}
}

// XXHashLongs hashes each bigint into the hash at the same index.
func XXHashLongs(vals, h []uint64) {
	vals = vals[:len(h)]
	data := unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(vals))), 8*len(vals))
	for i := foldNumbers(formRawLong, data, h); i < len(h); i++ {
		h[i] = XXHashLong(vals[i], h[i])
	}
}

// XXHashBytes returns Spark's xxhash64 of a string or binary; seed is the hash so far.
func XXHashBytes(b []byte, seed uint64) uint64 {
	n := len(b)
	h := seed + prime5
	if n >= 32 {
		v1 := seed + prime1
		v2 := seed
		v3 := seed
		v4 := seed
		v1 = v1 + prime2
		v2 = v2 + prime2
		v4 = v4 - prime1
		for len(b) >= 32 {
			p := (*[4]uint64)(unsafe.Pointer(unsafe.SliceData(b))) // one bounds check for 32 bytes instead of one per word
			v1 = xxRound(v1, p[0])
			v2 = xxRound(v2, p[1])
			v3 = xxRound(v3, p[2])
			v4 = xxRound(v4, p[3])
			b = b[32:]
		}
		h = bits.RotateLeft64(v1, 1) + bits.RotateLeft64(v2, 7) + bits.RotateLeft64(v3, 12) + bits.RotateLeft64(v4, 18)
		h = xxMerge(h, v1)
		h = xxMerge(h, v2)
		h = xxMerge(h, v3)
		h = xxMerge(h, v4)
	}
	h += uint64(n)
	for len(b) >= 8 {
		h = xxWord(h, binary.LittleEndian.Uint64(b))
		b = b[8:]
	}
	if cap(b) >= 8 {
		return xxFinish(xxTail(h, binary.LittleEndian.Uint64(b[:8]), len(b)))
	}
	if len(b) >= 4 {
		h ^= uint64(binary.LittleEndian.Uint32(b)) * prime1
		h = bits.RotateLeft64(h, 23)*prime2 + prime3
		b = b[4:]
	}
	for _, c := range b {
		h ^= uint64(c) * prime5
		h = bits.RotateLeft64(h, 11) * prime1
	}
	return xxFinish(h)
}

// xxTail adds the first n bytes of a word, at most seven. It computes all steps and selects among them, because
// branches on the lengths of texts are mispredicted.
func xxTail(h, word uint64, n int) uint64 {
	four := bits.RotateLeft64(h^uint64(uint32(word))*prime1, 23)*prime2 + prime3
	if n&4 != 0 {
		h = four
	}
	word >>= n & 4 * 8
	var steps [4]uint64
	steps[0] = h
	steps[1] = bits.RotateLeft64(h^word&0xff*prime5, 11) * prime1
	steps[2] = bits.RotateLeft64(steps[1]^word>>8&0xff*prime5, 11) * prime1
	steps[3] = bits.RotateLeft64(steps[2]^word>>16&0xff*prime5, 11) * prime1
	return steps[n&3]
}

func xxRound(acc, v uint64) uint64 {
	return bits.RotateLeft64(acc+v*prime2, 31) * prime1
}

func xxMerge(h, acc uint64) uint64 {
	return (h^xxRound(0, acc))*prime1 + prime4
}

func xxWord(h, v uint64) uint64 {
	h ^= xxRound(0, v)
	return bits.RotateLeft64(h, 27)*prime1 + prime4
}

func xxFinish(h uint64) uint64 {
	h ^= h >> 33
	h *= prime2
	h ^= h >> 29
	h *= prime3
	return h ^ h>>32
}
