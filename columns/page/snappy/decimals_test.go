package snappy

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"testing"

	library "github.com/klauspost/compress/snappy"
	"pgregory.net/rapid"
)

func TestTheLibraryDecodesDecimals(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1))
		shift := rapid.IntRange(0, 63).Draw(t, "shift")
		// More than 8,192 numbers make the positions in the tables wrap around.
		count := rapid.SampledFrom([]int{0, 1, 2, 9, 300, 8192, 20_000}).Draw(t, "count")
		cycle := rapid.SampledFrom([]int{1, 7, 256, 8191, 8192, 8193, 20_000}).Draw(t, "cycle")
		var src []byte
		for i := range count {
			if i >= cycle && r.IntN(20) > 0 {
				src = append(src, src[(i-cycle)*numberBytes:][:numberBytes]...)
			} else {
				src = binary.BigEndian.AppendUint64(src, uint64(int64(r.Uint64())>>shift))
			}
		}
		got, err := library.DecodeStrict(nil, AppendDecimals(binary.AppendUvarint(nil, uint64(len(src))), src))
		if err != nil || !bytes.Equal(got, src) {
			t.Fatalf("the numbers have changed: %v", err)
		}
	})
}
