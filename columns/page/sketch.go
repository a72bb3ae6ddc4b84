package page

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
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
	// Runs is about the number of values that differ from the value before them.
	Runs int
	// shift states that only one of 1<<shift different values was recorded.
	shift uint8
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
		s.Runs, s.shift = addNumbers[uint32](&r, vals), numberShift
	case 8:
		s.Runs, s.shift = addNumbers[uint64](&r, vals), numberShift
	case 16:
		s.Runs = addWide(&r, vals)
	default:
		s.Runs = addArrays(&r, width, vals)
	}
	for i := range s.ranks {
		s.ranks[i] = uint8(bits.Len16(r[2*i]) | bits.Len16(r[2*i+1])<<4)
	}
	return s
}

// Only a sixteenth of all possible numbers is recorded, which takes a third of the time. That adds an error of 13 % for
// 1,000 different numbers, and of 4 % for 10,000. Runs are counted at every runStride-th position, which is a prime so
// that it visits all offsets of runs of one length.
const (
	numberShift    = 4
	runStride      = 31
	choosingFactor = 0x9e3779b97f4a7c15
)

func addNumbers[T uint32 | uint64](r *registers, vals []byte) (runs int) {
	numbers := unsafe.Slice((*T)(unsafe.Pointer(unsafe.SliceData(vals))), len(vals)/int(unsafe.Sizeof(T(0))))
	for some := range slices.Chunk(numbers, 64) {
		chosen, ok := chooseInVectors(some)
		if !ok {
			chosen = choose(some)
		}
		for ; chosen != 0; chosen &= chosen - 1 {
			r.add(uint64(some[bits.TrailingZeros64(chosen)]))
		}
	}
	for i := 1; i < len(numbers); i += runStride {
		if numbers[i] != numbers[i-1] {
			runs += runStride
		}
	}
	return runs
}

// choose returns a bit for each number that is recorded, the lowest for the first one. A branch would be mispredicted
// for each of them.
func choose[T uint32 | uint64](numbers []T) (chosen uint64) {
	const step = 1 << (64 - numberShift)
	for _, x := range slices.Backward(numbers) {
		_, isChosen := bits.Sub64(uint64(x)*choosingFactor-step, step, 0)
		chosen, _ = bits.Add64(chosen, chosen, isChosen)
	}
	return chosen
}

// addWide records values of 16 bytes, such as wide decimals and UUIDs.
func addWide(r *registers, vals []byte) (runs int) {
	var last uint64
	for ; len(vals) >= 16; vals = vals[16:] {
		x := bits.RotateLeft64(binary.LittleEndian.Uint64(vals)*0xa0761d6478bd642f, 29) ^ binary.BigEndian.Uint64(vals[8:])
		if x != last || runs == 0 {
			r.add(x)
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

// Add adds the values of another sketch, which have the same width.
func (s *Sketch) Add(other *Sketch) {
	for i := range s.ranks {
		a, b := uint32(s.ranks[i]), uint32(other.ranks[i]) // the maximum of bytes would need a branch
		s.ranks[i] = uint8(max(a&0x0f, b&0x0f) | max(a&0xf0, b&0xf0))
	}
	s.Runs += other.Runs
	s.shift = other.shift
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
	return int64(math.Round(n)) << s.shift
}
