package page

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/andybalholm/brotli"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"github.com/sluice-engine/sluice/columns/kernel"
	"github.com/sluice-engine/sluice/columns/page/snappy"
)

// Stored returns a reader of the stored body of a page, from a position in it to its end. An error of that reader is
// passed on as it is, and does not count as damage.
type Stored func(from int) io.Reader

// inMemory returns a body as a Stored.
func inMemory(body []byte) Stored {
	return func(from int) io.Reader { return bytes.NewReader(body[from:]) }
}

const (
	// inputBytes is how much of the stored body a stream has in memory.
	inputBytes = 384 << 10
	// snappyBytes is the size of the fragments that Google's Snappy compresses separately, and so the most that a copy
	// reaches back. elementBytes has the elements of that many bytes, and a literal that begins in the last one.
	snappyBytes  = 64 << 10
	elementBytes = 144 << 10
	// maxZstdWindow is the window of level 19. The library moves its window after every megabyte, which takes too long
	// for larger ones.
	maxZstdWindow = 8 << 20
	// zstdBytes is what the library needs next to the window.
	zstdBytes = 3 << 19
)

// stream decompresses a page piece by piece, so that neither form of the page is in memory as a whole.
type stream struct {
	codec       Codec
	stored      Stored
	from, to    int // the compressed bytes in stored
	size, left  int // all bytes after decompression, and those that were not read yet
	source      watchedReader
	input       *bufio.Reader
	output      io.Reader
	outputBytes int // the memory of output

	zstd   *zstd.Decoder
	snappy snappyReader
}

var streams = sync.Pool{New: func() any { return &stream{input: bufio.NewReaderSize(nil, inputBytes)} }}

// watchedReader keeps the error of a reader, which a decompressor may report as damage.
type watchedReader struct {
	from io.Reader
	err  error
}

func (r *watchedReader) Read(b []byte) (int, error) {
	n, err := r.from.Read(b)
	if err != nil && err != io.EOF {
		r.err = err
	}
	return n, err
}

// streams reports whether a stream saves memory with a codec, and is about as fast as Decompress.
func (c Codec) streams() bool {
	return c == None || c == Zstd || c == Gzip || c == Brotli || (c == Snappy && snappy.InPieces())
}

// openStream begins to decompress the stored bytes from to to-1, which have to give size bytes.
func openStream(c Codec, stored Stored, from, to, size int) (*stream, error) {
	if err := c.checkSize(to-from, size); err != nil {
		return nil, err
	}
	s := streams.Get().(*stream) //nolint:errcheck // the pool holds nothing else
	*s = stream{codec: c, stored: stored, from: from, to: to, size: size, left: size,
		source: watchedReader{from: stored(from)}, input: s.input, zstd: s.zstd,
		snappy: snappyReader{input: s.input, out: s.snappy.out[:0]}}
	s.input.Reset(&s.source)
	return s, s.explain(s.begin())
}

// begin sets output.
func (s *stream) begin() error {
	if s.codec == None {
		s.output = &s.source
		return nil
	}
	head, err := s.input.Peek(min(zstd.HeaderMaxSize, s.to-s.from))
	if err != nil || len(head) == 0 {
		return s.whole()
	}
	switch s.codec {
	case Snappy:
		if size, n := binary.Uvarint(head); n > 0 && n <= binary.MaxVarintLen32 && size == uint64(s.size) {
			s.output = &s.snappy
			_, err = s.input.Discard(n)
			return err
		}
	case Zstd:
		return s.beginZstd(head)
	case Gzip:
		s.output, err = gzip.NewReader(s.input)
		return err
	case Brotli:
		s.output, s.outputBytes = brotli.NewReader(s.input), 1<<(17+head[0]>>1&7) // these bits limit the window
		return nil
	}
	return s.whole()
}

func (s *stream) beginZstd(head []byte) (err error) {
	var h zstd.Header
	if err := h.Decode(head); err != nil {
		return err
	}
	window := h.WindowSize
	if h.SingleSegment {
		window = h.FrameContentSize
	}
	if window > maxZstdWindow {
		return s.whole()
	}
	if s.zstd == nil { // with one thread it starts no goroutine, and so needs no Close
		s.zstd, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(MaxBytes))
		if err != nil {
			return err
		}
	}
	s.output, s.outputBytes = s.zstd, int(window)+zstdBytes
	return s.zstd.Reset(s.input)
}

// whole decompresses the page at once, and continues in the result.
func (s *stream) whole() error {
	s.source.from = s.stored(s.from)
	stored := make([]byte, s.to-s.from)
	if _, err := io.ReadFull(&s.source, stored); err != nil {
		return err
	}
	body, err := s.codec.Decompress(nil, stored, s.size)
	if err == nil {
		s.output, s.outputBytes = bytes.NewReader(body[s.size-s.left:]), len(body)
	}
	return err
}

// appendTo appends the next n bytes.
func (s *stream) appendTo(dst []byte, n int) ([]byte, error) {
	if n > s.left {
		return dst, corruptf("%d bytes are needed but only %d are left of the page", n, s.left)
	}
	at := len(dst)
	dst = kernel.Grow(dst, n)[:at+n]
	_, err := io.ReadFull(s, dst[at:])
	return dst, s.explain(err)
}

// Read returns decompressed bytes.
func (s *stream) Read(b []byte) (int, error) {
	n, err := s.output.Read(b)
	s.left -= n
	switch {
	case s.left < 0:
		return 0, fmt.Errorf("has more than the %d bytes that the page header states", s.size)
	case errors.Is(err, snappy.ErrElement): // other libraries than Google's reach further back, and have longer literals
		return n, s.whole()
	}
	return n, err
}

// finish reads the rest, because the size and the checksum are compared at the end, and closes the stream.
func (s *stream) finish() error {
	defer s.close()
	_, err := io.Copy(io.Discard, s)
	if err == nil && s.left > 0 {
		err = io.EOF
	}
	return s.explain(err)
}

// close gives the memory to the next stream.
func (s *stream) close() {
	s.stored, s.output = nil, nil
	s.source = watchedReader{}
	streams.Put(s)
}

// explain returns the error to report for one of a decompressor, which may be nil.
func (s *stream) explain(err error) error {
	switch {
	case err == nil:
		return nil
	case s.source.err != nil:
		return s.source.err
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return corruptf("%s: ends after %d of %d bytes", s.codec, s.size-s.left, s.size)
	}
	return corruptf("%s: %w", s.codec, err)
}

// heldBytes returns the memory of a stream, which may be nil.
func (s *stream) heldBytes() int {
	if s == nil {
		return 0
	}
	return inputBytes + s.outputBytes + cap(s.snappy.out)
}

// snappyReader decodes the elements of a Snappy block.
type snappyReader struct {
	input *bufio.Reader
	out   []byte // the last bytes that were decoded
	at    int    // in out, of the first byte that was not read
}

func (r *snappyReader) Read(b []byte) (int, error) {
	if r.at == len(r.out) {
		if err := r.decode(); err != nil {
			return 0, err
		}
	}
	n := copy(b, r.out[r.at:])
	r.at += n
	return n, nil
}

func (r *snappyReader) decode() error {
	elements, err := r.input.Peek(elementBytes)
	if len(elements) == 0 || (err != nil && !errors.Is(err, io.EOF)) {
		return err
	}
	if len(r.out) > 4*snappyBytes {
		r.out = append(r.out[:0], r.out[len(r.out)-snappyBytes:]...)
		r.at = len(r.out)
	}
	var rest []byte
	if r.out, rest, err = snappy.Next(r.out, elements, 0, snappyBytes); err != nil {
		return err
	}
	_, err = r.input.Discard(len(elements) - len(rest))
	return err
}
