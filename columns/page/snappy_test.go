package page

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/rand/v2"
	"testing"

	library "github.com/klauspost/compress/snappy"
)

func TestNumbersAreSearchedOnlyIfThatGains(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, c := range []struct {
		name     string
		number   func(i uint64) uint64
		searched bool
	}{
		{"ascending ids", func(i uint64) uint64 { return 1e7 + 53*i }, false},
		{"random ids", func(uint64) uint64 { return r.Uint64N(600_000) }, false},
		{"times", func(uint64) uint64 { return 1.7e12 + r.Uint64N(2e8) }, false},
		{"prices", func(uint64) uint64 { return math.Float64bits(float64(r.IntN(1e7)) / 100) }, false},
		{"a long cycle", func(i uint64) uint64 { return 1e7 + i%6000 }, true},
		{"a short cycle", func(i uint64) uint64 { return 1e7 + i%128 }, true},
		{"random bits", func(uint64) uint64 { return r.Uint64() }, true},
	} {
		var src []byte
		for i := range uint64(15_000) {
			src = binary.LittleEndian.AppendUint64(src, c.number(i))
		}
		levels := bytes.Repeat([]byte{3, 0xfe}, 900)
		got := CompressSnappy(nil, levels, src, true)
		searched := appendSearched(appendSnappyStart(nil, levels, len(src)), src)
		if bytes.Equal(got, searched) != c.searched || len(got) > len(searched)*104/100 {
			t.Errorf("%s: %d bytes, and %d with a search", c.name, len(got), len(searched))
		}
		if all, err := library.DecodeStrict(nil, got); err != nil || !bytes.Equal(all, append(levels, src...)) {
			t.Errorf("%s: decoded to other bytes: %v", c.name, err)
		}
	}
}
