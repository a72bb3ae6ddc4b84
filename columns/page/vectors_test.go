package page

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/columns/kernel"
	"github.com/sluice-engine/sluice/columns/kernel/kerneltest"
)

// switches enable the assembly of this build, the widest instructions first.
var switches []*bool

// withAndWithoutLanes runs a test with the vector instructions of this processor, and without them.
func withAndWithoutLanes(t *testing.T, test func(t *testing.T, rng *rand.Rand)) {
	for off := range len(switches) + 1 {
		t.Run(fmt.Sprint(off, " switches off"), func(t *testing.T) {
			kerneltest.Without(switches[:off], func() { test(t, rand.New(rand.NewPCG(1, 2))) })
		})
	}
}

func TestExpandFillsSlotsAlsoInPlace(t *testing.T) {
	withAndWithoutLanes(t, func(t *testing.T, rng *rand.Rand) {
		for range 2000 {
			width := []int{1, 4, 8, 12}[rng.IntN(4)]
			nulls := rng.Float64()
			def := make([]uint8, 1+rng.IntN(100))
			var packed, want []byte
			for i := range def {
				slot := make([]byte, width)
				def[i] = uint8(rng.IntN(2))
				needsValue := packed == nil && i == len(def)-1 // at least one slot has a value
				if rng.Float64() > nulls || needsValue {
					def[i] = 2
					for k := range slot {
						slot[k] = byte(rng.Uint32())
					}
					packed = append(packed, slot...)
				}
				want = append(want, slot...)
			}
			apart, inPlace := bytes.Repeat([]byte{9}, len(want)), bytes.Repeat([]byte{9}, len(want))
			expand(apart, packed, width, def, 2)
			end := inPlace[len(want)-len(packed):]
			copy(end, packed)
			expand(inPlace, end, width, def, 2)
			if !bytes.Equal(apart, want) || !bytes.Equal(inPlace, want) {
				t.Fatalf("width %d, levels %v:\n%v, in place\n%v, want\n%v", width, def, apart, inPlace, want)
			}
		}
	})
}

func TestPackedValuesOfEveryWidthAndNumber(t *testing.T) {
	withAndWithoutLanes(t, func(t *testing.T, rng *rand.Rand) {
		for width := 1; width <= 32; width++ {
			for n := 1; n < 400; n += 1 + n/70*13 {
				vals := make([]uint32, n)
				want := make([]byte, (n+7)/8*width)
				for i := range vals {
					vals[i] = rng.Uint32() >> (32 - width)
					for k := range width {
						want[(i*width+k)/8] |= byte(vals[i]>>k&1) << ((i*width + k) % 8)
					}
				}
				used := bytes.Repeat([]byte{0xff}, 2000)
				if got := appendPacked(used[:0], vals, width)[1:]; !bytes.Equal(got, want) {
					t.Fatalf("%d values of %d bits: packed as %x, want %x", n, width, got, want)
				}
				if width <= 8 {
					levels, got := make([]uint8, n), make([]uint8, n)
					kernel.Narrow(levels, vals, nil, 0)
					unpack(got, slices.Clip(want[:(n*width+7)/8]), width)
					if packed := appendPacked(used[:0], levels, width)[1:]; !bytes.Equal(packed, want) || !bytes.Equal(got, levels) {
						t.Fatalf("levels %v of %d bits: packed as %x, unpacked as %v", levels, width, packed, got)
					}
				}
				got := make([]uint32, n)
				unpack(got, slices.Clip(want[:(n*width+7)/8]), width)
				if !slices.Equal(got, vals) {
					t.Fatalf("%d values of %d bits: unpacked as %v, want %v", n, width, got, vals)
				}
			}
		}
	})
}

// widthFor varies the width with the number of codes. The benchmarks get 12 bits.
func widthFor(n int) int { return 1 + (n+7)%31 }

var kernels = map[string]kerneltest.Kernel{
	"unpack": func(in *kerneltest.Input, n int) (func(), any) {
		width := widthFor(n)
		dst, src := kerneltest.Numbers[uint32](in, n), kerneltest.Numbers[byte](in, (n*width+7)/8)
		return func() { unpack(dst, src, width) }, dst
	},
	"pack": func(in *kerneltest.Input, n int) (func(), any) {
		width, codes := widthFor(n), kerneltest.Numbers[uint32](in, n)
		for i := range codes {
			codes[i] >>= 32 - width
		}
		dst := kerneltest.Numbers[byte](in, len(appendPacked(nil, codes, width))+packedSlack)
		return func() { dst = appendPacked(dst[:0], codes, width) }, &dst
	},
}

func TestKernelsEqualGoAtTheEndsOfMemory(t *testing.T) { kerneltest.Compare(t, kernels, switches...) }

func BenchmarkKernels(b *testing.B) { kerneltest.Measure(b, kernels, switches...) }
