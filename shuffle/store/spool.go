package store

import (
	"bufio"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"path/filepath"
	"slices"

	"github.com/sluice-engine/sluice/internal/crc32c"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Spool stores pieces that their attempt reads exactly once. It uses many small files, and removes each one when its
// last piece has been read. So rows that move from one spool to another take their space only once.
//
// The files have no index, and only the one that is being written is open. One goroutine at a time uses a spool.
type Spool struct {
	FS      vfs.FS
	Dir     string // created with the first file
	Attempt model.AttemptID
	// NextFile returns another number in every call.
	NextFile func() int
	// FileBytes is the size from which a file ends. Each file that is read in part keeps up to that much for nothing.
	FileBytes int64

	files   map[*spoolFile]bool // that exist
	current *spoolFile          // nil if no file is being written
	out     vfs.File
	buf     *bufio.Writer
}

// leastSpoolFile is the size below which creating and removing a file takes longer than writing it.
const leastSpoolFile = 64 << 10

type spoolFile struct {
	path   string
	bytes  int64
	unread int // pieces
}

// Spooled is a piece in a spool.
type Spooled struct {
	file   *spoolFile
	offset int64
	Length int64
	CRC    uint32 // Checksum of the piece
}

// Append adds a piece whose bytes are in several slices. The last one must have the eight bytes that end a piece, and
// crc must be the CRC32C of those before it. The piece can be read after Flush.
func (s *Spool) Append(parts [][]byte, crc uint32) (Spooled, error) {
	if s.current == nil {
		if err := s.beginFile(); err != nil {
			return Spooled{}, fmt.Errorf("creating a scratch file: %w", err)
		}
	}
	p := Spooled{file: s.current, offset: s.current.bytes}
	for _, part := range parts {
		if _, err := s.buf.Write(part); err != nil {
			return Spooled{}, fmt.Errorf("writing a scratch file: %w", err)
		}
		p.Length += int64(len(part))
	}
	end := parts[len(parts)-1]
	p.CRC = crc32c.Join(crc32.Checksum(end, castagnoli), crc, p.Length-int64(len(end)))
	p.file.bytes += p.Length
	p.file.unread++
	if p.file.bytes < s.FileBytes {
		return p, nil
	}
	return p, s.Divide()
}

func (s *Spool) beginFile() (err error) {
	if s.buf == nil {
		if err := s.FS.MkdirAll(s.Dir); err != nil {
			return err
		}
		s.buf = bufio.NewWriterSize(nil, vfs.WriteBytes)
	}
	if s.files == nil {
		s.files = map[*spoolFile]bool{}
	}
	f := &spoolFile{path: filepath.Join(s.Dir, fmt.Sprintf("%s.%d.spool", s.Attempt, s.NextFile()))}
	s.files[f] = true
	if s.out, err = s.FS.Create(f.path); err != nil {
		return err
	}
	s.current = f
	s.buf.Reset(s.out)
	return nil
}

// Divide states that the next pieces will be read at another time than the last ones. They get another file, unless
// the current one is tiny.
func (s *Spool) Divide() error {
	if s.current == nil || s.current.bytes < leastSpoolFile {
		return nil
	}
	return s.endFile()
}

func (s *Spool) endFile() error {
	if s.current == nil {
		return nil
	}
	s.current = nil
	if err := errors.Join(s.buf.Flush(), s.out.Close()); err != nil {
		return fmt.Errorf("writing a scratch file: %w", err)
	}
	return nil
}

// Flush makes all pieces readable, and releases the memory for writing.
func (s *Spool) Flush() error {
	err := s.endFile()
	s.buf = nil
	return err
}

// Take returns the bytes of a piece after verifying its checksum. It uses buf if that is large enough. The piece cannot
// be read again.
func (s *Spool) Take(p Spooled, buf []byte) ([]byte, error) {
	buf = slices.Grow(buf[:0], int(p.Length))[:p.Length]
	f, err := s.FS.Open(p.file.path)
	if err != nil {
		return nil, fmt.Errorf("opening a scratch file: %w", err)
	}
	err = p.read(f, buf)
	if errors.Is(err, ErrCorrupt) { // the bytes can be wrong in memory and right on the disk
		err = p.read(f, buf)
	}
	if err := errors.Join(err, f.Close()); err != nil {
		return nil, err
	}
	if p.file.unread--; p.file.unread > 0 {
		return buf, nil
	}
	return buf, s.remove(p.file)
}

func (p Spooled) read(f vfs.File, buf []byte) error {
	n, err := f.ReadAt(buf, p.offset)
	switch {
	case err != nil && !errors.Is(err, io.EOF):
		return fmt.Errorf("reading a scratch file: %w", err)
	case n < len(buf):
		return corruptf(p.file.path, "the file ends in the piece at byte %d", p.offset)
	case Checksum(buf) != p.CRC:
		return corruptf(p.file.path, "the CRC32C of the piece at byte %d does not match its bytes", p.offset)
	}
	return nil
}

func (s *Spool) remove(f *spoolFile) error {
	err := remove(s.FS, f.path)
	if err == nil {
		delete(s.files, f)
	}
	return err
}

// Clear removes the pieces that were not read. It can be called at any time, also after an error.
func (s *Spool) Clear() (err error) {
	if s.current != nil {
		err = s.out.Close()
	}
	s.current, s.buf = nil, nil
	for f := range s.files {
		err = errors.Join(err, s.remove(f))
	}
	return err
}
