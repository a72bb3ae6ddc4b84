package arrowipc

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/model"
)

// Copy reads an Arrow IPC stream up to its end mark and writes its messages to files, which unlike a stream can be cut
// anywhere. It returns the number of rows. Bodies are copied without being decoded; the files' reader checks them.
//
// create makes the next file. There is one file unless the stream replaces a dictionary, since a file has only one for
// each column. A stream without record batches makes a file without rows. Data that was read after the end mark is an
// error; r is not read until its end. The error is a *model.Failure unless create or a file returned it.
func Copy(ctx context.Context, r io.Reader, create func() (io.WriteCloser, error),
	l record.Limits) (rows int64, err error) {
	in := &stream{r: bufio.NewReaderSize(r, copyBuffer), left: math.MaxInt64, l: l.WithDefaults()}
	return (&copier{in: in, create: create, current: map[int64][]frame{}}).run(ctx)
}

// run copies up to the end mark.
func (c *copier) run(ctx context.Context) (rows int64, err error) {
	for err == nil {
		if err = ctx.Err(); err == nil {
			err = c.next()
		}
	}
	if errors.Is(err, errEndMark) {
		err = c.end()
	}
	if c.out != nil { // the file is incomplete
		err = errors.Join(err, c.out.Close())
	}
	return c.rows, err
}

// copyBuffer is the size of a read. Larger bodies bypass the buffer.
const copyBuffer = 1 << 20

var errEndMark = errors.New("the end mark of a stream")

// copier copies one stream, or many.
type copier struct {
	in          *stream
	manyStreams bool // further streams may follow an end mark
	inStream    bool // the schema of a stream was read, and its end mark was not
	create      func() (io.WriteCloser, error)
	schema      message
	rows        int64

	out *fileWriter // the file that is written; nil before the first one

	// current are the messages that make up each dictionary at this point of the stream.
	current map[int64][]frame
}

// frame is a message with its body.
type frame struct{ meta, body []byte }

// next copies one message.
func (c *copier) next() error {
	m, err := c.in.metadata()
	if errors.Is(err, io.EOF) {
		if c.manyStreams && c.inStream {
			c.inStream = false
			return nil
		}
		return errEndMark
	}
	if err != nil {
		return c.damaged(err)
	}
	if !c.inStream {
		c.inStream = true
		switch {
		case m.kind != kindSchema || m.body != 0:
			return c.damaged(errors.New("it does not begin with a schema"))
		case c.schema.meta == nil:
			c.schema = m
			return c.begin()
		case !bytes.Equal(c.schema.meta, m.meta):
			return c.damaged(errors.New("the next stream has another schema"))
		}
		return nil
	}
	switch m.kind {
	case kindDictionary:
		return c.dictionary(m)
	case kindBatch:
		n, err := m.header.int(batchLength, 8, 0)
		if err == nil && (n < 0 || n > maxRows) {
			err = fmt.Errorf("a record batch claims %d rows", n)
		}
		if err != nil {
			return c.damaged(err)
		}
		c.rows += n
		if err := c.out.message(m, &c.out.batches); err != nil {
			return err
		}
		return c.body(m.body)
	}
	return c.damaged(fmt.Errorf("a message of kind %d, which is not read", m.kind))
}

func (c *copier) damaged(err error) error {
	return model.Failf(model.ReasonInput, "the Arrow stream cannot be read after %d rows: %w", c.rows, err)
}

// begin begins a file, with the schema and all dictionaries.
func (c *copier) begin() error {
	f, err := c.create()
	if err != nil {
		return err
	}
	c.out = &fileWriter{f: f, schema: c.schema}
	return c.out.start()
}

// end writes the ends of the stream's last file.
func (c *copier) end() error {
	if c.out == nil {
		return c.damaged(errors.New("it has no schema"))
	}
	if c.in.r.Buffered() > 0 {
		return c.damaged(errors.New("there is more data after its end mark: write all rows to one stream"))
	}
	return c.finish()
}

// finish completes the current file.
func (c *copier) finish() error {
	out := c.out
	c.out = nil
	return errors.Join(out.finish(), out.Close())
}

// body copies the body of a message.
func (c *copier) body(n int64) error {
	if n > c.in.left {
		return c.damaged(errTruncated)
	}
	c.in.left -= n
	_, err := io.CopyN(c.out, c.in.r, n)
	switch {
	case c.out.err != nil:
		return c.out.err
	case errors.Is(err, io.EOF):
		return c.damaged(errTruncated)
	case err != nil:
		return c.damaged(err)
	}
	return nil
}

// dictionary copies a dictionary or an addition to one. A dictionary that is repeated unchanged is left out; a changed
// dictionary begins a new file.
func (c *copier) dictionary(m message) error {
	id, err := m.header.int(deltaID, 8, 0)
	if err != nil {
		return c.damaged(err)
	}
	delta, err := m.header.byte(deltaIsDelta)
	if err != nil {
		return c.damaged(err)
	}
	d := frame{meta: m.meta, body: make([]byte, m.body)}
	if err := c.in.read(d.body); err != nil {
		return c.damaged(asTruncated(err))
	}
	before := c.current[id]
	switch {
	case delta != 0:
		c.current[id] = append(before, d)
	case len(before) == 0:
		c.current[id] = []frame{d}
	case len(before) == 1 && bytes.Equal(before[0].meta, d.meta) && bytes.Equal(before[0].body, d.body):
		return nil
	default:
		c.current[id] = []frame{d}
		return c.beginWithDictionaries()
	}
	return c.out.frame(m, d.body)
}

// beginWithDictionaries begins a new file with the current dictionaries.
func (c *copier) beginWithDictionaries() error {
	if err := errors.Join(c.finish(), c.begin()); err != nil {
		return err
	}
	for _, frames := range c.current {
		for _, f := range frames {
			m, err := readMessage(f.meta)
			if err != nil {
				return c.damaged(err)
			}
			if err := c.out.frame(m, f.body); err != nil {
				return err
			}
		}
	}
	return nil
}

// asTruncated is the error for a stream that ends within a message.
func asTruncated(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errTruncated
	}
	return err
}

// fileWriter writes messages to a file, and in the end the footer that lists them.
type fileWriter struct {
	f                     io.WriteCloser
	schema                message
	at                    int64
	dictionaries, batches []block
	err                   error // of the file
}

// Write implements io.Writer.
func (e *fileWriter) Write(p []byte) (int, error) {
	n, err := e.f.Write(p)
	if err == nil && n < len(p) {
		err = io.ErrShortWrite
	}
	e.at += int64(n)
	e.err = err
	return n, err
}

func (e *fileWriter) Close() error { return e.f.Close() }

func (e *fileWriter) start() error {
	if _, err := e.Write(append([]byte(magic), 0, 0)); err != nil {
		return err
	}
	var ignored []block
	return e.message(e.schema, &ignored)
}

// frame writes a dictionary message with its body.
func (e *fileWriter) frame(m message, body []byte) error {
	if err := e.message(m, &e.dictionaries); err != nil {
		return err
	}
	_, err := e.Write(body)
	return err
}

// message writes the metadata of a message, padded so that the body is aligned, and adds it to a list.
func (e *fileWriter) message(m message, to *[]block) error {
	const prefix = 8
	if err := e.pad(); err != nil {
		return err
	}
	n := (len(m.meta) + 7) &^ 7
	*to = append(*to, block{offset: e.at, meta: int64(prefix + n), body: m.body})
	b := make([]byte, prefix, prefix+n)
	binary.LittleEndian.PutUint32(b, continuation)
	binary.LittleEndian.PutUint32(b[4:], uint32(n))
	b = append(append(b, m.meta...), make([]byte, n-len(m.meta))...)
	_, err := e.Write(b)
	return err
}

// pad aligns the next message after a body whose length is no multiple of 8.
func (e *fileWriter) pad() error {
	rest := e.at % 8
	if rest == 0 {
		return nil
	}
	_, err := e.Write(make([]byte, 8-rest))
	return err
}

// finish writes the end mark and the footer.
func (e *fileWriter) finish() error {
	if err := e.pad(); err != nil {
		return err
	}
	b := binary.LittleEndian.AppendUint32(nil, continuation)
	b = binary.LittleEndian.AppendUint32(b, 0)
	footer := e.footer()
	b = append(b, footer...)
	b = binary.LittleEndian.AppendUint32(b, uint32(len(footer)))
	_, err := e.Write(append(b, magic...))
	return err
}

// footer encodes the footer's table by hand: its vtable, the two lists of messages, and after them the metadata of the
// schema message unchanged, since offsets in a flatbuffer are relative and point forward.
func (e *fileWriter) footer() []byte {
	const vtable, root, lists = 4, 16, 36
	le := binary.LittleEndian
	b := append([]byte(nil), make([]byte, lists)...)
	le.PutUint32(b, root)
	for i, v := range []uint16{12, 20, 4, 8, 12, 16} { // sizes of vtable and table; offsets of four fields
		le.PutUint16(b[vtable+2*i:], v)
	}
	le.PutUint32(b[root:], root-vtable)
	le.PutUint16(b[root+4:], uint16(e.schema.version))
	point := func(slot int, to int) { le.PutUint32(b[slot:], uint32(to-slot)) }
	for i, list := range [][]block{e.dictionaries, e.batches} {
		if len(b)%8 != 4 { // the elements after the count are aligned
			b = append(b, 0, 0, 0, 0)
		}
		point(root+12+4*i, len(b))
		b = le.AppendUint32(b, uint32(len(list)))
		for _, m := range list {
			b = le.AppendUint64(b, uint64(m.offset))
			b = le.AppendUint64(b, uint64(m.meta)) // 4 bytes, and 4 of padding
			b = le.AppendUint64(b, uint64(m.body))
		}
	}
	point(root+8, len(b)+e.schema.header.at)
	return append(b, e.schema.meta...)
}
