package textfile

import (
	"bytes"
	"errors"
	"sync"

	"github.com/klauspost/compress/flate"
	"github.com/klauspost/compress/zstd"
)

// minPackedBytes is the least text that a block compresses by itself. Less text compresses badly, so the Output
// collects it.
const minPackedBytes = 64 << 10

// Block is some lines of a file. Blocks are compressed independently, so that several threads can work on one file.
type Block struct {
	Text []byte
	Rows int64

	packed []byte // empty if the text is not compressed
}

// Compress compresses the text, if it is long enough. It must be called after each change of the text.
func (b *Block) Compress(c Compression) (err error) {
	b.packed = b.packed[:0]
	if c != None && len(b.Text) >= minPackedBytes {
		b.packed, err = pack(b.packed, b.Text, c)
	}
	return err
}

// Memory is the size of the block's buffers.
func (b *Block) Memory() int { return cap(b.Text) + cap(b.packed) }

// An encoder takes a few megabytes, so only the threads that are compressing have one, and not every open file.
var gzipEncoders, zstdEncoders sync.Pool

// pack appends a compressed text: a frame of zstd, or blocks of deflate that end at a byte and are not the last.
func pack(dst, text []byte, c Compression) (_ []byte, err error) {
	if c == Zstd {
		z, ok := zstdEncoders.Get().(*zstd.Encoder)
		if !ok {
			z, err = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedDefault),
				zstd.WithWindowSize(1<<20), zstd.WithLowerEncoderMem(true), zstd.WithZeroFrames(true))
			if err != nil {
				return dst, err
			}
		}
		defer zstdEncoders.Put(z)
		return z.EncodeAll(text, dst), nil
	}
	out := bytes.NewBuffer(dst)
	z, ok := gzipEncoders.Get().(*flate.Writer)
	if ok {
		z.Reset(out)
	} else if z, err = flate.NewWriter(out, flate.DefaultCompression); err != nil {
		return dst, err
	}
	defer gzipEncoders.Put(z)
	_, err = z.Write(text)
	err = errors.Join(err, z.Flush())
	return out.Bytes(), err
}
