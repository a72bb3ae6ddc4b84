package page

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/columns/page/fastzstd"
	"github.com/sluice-engine/sluice/columns/page/lz"
	"github.com/sluice-engine/sluice/columns/page/lz/lztest"
)

// TestZstdPagesAreAsSmallAsTheLibrarys compares package fastzstd with the fastest level of the library.
func TestZstdPagesAreAsSmallAsTheLibrarys(t *testing.T) {
	words := []string{"carefully", "final", "deposits", "sleep", "among", "the", "blithely", "ironic", "accounts", "a"}
	word := func(r *rand.Rand) string { return words[r.IntN(len(words))] }
	text := func(value func(r *rand.Rand, i int) string) func(int) []byte {
		return func(size int) []byte {
			b, _ := arraysPage(size, value)
			return b
		}
	}
	numbers := func(value func(r *rand.Rand, i uint64) uint64) func(int) []byte {
		return func(size int) (b []byte) {
			r := rand.New(rand.NewPCG(1, 2))
			for i := range uint64(size / 8) {
				b = binary.LittleEndian.AppendUint64(b, value(r, i))
			}
			return b
		}
	}
	for name, pageOf := range map[string]func(size int) []byte{
		"json": text(func(r *rand.Rand, i int) string {
			return fmt.Sprintf(`{"id":%d,"kind":"%s","price":%d.%02d,"trace":"%08x","active":%t,"tags":["%s","%s"]}`,
				i, word(r), r.IntN(1000), r.IntN(100), r.Uint32(), r.IntN(2) == 0, word(r), word(r))
		}),
		"urls": text(func(r *rand.Rand, _ int) string {
			return fmt.Sprintf("https://www.example.com/%s/%s/item?id=%d", word(r), word(r), r.IntN(1e8))
		}),
		"words":  text(func(r *rand.Rand, _ int) string { return fmt.Sprintln(word(r), word(r), word(r), word(r)) }),
		"times":  numbers(func(r *rand.Rand, i uint64) uint64 { return 1_766_000_000_000_000 + i*9000 + r.Uint64N(5e6) }),
		"prices": numbers(func(r *rand.Rand, _ uint64) uint64 { return r.Uint64N(1e7) }),
		"noise":  numbers(func(r *rand.Rand, _ uint64) uint64 { return r.Uint64() }),
	} {
		for _, size := range []int{10_000, 120_000, 500_000} {
			src := pageOf(size)
			own, library := len(CompressZstd(nil, nil, src, ZstdOptions{})), len(zstdEncoders[0]().EncodeAll(src, nil))
			t.Logf("%s, %d bytes: %d, and %d by the library", name, size, own, library)
			if own > library*103/100 {
				t.Errorf("%s, %d bytes: the frame has %d, want at most 3 %% more than the library's %d", name, size, own, library)
			}
		}
	}
}

func TestZstdFramesOfSeveralBlocksAreDecoded(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	// The last part repeats the first one, from the greatest distance.
	first, _ := lztest.Page(r, 50_000)
	for _, size := range []int{lz.MaxBytes + 1, 2 * lz.MaxBytes, 700_000, fastzstd.MaxFrameBytes} {
		for i, search := range []lz.Search{lz.Quick, lz.Short, lz.Thorough} {
			head, _ := lztest.Page(r, []int{0, maxRawHead, 2 * minFastZstd}[i])
			src := slices.Clone(first)
			for len(src) < min(size, 1<<20) {
				part, _ := lztest.Page(r, lztest.Size(r))
				src = append(src, part...)
			}
			src = append(src, make([]byte, size)...)[:size-len(head)]
			copy(src[len(src)-len(first):], first)
			if !ZstdTakesHead(len(head), len(src), 0) {
				t.Fatalf("a head of %d bytes before %d is refused", len(head), len(src))
			}
			got, err := Zstd.Decompress(nil, CompressZstd(nil, head, src, ZstdOptions{Search: search}), size)
			if err != nil || !bytes.Equal(got, slices.Concat(head, src)) {
				t.Errorf("%d bytes, search %d: other bytes are decoded, %v", size, search, err)
			}
		}
	}
}
