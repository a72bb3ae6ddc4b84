package page

import (
	"runtime"
	"runtime/debug"
	"sync"

	"github.com/klauspost/compress/zstd"

	"github.com/sluice-engine/sluice/columns/page/fastzstd"
	"github.com/sluice-engine/sluice/columns/page/lz"
)

// ZstdOptions describe a page for CompressZstd. The zero value suits any bytes.
type ZstdOptions struct {
	Level  int       // see Codec.Compress
	Search lz.Search // at the default level
	Arrays int       // the number of values, if they are byte arrays in PLAIN form
}

const (
	// minFastZstd is the size from which it hardly matters that package lz begins no match in the last 32 bytes.
	minFastZstd = 2 << 10
	// minThoroughBytes is the size from which a page is worth clearing the tables of lz.Thorough.
	minThoroughBytes = 32 << 10
	// maxRawHead is the size of levels that are not worth compressing.
	maxRawHead = 16
)

// isFastZstd reports whether package fastzstd compresses a page, which takes little more than half the library's time.
// The library has the higher levels, and compresses very small and very large pages.
func isFastZstd(size, level int) bool {
	return level <= 1 && size >= minFastZstd && size <= fastzstd.MaxFrameBytes
}

// ZstdTakesHead reports whether CompressZstd accepts a head and values of these sizes. Levels of a middling size would
// not pay for the tables of their block.
func ZstdTakesHead(head, values, level int) bool {
	return isFastZstd(head+values, level) && values >= minFastZstd && (head <= maxRawHead || head >= minFastZstd)
}

// CompressZstd appends one frame that contains head and src to dst. head is empty, or the levels of a page for which
// ZstdTakesHead holds. They get a block of their own, so the values are not copied, and have their own entropy code.
func CompressZstd(dst, head, src []byte, o ZstdOptions) []byte {
	size := len(head) + len(src)
	if len(head) == 0 && !isFastZstd(size, o.Level) {
		out := zstdEncoders[min(max(o.Level, 1), MaxLevel)-1]().EncodeAll(src, dst)
		stateSize(out[len(dst):], size)
		return out
	}
	c := zstdCoders.Get().(*zstdCoder) //nolint:errcheck // the pool holds nothing else
	defer zstdCoders.Put(c)
	dst = c.appendBlocks(fastzstd.AppendHeader(dst, size), head, lz.Quick, false)
	if areRandomArrays(src, o.Arrays) {
		return c.encoder.AppendBlock(dst, src, nil, true)
	}
	if o.Search == lz.Thorough && len(src) < minThoroughBytes {
		o.Search = lz.Quick
	}
	return c.appendBlocks(dst, src, o.Search, true)
}

// zstdCoder is the memory of CompressZstd.
type zstdCoder struct {
	finder  lz.Finder
	encoder fastzstd.Encoder
}

var zstdCoders = sync.Pool{New: func() any { return new(zstdCoder) }}

// appendBlocks appends the blocks of src. ends reports that they are the last ones of their frame.
func (c *zstdCoder) appendBlocks(dst, src []byte, search lz.Search, ends bool) []byte {
	left := len(src)
	for block, matches := range c.finder.Blocks(src, search) {
		left -= len(block)
		dst = c.encoder.AppendBlock(dst, block, matches, ends && left == 0)
	}
	return dst
}

// stateSize gives a frame of the library the size of its content, which it lacks below 256 bytes. Some readers take the
// window of such a frame for its size, and refuse a page that claims less. The size takes the place of the window.
func stateSize(frame []byte, size int) {
	if size < 1<<8 && len(frame) > descriptorAt+1 && frame[descriptorAt] == 0 {
		frame[descriptorAt], frame[descriptorAt+1] = isSingleSegment, byte(size)
	}
}

// zstdEncoders (by level) and zstdDecoder are shared: EncodeAll and DecodeAll may be called concurrently and use as
// many states as there are processors. The fastest level is the default: on event data the next level takes 1.6 times
// as long for less than 1 % of the size.
var zstdEncoders = [MaxLevel]func() *zstd.Encoder{
	sync.OnceValue(func() *zstd.Encoder { return newZstdEncoder(zstd.SpeedFastest) }),
	sync.OnceValue(func() *zstd.Encoder { return newZstdEncoder(zstd.SpeedDefault) }),
	sync.OnceValue(func() *zstd.Encoder { return newZstdEncoder(zstd.SpeedBetterCompression) }),
	sync.OnceValue(func() *zstd.Encoder { return newZstdEncoder(zstd.SpeedBestCompression) }),
}

// zstdStates returns how many pages an encoder compresses at a time. A state of the highest level has tables of 34 MiB,
// so these states take at most a quarter of the heap's limit, and further threads wait.
func zstdStates(level zstd.EncoderLevel) int {
	const stateBytes, heapShare = 36 << 20, 4
	if level < zstd.SpeedBestCompression {
		return runtime.GOMAXPROCS(0)
	}
	return int(min(max(debug.SetMemoryLimit(-1)/heapShare/stateBytes, 1), int64(runtime.GOMAXPROCS(0))))
}

// zstdWindow is the largest distance of a match. Most pages are smaller. Every encoder state takes twice as much
// memory.
const zstdWindow = 1 << 20

// newZstdEncoder sets the window before the level, because the level would otherwise limit blocks to 64 KiB. Literals
// are always entropy-coded: in values without repetitions, such as ids, the characters use only half of their bits.
func newZstdEncoder(level zstd.EncoderLevel) *zstd.Encoder {
	e, err := zstd.NewWriter(nil, zstd.WithWindowSize(zstdWindow), zstd.WithEncoderLevel(level),
		zstd.WithEncoderConcurrency(zstdStates(level)), zstd.WithEncoderCRC(false),
		zstd.WithAllLitEntropyCompression(true))
	if err != nil {
		panic(err) // only invalid options cause an error
	}
	return e
}

var zstdDecoder = sync.OnceValue(func() *zstd.Decoder {
	d, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(runtime.GOMAXPROCS(0)),
		zstd.WithDecoderMaxMemory(MaxBytes), zstd.WithDecodeAllCapLimit(true))
	if err != nil {
		panic(err) // only invalid options cause an error
	}
	return d
})
