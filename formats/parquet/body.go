package parquet

import (
	"bufio"
	"bytes"
	"hash/crc32"
	"io"

	"github.com/sluice-engine/sluice/columns/page"
)

// storedBody returns the body of the next page, whose header has n bytes, without advancing or reading it. It is valid
// until the window is filled again.
func (s *pageSource) storedBody(h *page.Header, n int) page.Stored {
	if s.to-s.from >= n+h.Compressed {
		body := s.buf[s.from+n:][:h.Compressed]
		return func(from int) io.Reader { return bytes.NewReader(body[from:]) }
	}
	all := section{file: s.file, at: s.base + int64(s.from+n), left: h.Compressed}
	return func(from int) io.Reader {
		r := &section{file: all.file, at: all.at + int64(from), left: all.left - from}
		if r.file.Remote() { // each read can be a request
			return bufio.NewReaderSize(r, min(windowBytes, r.left))
		}
		return r
	}
}

// checkedBody is storedBody for a caller that relies on the content. If the page has a CRC, it is read once more for
// that, so that no row of a damaged page is returned.
func (s *pageSource) checkedBody(h *page.Header, n int) (page.Stored, error) {
	stored := s.storedBody(h, n)
	if !h.HasCRC {
		return stored, nil
	}
	sum := crc32.NewIEEE()
	if _, err := io.Copy(sum, stored(0)); err != nil {
		return nil, err
	}
	return stored, s.damaged(page.CompareCRC(h, sum.Sum32()))
}

// section reads a range of a file.
type section struct {
	file *File
	at   int64
	left int
}

func (s *section) Read(b []byte) (int, error) {
	if s.left == 0 {
		return 0, io.EOF
	}
	b = b[:min(len(b), s.left)]
	if err := s.file.readAt(b, s.at); err != nil {
		return 0, err
	}
	s.at += int64(len(b))
	s.left -= len(b)
	return len(b), nil
}
