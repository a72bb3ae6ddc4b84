package textfile

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
)

// spillBytes is how much text is collected before it is compressed or written.
const spillBytes = 256 << 10

// A gzip file has one member, because some programs read only the first. It begins with a header without a name or a
// time, and its last block of deflate is an empty one.
const (
	gzipHeader    = "\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\xff"
	gzipLastBlock = "\x03\x00"
)

// Output writes text, optionally compressed. Text is appended to Buf; Spill writes it when enough has been
// collected. After the first error nothing more is written, and every call returns that error.
type Output struct {
	Buf []byte

	w       io.Writer
	codec   Compression
	written int64
	// The checksum and the length of the text, for the end of a gzip file.
	crc, length uint32
	err         error
	ended       bool
}

// NewOutput writes to w, which the caller closes. Bzip2 can only be read.
func NewOutput(w io.Writer, c Compression) (*Output, error) {
	if c != None && c != Gzip && c != Zstd {
		return nil, fmt.Errorf("text cannot be compressed with %s: want gzip, zstd or none", c.name())
	}
	return &Output{w: w, codec: c}, nil
}

// Spill writes and empties Buf if it has at least spillBytes.
func (o *Output) Spill() error {
	if len(o.Buf) >= spillBytes {
		o.flush()
	}
	return o.err
}

// add writes a block after the text of Buf.
func (o *Output) add(b *Block) error {
	if o.codec != None && len(b.packed) == 0 {
		o.Buf = append(o.Buf, b.Text...)
		return o.Spill()
	}
	o.flush()
	o.emit(b.Text, b.packed)
	return o.err
}

func (o *Output) flush() {
	if len(o.Buf) > 0 {
		o.packAndEmit(o.Buf)
		o.Buf = o.Buf[:0]
	}
}

func (o *Output) packAndEmit(text []byte) {
	var packed []byte
	if o.codec != None && o.err == nil {
		packed, o.err = pack(nil, text, o.codec)
	}
	o.emit(text, packed)
}

// emit writes a text, or its compressed form if the output has a codec.
func (o *Output) emit(text, packed []byte) {
	if o.codec == None {
		o.write(text)
		return
	}
	if o.codec == Gzip {
		if o.written == 0 {
			o.write([]byte(gzipHeader))
		}
		o.crc = crc32.Update(o.crc, crc32.IEEETable, text)
		o.length += uint32(len(text))
	}
	o.write(packed)
}

func (o *Output) write(b []byte) {
	if o.err != nil {
		return
	}
	n, err := o.w.Write(b)
	if err == nil && n < len(b) {
		err = io.ErrShortWrite
	}
	o.written, o.err = o.written+int64(n), err
}

// Close writes the rest and the end of the compressed data. It does not close the underlying writer.
func (o *Output) Close() error {
	if o.ended {
		return o.err
	}
	o.ended = true
	o.flush()
	o.Buf = nil
	if o.codec != None && o.written == 0 { // a file without bytes is no compressed file
		o.packAndEmit(nil)
	}
	if o.codec == Gzip {
		le := binary.LittleEndian
		o.write(le.AppendUint32(le.AppendUint32([]byte(gzipLastBlock), o.crc), o.length))
	}
	return o.err
}

// Written is the number of bytes written to w, including Buf. Text that waits to be compressed is not counted.
func (o *Output) Written() int64 {
	if o.codec == None {
		return o.written + int64(len(o.Buf))
	}
	return o.written
}
