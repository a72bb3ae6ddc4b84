package page

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/andybalholm/brotli"
	"github.com/apache/arrow-go/v18/parquet/compress"
	"github.com/klauspost/compress/gzip"
	"github.com/pierrec/lz4/v4"

	"github.com/sluice-engine/sluice/columns/page/snappy"
)

// Codec is the compression of the pages of a chunk. The numbers are those of CompressionCodec in parquet.thrift. They
// are durable: the chunk tables of shuffle blocks contain them.
type Codec uint8

// The codecs that can be read. Those with a name in codecNames can also be written.
const (
	None      Codec = 0
	Snappy    Codec = 1
	Gzip      Codec = 2
	Brotli    Codec = 4
	LZ4Hadoop Codec = 5 // LZ4 blocks in Hadoop's frames, with two lengths before each block
	Zstd      Codec = 6
	LZ4       Codec = 7 // LZ4_RAW: one block without a frame
)

var codecNames = map[Codec]string{None: "none", Snappy: "snappy", Gzip: "gzip", Zstd: "zstd", LZ4: "lz4"}

// ParseCodec parses a codec's name, as in model.JobConf.Codec.
func ParseCodec(name string) (Codec, error) {
	for c, n := range codecNames {
		if n == name {
			return c, nil
		}
	}
	return None, fmt.Errorf("unknown compression %q: want none, snappy, gzip, zstd or lz4", name)
}

// FromParquet returns the codec of a Parquet column chunk. Codecs that can be read but not written (brotli, lzo,
// Hadoop's lz4) are an error.
func FromParquet(p compress.Compression) (Codec, error) {
	if c := Codec(p); p >= 0 && p <= 7 && c.Writable() {
		return c, nil
	}
	return None, fmt.Errorf("compression %s cannot be written; choose none, snappy, gzip, zstd or lz4", p)
}

// Parquet returns the codec as a Parquet footer contains it.
func (c Codec) Parquet() compress.Compression { return compress.Compression(c) }

// Writable reports whether Compress knows the codec.
func (c Codec) Writable() bool { return codecNames[c] != "" }

// Readable reports whether Decompress knows the codec.
func (c Codec) Readable() bool { return c.Writable() || c == Brotli || c == LZ4Hadoop }

func (c Codec) String() string {
	if n := codecNames[c]; n != "" {
		return n
	}
	return fmt.Sprintf("codec(%d)", uint8(c))
}

// Compress appends the compressed form of src to dst. level depends on the codec; 0 is the default. Only zstd has
// several levels, with 1 as the default. dst and src must not overlap.
func (c Codec) Compress(dst, src []byte, level int) ([]byte, error) {
	switch c {
	case None:
		return append(dst, src...), nil
	case Snappy:
		return CompressSnappy(dst, nil, src, false), nil
	case Zstd:
		return CompressZstd(dst, nil, src, ZstdOptions{Level: level}), nil
	case Gzip:
		return gzipCompress(dst, src)
	case LZ4:
		return lz4Compress(dst, src)
	}
	return nil, fmt.Errorf("compressing with unknown codec %d", uint8(c))
}

// Decompress appends the uncompressed form of src, which must be exactly size bytes, to dst. It refuses a size above
// MaxBytes, or above what src can expand to, before it allocates memory.
func (c Codec) Decompress(dst, src []byte, size int) ([]byte, error) {
	if err := c.checkSize(len(src), size); err != nil {
		return nil, err
	}
	n := len(dst)
	dst = grow(dst, size)[:n+size]
	if err := c.decompressInto(dst[n:n+size:n+size], src); err != nil {
		return nil, corruptf("%s: %w", c, err)
	}
	return dst, nil
}

// checkSize refuses a size that n compressed bytes cannot have after decompression.
func (c Codec) checkSize(n, size int) error {
	if size < 0 || size > MaxBytes || uint64(size) > c.maxExpanded(n) {
		return corruptf("%d bytes of %s claim to hold %d bytes", n, c, size)
	}
	return nil
}

// maxExpanded returns the largest size to which n compressed bytes can expand.
func (c Codec) maxExpanded(n int) uint64 {
	const slack = 64
	switch c {
	case None:
		return uint64(n)
	case Snappy: // a copy of 64 bytes takes 3 bytes
		return uint64(n)*22 + slack
	case Gzip: // a match of 258 bytes takes at least 2 bits
		return uint64(n)*1032 + slack
	case LZ4: // every byte of a long match adds 255
		return uint64(n)*255 + slack
	case Zstd: // a block of 128 KiB that repeats one byte takes 4 bytes
		return uint64(n)*(128<<10)/4 + slack
	case Brotli: // a metablock of 16 MiB that repeats one byte takes a few bytes
		return uint64(n)*(16<<20) + slack
	case LZ4Hadoop:
		return uint64(n)*255 + slack
	}
	return 0
}

// decompressInto fills dst exactly.
func (c Codec) decompressInto(dst, src []byte) error {
	size := len(dst)
	var got int
	switch c {
	case None:
		got = copy(dst, src)
		if len(src) != size {
			got = len(src)
		}
	case Snappy:
		n, err := snappy.DecodedLen(src)
		if err != nil {
			return err
		}
		if n == size {
			if err := snappy.Decode(dst, src); err != nil {
				return err
			}
		}
		got = n
	case Zstd:
		out, err := zstdDecoder().DecodeAll(src, dst[:0:size])
		if err != nil {
			return err
		}
		got = len(out)
	case Gzip:
		return gzipDecompress(dst, src)
	case Brotli:
		return fillWhole(brotli.NewReader(bytes.NewReader(src)), dst)
	case LZ4Hadoop:
		return hadoopDecompress(dst, src)
	case LZ4:
		n, err := lz4.UncompressBlock(src, dst)
		if err != nil {
			return err
		}
		got = n
	default:
		return fmt.Errorf("unknown codec %d", uint8(c))
	}
	if got != size {
		return fmt.Errorf("has %d bytes but the page header states %d", got, size)
	}
	return nil
}

// MaxLevel is the highest level of a codec that has an encoder of its own. Higher ones have the same effect.
const MaxLevel = 4

var (
	gzipWriters = sync.Pool{New: func() any { return gzip.NewWriter(io.Discard) }}
	gzipReaders = sync.Pool{New: func() any { return new(gzip.Reader) }}
	lz4Writers  = sync.Pool{New: func() any { return new(lz4.Compressor) }}
)

func gzipCompress(dst, src []byte) ([]byte, error) {
	w := gzipWriters.Get().(*gzip.Writer) //nolint:errcheck // the pool holds nothing else
	defer gzipWriters.Put(w)
	buf := bytes.NewBuffer(dst)
	w.Reset(buf)
	if _, err := w.Write(src); err != nil {
		return nil, err
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	return buf.Bytes(), nil
}

func gzipDecompress(dst, src []byte) error {
	r := gzipReaders.Get().(*gzip.Reader) //nolint:errcheck // the pool holds nothing else
	defer gzipReaders.Put(r)
	if err := r.Reset(bytes.NewReader(src)); err != nil {
		return err
	}
	return fillWhole(r, dst)
}

// fillWhole reads a stream whose content fills dst exactly. It reads to the end of the stream, because checksums are
// compared there.
func fillWhole(r io.Reader, dst []byte) error {
	if n, err := io.ReadFull(r, dst); err != nil {
		return fmt.Errorf("ends after %d of %d bytes: %w", n, len(dst), err)
	}
	switch n, err := r.Read(make([]byte, 1)); {
	case n > 0:
		return fmt.Errorf("has more than the %d bytes that the page header states", len(dst))
	case !errors.Is(err, io.EOF):
		return err
	}
	return nil
}

// hadoopDecompress decompresses the format of Hadoop's codec: groups that consist of their total length, big endian,
// and of blocks with their compressed length before each. Some writers of LZ4 pages omitted the frames, so data without
// valid frames is decompressed as a single block.
func hadoopDecompress(dst, src []byte) error {
	if err := hadoopFrames(dst, src); err != nil {
		if n, err := lz4.UncompressBlock(src, dst); err != nil || n != len(dst) {
			return errors.New("neither Hadoop's frames nor a single LZ4 block")
		}
	}
	return nil
}

func hadoopFrames(dst, src []byte) error {
	errFrame := errors.New("the frames are invalid")
	for len(src) > 0 {
		if len(src) < 4 {
			return errFrame
		}
		total := binary.BigEndian.Uint32(src)
		src = src[4:]
		if uint64(total) > uint64(len(dst)) {
			return errFrame
		}
		for total > 0 {
			if len(src) < 4 {
				return errFrame
			}
			size := binary.BigEndian.Uint32(src)
			if uint64(size) > uint64(len(src)-4) {
				return errFrame
			}
			n, err := lz4.UncompressBlock(src[4:4+size], dst[:total])
			if err != nil || n == 0 {
				return errFrame
			}
			dst = dst[n:]
			src = src[4+size:]
			total = total - uint32(n)
		}
	}
	if len(dst) > 0 {
		return errFrame
	}
	return nil
}

func lz4Compress(dst, src []byte) ([]byte, error) {
	w := lz4Writers.Get().(*lz4.Compressor) //nolint:errcheck // the pool holds nothing else
	defer lz4Writers.Put(w)
	n := len(dst)
	dst = grow(dst, lz4.CompressBlockBound(len(src)))
	k, err := w.CompressBlock(src, dst[n:cap(dst)])
	if err != nil {
		return nil, err
	}
	return dst[:n+k], nil
}
