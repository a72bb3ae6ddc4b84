//go:build !sluice_noasm

package spark

import (
	"encoding/binary"
	"math"
	"math/rand/v2"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/columns/vector"
)

// Processors with AVX-512 do not use the functions for AVX2, and the other way round.
func TestVectorsHashAsSingleNumbers(t *testing.T) {
	if !avx2 {
		t.Skip("the processor has no AVX2")
	}
	defer func(has bool) { lanes = has }(lanes)
	rng := rand.New(rand.NewPCG(1, 2))
	special := []float64{0, math.Copysign(0, -1), math.NaN(), -math.NaN(), math.Inf(1), math.Inf(-1), 1}
	var data []byte
	for i := range 512 {
		switch i % 3 {
		case 0:
			data = binary.LittleEndian.AppendUint64(data, rng.Uint64())
		case 1:
			data = binary.LittleEndian.AppendUint64(data, math.Float64bits(special[rng.IntN(len(special))]))
		default:
			data = binary.LittleEndian.AppendUint32(data, math.Float32bits(float32(special[rng.IntN(len(special))])))
			data = binary.LittleEndian.AppendUint32(data, math.Float32bits(float32(special[rng.IntN(len(special))])))
		}
	}
	for _, c := range []struct {
		form  form
		width int
		want  func(b []byte, seed uint64) uint64
	}{
		{formRawLong, 8, func(b []byte, h uint64) uint64 { return XXHashLong(binary.LittleEndian.Uint64(b), h) }},
		{formRawInt, 4, func(b []byte, h uint64) uint64 { return XXHashInt(binary.LittleEndian.Uint32(b), h) }},
		{formDouble, 8, func(b []byte, h uint64) uint64 {
			return XXHashLong(doubleBits(math.Float64frombits(binary.LittleEndian.Uint64(b))), h)
		}},
		{formFloat, 4, func(b []byte, h uint64) uint64 {
			return XXHashInt(floatBits(math.Float32frombits(binary.LittleEndian.Uint32(b))), h)
		}},
	} {
		for _, lanes = range []bool{false, lanes} {
			h := make([]uint64, len(data)/c.width)
			for i := range h {
				h[i] = uint64(i) * prime1
			}
			if n := foldNumbers(c.form, data, h); n != len(h) {
				t.Fatalf("form %d: %d of %d numbers were hashed", c.form, n, len(h))
			}
			for i := range h {
				if want := c.want(data[i*c.width:], uint64(i)*prime1); h[i] != want {
					t.Fatalf("form %d, lanes %t, number %d: %x, want %x", c.form, lanes, i, h[i], want)
				}
			}
		}
	}
}

// The arrays end before a page that cannot be read, so that a read beyond their memory fails.
func TestVectorsHashAsSingleArrays(t *testing.T) {
	defer func(has bool) { lanes = has }(lanes)
	for _, lanes = range []bool{false, lanes} {
		compareArrays(t)
	}
}

func compareArrays(t *testing.T) {
	const size = 1 << 20
	memory, err := unix.Mmap(-1, 0, 2*size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err == nil {
		err = unix.Mprotect(memory[size:], unix.PROT_NONE)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Munmap(memory) })
	rng := rand.New(rand.NewPCG(3, 4))
	ranges := [][2]int{{0, 3}, {0, 7}, {0, 31}, {0, 32}, {0, 33}, {0, 64}, {0, 200}, {0, 1000}}
	for n := range 66 { // with equal lengths, steps are left out
		ranges = append(ranges, [2]int{n, n})
	}
	for _, lengths := range ranges {
		shortest, longest := lengths[0], lengths[1]
		for _, shuffled := range []bool{false, true} {
			var plain []byte
			pos := make([]uint32, 803)
			for i := range pos {
				pos[i] = uint32(len(plain))
				n := shortest + rng.IntN(longest-shortest+1)
				plain = binary.LittleEndian.AppendUint32(plain, uint32(n))
				for range n {
					plain = append(plain, byte(rng.Uint32()))
				}
			}
			if shuffled {
				rng.Shuffle(len(pos), func(i, j int) { pos[i], pos[j] = pos[j], pos[i] })
			}
			data := append(memory[size-len(plain):size-len(plain):size], plain...)
			h := make([]uint64, len(pos))
			if n := foldArrays(data, pos, h); !shuffled && n < 780 {
				t.Errorf("up to %d bytes: only %d arrays were hashed together", longest, n)
			}
			for i := range h {
				h[i] = uint64(i) * prime1
			}
			xxHashArrays(data, pos, h)
			for i, at := range pos {
				value := vector.PlainAt(data, at)
				if want := XXHashBytes(value, uint64(i)*prime1); h[i] != want {
					t.Fatalf("array %d of %d bytes: %x, want %x", i, len(value), h[i], want)
				}
			}
		}
	}
}
