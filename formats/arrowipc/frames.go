package arrowipc

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/sluice-engine/sluice/formats/record"
)

// frames returns the messages of a file or stream in order: the metadata, and the body, which the caller owns. io.EOF
// means that the end mark was reached.
type frames interface {
	next() (message, *memory.Buffer, error)
}

// continuation precedes the length of every message since Arrow 0.15.
const continuation = 0xffffffff

// stream returns the messages of a stream.
type stream struct {
	r    *bufio.Reader
	left int64 // bytes of the file that were not read
	l    record.Limits
	mem  memory.Allocator
}

func newStream(src record.Source, l record.Limits, mem memory.Allocator) *stream {
	size := int(min(int64(l.ReadBytes), src.Size+1))
	return &stream{r: bufio.NewReaderSize(&sourceReader{src: src}, size), left: src.Size, l: l, mem: mem}
}

// sourceReader reads a file from its beginning. Errors are those of record.Source.
type sourceReader struct {
	src record.Source
	at  int64
}

func (r *sourceReader) Read(p []byte) (int, error) {
	n := min(int64(len(p)), r.src.Size-r.at)
	if n == 0 {
		return 0, io.EOF
	}
	if err := r.src.ReadFull(p[:n], r.at); err != nil {
		return 0, err
	}
	r.at += n
	return int(n), nil
}

var errTruncated = errors.New("it ends without its end mark: the file is truncated, or its writer was not closed")

func (s *stream) read(p []byte) error {
	if int64(len(p)) > s.left {
		return errTruncated
	}
	s.left -= int64(len(p))
	_, err := io.ReadFull(s.r, p)
	return err
}

func (s *stream) length() (uint32, error) {
	var b [4]byte
	if err := s.read(b[:]); err != nil {
		return 0, err
	}
	return binary.LittleEndian.Uint32(b[:]), nil
}

// metadata reads a message up to its body. io.EOF is the end mark.
func (s *stream) metadata() (message, error) {
	n, err := s.length()
	if err == nil && n == continuation {
		n, err = s.length()
	}
	switch {
	case err != nil:
		return message{}, asTruncated(err)
	case n == 0:
		return message{}, io.EOF
	case int64(n) > s.left:
		return message{}, errTruncated
	case n > maxMetadata:
		return message{}, fmt.Errorf("a message has %d bytes of metadata, more than the limit of %d", n, maxMetadata)
	}
	meta := make([]byte, n)
	if err := s.read(meta); err != nil {
		return message{}, asTruncated(err)
	}
	m, err := readMessage(meta)
	switch {
	case err != nil:
		return m, err
	case m.body < 0:
		return m, fmt.Errorf("a message claims a body of %d bytes", m.body)
	case m.body > maxBody(s.l):
		return m, tooLarge(s.l)
	case m.body > s.left:
		return m, errTruncated
	}
	return m, nil
}

func (s *stream) next() (message, *memory.Buffer, error) {
	m, err := s.metadata()
	if errors.Is(err, io.EOF) && s.left > 0 {
		err = fmt.Errorf("%d bytes follow its end mark: a file of several concatenated streams is not supported", s.left)
	}
	if err != nil {
		return m, nil, err
	}
	body, err := s.body(m)
	return m, body, err
}

// body reads the body of a message. The caller owns the result.
func (s *stream) body(m message) (*memory.Buffer, error) {
	body := memory.NewResizableBuffer(s.mem)
	body.Resize(int(m.body))
	if err := s.read(body.Bytes()); err != nil {
		body.Release()
		return nil, asTruncated(err)
	}
	return body, nil
}

// block is the position of a message in a file.
type block struct{ offset, meta, body int64 }

func (b block) end() int64 { return b.offset + b.meta + b.body }

// file returns the messages of a range of a file: all dictionaries, then the batches that begin in the range.
type file struct {
	src    record.Source
	l      record.Limits
	mem    memory.Allocator
	blocks []block
}

const (
	magic          = "ARROW1"
	firstMessageAt = 8                               // position of the first message, after the magic and its padding
	tailBytes      = 4 + len(magic)                  // length of the footer and magic
	minFile        = firstMessageAt + tailBytes + 10 // the smallest possible file
)

// footer is the content of a file's footer.
type footer struct {
	schema                message
	dictionaries, batches []block
}

func readFooter(src record.Source) (*footer, error) {
	if src.Size < int64(minFile) {
		return nil, fmt.Errorf("%d bytes are too few for an Arrow file: it is truncated", src.Size)
	}
	tail := make([]byte, tailBytes)
	if err := src.ReadFull(tail, src.Size-int64(tailBytes)); err != nil {
		return nil, err
	}
	n := int64(int32(binary.LittleEndian.Uint32(tail)))
	maxFooter := src.Size - int64(tailBytes+firstMessageAt)
	switch {
	case string(tail[4:]) != magic:
		return nil, fmt.Errorf("it does not end in %s: the file is truncated, or its writer was not closed", magic)
	case n <= 0 || n > maxFooter || n > maxMetadata:
		return nil, fmt.Errorf("its footer claims %d bytes of %d: the file is damaged", n, src.Size)
	}
	b := make([]byte, n)
	start := src.Size - int64(tailBytes) - n
	if err := src.ReadFull(b, start); err != nil {
		return nil, err
	}
	t, err := rootTable(b)
	if err != nil {
		return nil, err
	}
	var f footer
	if f.schema, err = schemaOf(t); err != nil {
		return nil, err
	}
	if f.dictionaries, err = readBlocks(t, footerDictionaries, start); err != nil {
		return nil, err
	}
	if f.batches, err = readBlocks(t, footerBatches, start); err != nil {
		return nil, err
	}
	return &f, checkOverlap(slices.Concat(f.dictionaries, f.batches))
}

// schemaOf makes a schema message for arrow-go from the schema in a footer. The first message of a file should have the
// same schema, but some writers (Polars) write it without a frame. All offsets of a flatbuffer are relative and point
// forward, so the footer is copied unchanged after a new root.
func schemaOf(footer table) (message, error) {
	at, ok, err := footer.indirect(footerSchema)
	if err != nil {
		return message{}, err
	}
	if !ok {
		return message{}, fmt.Errorf("its footer has no schema: the file is damaged")
	}
	const vtable, root, size = 4, 16, 40
	b := make([]byte, size, size+len(footer.b))
	le := binary.LittleEndian
	le.PutUint32(b, root)
	for i, v := range []uint16{12, 20, 4, 6, 8, 12} { // sizes of vtable and table; offsets of four fields
		le.PutUint16(b[vtable+2*i:], v)
	}
	le.PutUint32(b[root:], root-vtable)
	le.PutUint16(b[root+4:], version5)
	b[root+6] = kindSchema
	le.PutUint32(b[root+8:], uint32(size+at-root-8))
	return readMessage(append(b, footer.b...))
}

// readBlocks reads the positions of the messages before the footer.
func readBlocks(t table, i int, end int64) ([]block, error) {
	v, err := t.vector(i, 24)
	if err != nil {
		return nil, err
	}
	out := make([]block, v.n)
	for i := range out {
		b := block{v.int64(i, 0), int64(int32(binary.LittleEndian.Uint32(v.bytes(i)[8:]))), v.int64(i, 16)}
		if b.offset < firstMessageAt || b.meta < 8 || b.body < 0 || b.offset > end || b.meta > end-b.offset ||
			b.body > end-b.offset-b.meta {
			return nil, fmt.Errorf(
				"its footer states that a message is at byte %d (%d bytes of metadata, %d of body), which is not within the %d bytes before it: the file is damaged",
				b.offset, b.meta, b.body, end)
		}
		out[i] = b
	}
	return out, nil
}

// checkOverlap refuses footers in which several messages share bytes.
func checkOverlap(all []block) error {
	slices.SortFunc(all, func(a, b block) int { return int(min(max(a.offset-b.offset, -1), 1)) })
	for i := 1; i < len(all); i++ {
		if all[i].offset < all[i-1].end() {
			return fmt.Errorf("its footer states that two messages are at bytes %d and %d, of which the first ends at %d: the file is damaged",
				all[i-1].offset, all[i].offset, all[i-1].end())
		}
	}
	return nil
}

func (f *file) next() (message, *memory.Buffer, error) {
	if len(f.blocks) == 0 {
		return message{}, nil, io.EOF
	}
	b := f.blocks[0]
	f.blocks = f.blocks[1:]
	switch {
	case b.meta > maxMetadata:
		return message{}, nil,
			fmt.Errorf("a message has %d bytes of metadata, more than the limit of %d", b.meta, maxMetadata)
	case b.body > maxBody(f.l):
		return message{}, nil, tooLarge(f.l)
	}
	whole := memory.NewResizableBuffer(f.mem)
	defer whole.Release()
	whole.Resize(int(b.meta + b.body))
	if err := f.src.ReadFull(whole.Bytes(), b.offset); err != nil {
		return message{}, nil, err
	}
	meta, err := unframe(whole.Bytes()[:b.meta])
	if err != nil {
		return message{}, nil, err
	}
	m, err := readMessage(slices.Clone(meta)) // arrays refer to it, and it is modified
	if err == nil && m.body != b.body {
		err = fmt.Errorf("a message has a body of %d bytes, but the footer states %d: the file is damaged", m.body, b.body)
	}
	if err != nil {
		return message{}, nil, err
	}
	if b.meta%8 != 0 || b.offset%8 != 0 {
		body := memory.NewResizableBuffer(f.mem) // buffers must be aligned
		body.Resize(int(b.body))
		copy(body.Bytes(), whole.Bytes()[b.meta:])
		return m, body, nil
	}
	return m, memory.SliceBuffer(whole, int(b.meta), int(b.body)), nil
}

// unframe removes and checks the length before the metadata of a message.
func unframe(b []byte) ([]byte, error) {
	n, rest := binary.LittleEndian.Uint32(b), b[4:]
	if n == continuation {
		n, rest = binary.LittleEndian.Uint32(rest), rest[4:]
	}
	if int64(n) != int64(len(rest)) {
		return nil, fmt.Errorf("a message has %d bytes of metadata, but the footer states %d: the file is damaged", n,
			len(rest))
	}
	return rest, nil
}
