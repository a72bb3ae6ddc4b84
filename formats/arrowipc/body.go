package arrowipc

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	"github.com/sluice-engine/sluice/formats/record"
)

// Codecs of record batches.
const (
	codecLZ4  = 0
	codecZstd = 1
)

// prefix is the length of the number before every compressed buffer: the buffer's length after decompression, or -1 if
// it is stored uncompressed.
const prefix = 8

// decompressor decompresses the buffers of batches. It is used by one goroutine.
type decompressor struct {
	lz4  *lz4.Reader
	zstd *zstd.Decoder
}

func (d *decompressor) close() {
	if d.zstd != nil {
		d.zstd.Close()
		d.zstd = nil
	}
}

// decompress decompresses src into all of dst.
func (d *decompressor) decompress(dst, src []byte, codec int) error {
	switch codec {
	case codecLZ4:
		if d.lz4 == nil {
			d.lz4 = lz4.NewReader(nil)
		}
		d.lz4.Reset(bytes.NewReader(src))
		if _, err := io.ReadFull(d.lz4, dst); err != nil {
			return fmt.Errorf("its lz4 data are damaged: %w", notEOF(err))
		}
		if n, err := d.lz4.Read(make([]byte, 1)); n > 0 || !errors.Is(err, io.EOF) {
			return fmt.Errorf("its lz4 data are damaged: more data follows after %d bytes (%w)", len(dst), notEOF(err))
		}
		return nil
	case codecZstd:
		if d.zstd == nil {
			var err error
			if d.zstd, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecodeAllCapLimit(true)); err != nil {
				return err
			}
		}
		out, err := d.zstd.DecodeAll(src, dst[:0:len(dst)])
		if err != nil {
			return fmt.Errorf("its zstd data are damaged: %w", notEOF(err))
		}
		if len(out) != len(dst) {
			return fmt.Errorf("its zstd data are damaged: they become %d bytes instead of %d", len(out), len(dst))
		}
		return nil
	}
	return fmt.Errorf("it is compressed with a codec that is not known (number %d)", codec)
}

// notEOF replaces an EOF of a decompressor, so that callers do not take it for the end of the file.
func notEOF(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errors.New("they end early")
	}
	return err
}

// codecOf reads the compression of a batch; -1 is none.
func codecOf(batch table) (int, error) {
	c, ok, err := batch.table(batchCompression)
	if err != nil || !ok {
		return -1, err
	}
	codec, err := c.byte(0)
	if err != nil {
		return 0, err
	}
	method, err := c.byte(1)
	if err != nil {
		return 0, err
	}
	if codec > codecZstd || method != 0 {
		return 0, fmt.Errorf("it is compressed in a way that is not known (codec %d, method %d)", codec, method)
	}
	return int(codec), nil
}

// alignment of buffers in a body. Arrow's own is 64; readers need 8.
const alignment = 64

func aligned(n int64) int64 { return (n + alignment - 1) &^ (alignment - 1) }

// unpack checks the positions of a batch's buffers in its body. Compressed buffers are decompressed into a new body,
// where each is marked as uncompressed, and the metadata is changed accordingly. arrow-go therefore never decompresses;
// it would allocate whatever length a buffer's prefix states. The caller owns the returned body.
func (d *decompressor) unpack(buffers vector, codec int, body *memory.Buffer, l record.Limits,
	mem memory.Allocator) (*memory.Buffer, error) {
	b := body.Bytes()
	total := int64(0)
	for i := range buffers.n {
		off, n := buffers.int64(i, 0), buffers.int64(i, 8)
		switch {
		case off < 0 || n < 0 || off > int64(len(b)) || n > int64(len(b))-off:
			return nil, fmt.Errorf("buffer %d, %d bytes at %d, is outside its body of %d bytes", i, n, off, len(b))
		case off%8 != 0:
			return nil, fmt.Errorf("buffer %d at %d is not aligned", i, off)
		case codec < 0 || n == 0:
			continue
		}
		size, err := unpackedSize(b[off:off+n], l)
		if err != nil {
			return nil, fmt.Errorf("buffer %d: %w", i, err)
		}
		total += aligned(prefix) + aligned(size)
		if total > maxBody(l) {
			return nil, tooLarge(l)
		}
	}
	if codec < 0 {
		body.Retain()
		return body, nil
	}
	out := memory.NewResizableBuffer(mem)
	out.Resize(int(total))
	if err := d.fill(out.Bytes(), b, buffers, codec, l); err != nil {
		out.Release()
		return nil, err
	}
	return out, nil
}

// fill decompresses every buffer from b to its new place in out.
func (d *decompressor) fill(out, b []byte, buffers vector, codec int, l record.Limits) error {
	at := int64(0)
	for i := range buffers.n {
		off, n := buffers.int64(i, 0), buffers.int64(i, 8)
		if n == 0 {
			buffers.setInt64(i, 0, at)
			continue
		}
		src := b[off : off+n]
		size, err := unpackedSize(src, l) // the same as before
		if err != nil {
			return err
		}
		at += aligned(prefix) - prefix
		dst := out[at+prefix : at+prefix+size]
		if int64(binary.LittleEndian.Uint64(src)) == -1 {
			copy(dst, src[prefix:])
		} else if err := d.decompress(dst, src[prefix:], codec); err != nil {
			return fmt.Errorf("buffer %d: %w", i, err)
		}
		binary.LittleEndian.PutUint64(out[at:], ^uint64(0))
		buffers.setInt64(i, 0, at)
		buffers.setInt64(i, 8, prefix+size)
		at += prefix + aligned(size)
	}
	return nil
}

// unpackedSize is the decompressed length of a buffer.
func unpackedSize(src []byte, l record.Limits) (int64, error) {
	if len(src) < prefix {
		return 0, fmt.Errorf("%d bytes are too few for a compressed buffer", len(src))
	}
	size := int64(binary.LittleEndian.Uint64(src))
	compressedBytes := int64(len(src) - prefix)
	switch {
	case size == -1:
		return compressedBytes, nil
	case size < 0:
		return 0, fmt.Errorf("it claims to have %d bytes", size)
	case size > maxBody(l), size > 1<<16 && size/l.DecompressionRatio > compressedBytes:
		return 0, fmt.Errorf("it claims that %d bytes become %d: it is damaged, or malicious", compressedBytes, size)
	}
	return size, nil
}

// maxBody returns the size of the largest batch in bytes.
func maxBody(l record.Limits) int64 { return 64 * int64(l.RecordBytes) }

func tooLarge(l record.Limits) error {
	return fmt.Errorf("a record batch is larger than the limit of %d bytes; write the file again with smaller batches",
		maxBody(l))
}
