package fastzstd

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/sluice-engine/sluice/columns/page/lz"
	"github.com/sluice-engine/sluice/columns/page/lz/lztest"
)

// checker requires that the library decodes a frame, and that a new encoder without assembly makes the same one.
type checker struct {
	encoder Encoder
	decoder *zstd.Decoder
}

func newChecker(t testing.TB) *checker {
	d, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(d.Close)
	return &checker{decoder: d}
}

func (c *checker) check(t *testing.T, src []byte, matches []lz.Match) (size int) {
	t.Helper()
	const prefix = "before"
	frame := c.encoder.AppendBlock(AppendHeader([]byte(prefix), len(src)), src, matches, true)
	frame, kept := bytes.CutPrefix(frame, []byte(prefix))
	got, err := c.decoder.DecodeAll(frame, nil)
	if err != nil || !kept || !bytes.Equal(got, src) {
		t.Fatalf("%d bytes with %d matches: decoded to %d bytes, %v", len(src), len(matches), len(got), err)
	}
	inGo := new(Encoder).appendBlock(AppendHeader(nil, len(src)), src, matches, true, false)
	if !bytes.Equal(frame, inGo) {
		t.Fatalf("%d bytes with %d matches: a new encoder makes another frame in Go", len(src), len(matches))
	}
	return len(frame)
}

// TestTheLibraryDecodesAllMatches encodes matches of every length and offset, whatever a search would find.
func TestTheLibraryDecodesAllMatches(t *testing.T) {
	r, c := rand.New(rand.NewPCG(1, 2)), newChecker(t)
	for i := range 150 {
		src, matches := lztest.Page(r, lztest.Size(r))
		if i%10 == 0 {
			matches = nil
		}
		c.check(t, src, matches)
	}
}

// TestLimitsOfFields has the sizes at which a header gets another form, and the largest value of each field.
func TestLimitsOfFields(t *testing.T) {
	r, c := rand.New(rand.NewPCG(3, 4)), newChecker(t)
	random := func(n, letters int) []byte {
		b := make([]byte, n)
		for i := range b {
			b[i] = byte(r.IntN(letters))
		}
		return b
	}
	for _, limit := range []int{1, minHuffman, 1 << 5, 1 << 8, fourStreams, 1 << 12, 1 << 14, 1 << 16, MaxBytes - 200} {
		for _, n := range []int{limit - 1, limit} {
			for _, letters := range []int{1, 4, 256} {
				src := random(n, letters)
				c.check(t, src, nil)
				if n > 0 { // the match keeps the block from being stored raw
					length := min(n, 200)
					c.check(t, append(src, src[:length]...), matchIfLong(n, length))
				}
			}
		}
	}
	zeros := make([]byte, MaxBytes)
	c.check(t, zeros, []lz.Match{{Literals: 1, Length: MaxBytes - 1, Offset: 1}})
	for _, n := range []int{1, 2, minDescribed - 1, minDescribed, 1<<7 - 1, 1 << 7, 0x7f00 - 1, 0x7f00, MaxBytes/4 - 1} {
		matches := slices.Repeat([]lz.Match{{Length: 4, Offset: 1}}, n)
		matches[0].Literals = 1
		c.check(t, zeros, matches)
	}
}

// TestAnyFrequenciesOfLiterals has counts that grow so fast that their codes would be too long, and any number of
// different bytes, whose weights are listed or coded.
func TestAnyFrequenciesOfLiterals(t *testing.T) {
	r, c := rand.New(rand.NewPCG(7, 8)), newChecker(t)
	for used := 2; used <= 256; used++ {
		var src []byte
		count, growth := 1, r.IntN(4)
		for _, b := range r.Perm(min(used+r.IntN(3)*50, 256))[:used] {
			src = append(src, bytes.Repeat([]byte{byte(b)}, count)...)
			if len(src) < 8000 {
				count += count * growth / 3 * r.IntN(2)
			} else {
				count = 1 + r.IntN(3)
			}
		}
		if size := c.check(t, src, nil); len(src) > 8000 && size > len(src)*2/3 {
			t.Errorf("%d bytes of which few are frequent have a frame of %d, want Huffman codes", len(src), size)
		}
	}
}

// matchIfLong returns a match that repeats the beginning of its literals, unless it is too short.
func matchIfLong(literals, length int) []lz.Match {
	if length < lz.MinLength {
		return nil
	}
	return []lz.Match{{Literals: uint32(literals), Length: uint32(length), Offset: uint32(literals)}}
}

func TestBytesThatDoNotShrinkAreStoredRaw(t *testing.T) {
	noise := make([]byte, 10_000)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	if size := newChecker(t).check(t, noise, nil); size > len(noise)+10 {
		t.Errorf("the frame of %d random bytes has %d, want only headers in addition", len(noise), size)
	}
}

// TestASampleOfLiteralsMayMislead has literals whose sample has all bytes, with other frequencies than the rest.
func TestASampleOfLiteralsMayMislead(t *testing.T) {
	r, c := rand.New(rand.NewPCG(9, 10)), newChecker(t)
	for _, letters := range []int{1, 256} {
		src := make([]byte, MaxBytes)
		for i := range src {
			switch {
			case i%samplePeriod >= sampleBytes:
				src[i] = byte(255 - r.IntN(letters))
			case i < 256:
				src[i] = byte(i)
			}
		}
		if size := c.check(t, src, nil); size > len(src)+12 {
			t.Errorf("%d letters: the frame of %d bytes has %d", letters, len(src), size)
		}
	}
}

func FuzzFrame(f *testing.F) {
	r := rand.New(rand.NewPCG(5, 6))
	for size := range 20 {
		src, _ := lztest.Page(r, size*size*10)
		f.Add(src, uint64(size))
	}
	c, finder := newChecker(f), new(lz.Finder)
	f.Fuzz(func(t *testing.T, src []byte, seed uint64) {
		src = src[:min(len(src), MaxBytes)]
		for block, matches := range finder.Blocks(src, lz.Search(seed%3)) {
			c.check(t, block, matches)
		}
		r := rand.New(rand.NewPCG(seed, 0))
		src, matches := lztest.Page(r, lztest.Size(r))
		c.check(t, src, matches)
	})
}
