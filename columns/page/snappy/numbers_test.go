package snappy

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/klauspost/compress/s2"
	library "github.com/klauspost/compress/snappy"
	"pgregory.net/rapid"

	"github.com/sluice-engine/sluice/columns/kernel/kerneltest"
	_ "github.com/sluice-engine/sluice/internal/propertyseed"
)

// drawNumbers returns bytes that are mostly numbers of one kind, with runs and with repetitions from any distance.
func drawNumbers(t *rapid.T) (src []byte) {
	r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
	size := r.IntN(1 << rapid.IntRange(0, 18).Draw(t, "bits of the size"))
	shift, repeats := rapid.IntRange(0, 64).Draw(t, "shift"), rapid.IntRange(2, 50).Draw(t, "repeats")
	number := rapid.SampledFrom([]func(last uint64) uint64{
		func(uint64) uint64 { return r.Uint64() >> shift },
		func(last uint64) uint64 { return last + r.Uint64()>>shift },
		func(uint64) uint64 { return math.Float64bits(float64(r.Uint64()>>shift) / 100) },
	}).Draw(t, "kind")
	for v := uint64(0); len(src) < size; {
		v = number(v)
		if len(src) > 0 && r.IntN(repeats) == 0 {
			v = binary.LittleEndian.Uint64(src[r.IntN(len(src))&^7:])
		}
		for range 1 + r.IntN(repeats)/(repeats-1)*r.IntN(20) {
			src = binary.LittleEndian.AppendUint64(src, v)
		}
	}
	return src[:size]
}

// The decoder of package s2 is that of the library without its check for extensions. python/tests has Google's.
func TestOtherDecodersReadNumbersWithAnyWindow(t *testing.T) {
	memory := kerneltest.Guarded(t, 1<<18)
	rapid.Check(t, func(t *rapid.T) {
		src := drawNumbers(t)
		src = append(memory[len(src)%2*(len(memory)-len(src)):][:0], src...) // at one end of the readable memory
		w := Window{
			End:   rapid.IntRange(0, 7).Draw(t, "end"),
			Short: rapid.IntRange(1, 8).Draw(t, "short"), Long: rapid.IntRange(1, 8).Draw(t, "long"),
		}
		start := binary.AppendUvarint(nil, uint64(len(src)))
		block := AppendNumbers(bytes.Clone(start), src, w)
		for name, decode := range map[string]func(dst, src []byte) ([]byte, error){
			"strict": library.DecodeStrict, "s2": s2.Decode,
		} {
			if got, err := decode(nil, block); err != nil || !bytes.Equal(got, src) {
				t.Fatalf("%s: %d bytes became %d other ones: %v", name, len(src), len(got), err)
			}
		}
		if !bytes.Equal(block, appendNumbers(start, src, w, false)) {
			t.Fatal("Go makes other elements")
		}
	})
}
