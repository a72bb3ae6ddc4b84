package page

import (
	"encoding/binary"
	"math"
	"math/bits"
	"unsafe"

	"github.com/zeebo/xxh3"
)

// With 512 registers the standard error of a sketch is 4.6 %. Ranks of four bits suffice for some million values.
const (
	registerBits = 9
	numRegisters = 1 << registerBits
	maxRank      = 15
)

// Sketch estimates the number of different values in some pages, by HyperLogLog (Flajolet and others, 2007). It
// depends only on the values, and is the same in all processes. The zero value is that of no values.
type Sketch struct {
	ranks [numRegisters / 2]uint8 // two registers in each byte
	// Runs is the number of values that differ from the value before them.
	Runs int
}

// registers has a bit for each rank that has occurred in a register.
type registers [numRegisters]uint16

// add records a number, or the hash of a longer value.
func (r *registers) add(x uint64) {
	// The factors of SplitMix64. With fewer steps, numbers with equal distances get wrong estimates.
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	x ^= x >> 31
	rank := uint16(x) | 1<<(maxRank-1)
	r[x>>(64-registerBits)] |= rank & -rank
}

// SketchOf returns the sketch of values in PLAIN form.
func SketchOf(width int, vals []byte) *Sketch {
	var r registers
	s := new(Sketch)
	switch width {
	case 4:
		s.Runs = addNumbers[uint32](&r, vals)
	case 8:
		s.Runs = addNumbers[uint64](&r, vals)
	default:
		s.Runs = addArrays(&r, width, vals)
	}
	for i := range s.ranks {
		s.ranks[i] = uint8(bits.Len16(r[2*i]) | bits.Len16(r[2*i+1])<<4)
	}
	return s
}

func addNumbers[T uint32 | uint64](r *registers, vals []byte) (runs int) {
	var last T
	for _, x := range unsafe.Slice((*T)(unsafe.Pointer(unsafe.SliceData(vals))), len(vals)/int(unsafe.Sizeof(last))) {
		r.add(uint64(x))
		if x != last {
			runs++
		}
		last = x
	}
	return runs
}

// maxSampledBytes is the size up to which only five words of a value are hashed, in a third of the time. They cover 40
// bytes whole. Longer values that differ only between these words count as one, so the estimate can be too low.
const maxSampledBytes = 512

func addArrays(r *registers, width int, vals []byte) (runs int) {
	var last uint64
	for len(vals) > 0 {
		n := width
		if width == 0 {
			n = 4 + int(binary.LittleEndian.Uint32(vals))
		}
		var x uint64
		if v, le := vals[:n], binary.LittleEndian; n >= 8 && n <= maxSampledBytes {
			end := n - 8
			x = le.Uint64(v)*0xa0761d6478bd642f ^ bits.RotateLeft64(le.Uint64(v[end/4:])*0xe7037ed1a0b428db, 13) ^
				bits.RotateLeft64(le.Uint64(v[end/2:])*0x8ebc6af09c88c6e3, 26) ^
				bits.RotateLeft64(le.Uint64(v[end-end/4:])*0x589965cc75374cc3, 39) ^ le.Uint64(v[end:])
		} else {
			x = xxh3.Hash(v)
		}
		r.add(x)
		if x != last {
			runs++
		}
		last, vals = x, vals[n:]
	}
	return runs
}

// Add adds the values of another sketch.
func (s *Sketch) Add(other *Sketch) {
	for i := range s.ranks {
		a, b := uint32(s.ranks[i]), uint32(other.ranks[i]) // the maximum of bytes would need a branch
		s.ranks[i] = uint8(max(a&0x0f, b&0x0f) | max(a&0xf0, b&0xf0))
	}
	s.Runs += other.Runs
}

// terms has for each byte of ranks the sum of their inverse powers of two, and from bit 32 on how many of them are 0.
var terms = func() (all [256]uint64) {
	for b := range all {
		for _, rank := range []int{b & 0x0f, b >> 4} {
			all[b] += 1 << (maxRank - rank)
			if rank == 0 {
				all[b] += 1 << 32
			}
		}
	}
	return all
}()

// Distinct estimates the number of different values.
func (s *Sketch) Distinct() int64 {
	both := uint64(0)
	for _, b := range &s.ranks {
		both += terms[b]
	}
	sum, empty := uint32(both), both>>32
	const correction = 0.7213 / (1 + 1.079/numRegisters)
	n := correction * numRegisters * numRegisters * (1 << maxRank) / float64(sum)
	if empty > 0 && n <= 2.5*numRegisters { // few values are counted by the empty registers
		n = numRegisters * math.Log(numRegisters/float64(empty))
	}
	return int64(math.Round(n))
}
