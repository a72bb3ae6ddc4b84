package avro

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/model"
)

// block is the position of a block whose sizes and sync marker were checked.
type block struct {
	offset int64
	rows   int64
	data   int64 // the offset of the compressed records
	size   int64 // their size
}

func (b block) end() int64 { return b.data + b.size + syncBytes }

func (b block) empty() bool { return b.rows == 0 && b.size == 0 }

// damage is an error in the bytes of a block.
type damage struct{ error }

func (d damage) Error() string {
	return d.error.Error() + ": the file is damaged; replace it, or leave it out with --on-bad-file skip"
}

// Quotes is for model.ValuesOf.
func (d damage) Quotes() string { return string(model.ValuesOf(d.error)) }

func damaged(format string, a ...any) error { return damage{fmt.Errorf(format, a...)} }

// blockAt reads the sizes of the block at an offset, and checks that the sync marker follows it. Afterwards the window
// contains the block, unless that is larger than a read.
func (f *File) blockAt(w *window, offset int64) (block, error) {
	head, err := w.view(offset, 2*binary.MaxVarintLen64)
	if err != nil {
		return block{}, err
	}
	c := cursor{buf: head}
	b := block{offset: offset, rows: c.long(), size: c.long()}
	b.data = offset + int64(c.pos)
	switch {
	case c.err != nil:
		return b, damage{c.err}
	case b.rows < 0 || b.size < 0:
		return b, damaged("it states %d records in %d bytes", b.rows, b.size)
	case b.size > f.src.Size-b.data-syncBytes:
		return b, damaged("it states %d bytes, but the file ends at byte %d", b.size, f.src.Size)
	}
	if b.size <= w.step && offset < w.goal {
		if _, err := w.view(offset, b.end()-offset); err != nil {
			return b, err
		}
	}
	marker, err := w.peek(b.end()-syncBytes, syncBytes)
	if err == nil && !bytes.Equal(marker, f.sync) {
		return b, damaged("the sync marker is missing at its end, byte %d", b.end()-syncBytes)
	}
	return b, err
}

// blocks returns the blocks of a range of a file.
//
// A range begins with its first entry: a block with records that follows a sync marker. It ends where a later range
// begins. The bytes of a value can look like an entry, because some writers use the same marker for all files. So the
// reader of a range repeats the search of the later ranges, and fails unless they begin at the end of one of its
// blocks. Ranges that cover a file therefore read each block once, or one of them fails.
type blocks struct {
	f  *File
	w  *window
	at int64 // of the next block; -1 before the first one is found
	r  record.Range
	// searched is the offset before which the later ranges have no entry.
	searched int64
}

func (f *File) blocks(r record.Range) *blocks {
	return &blocks{f: f, w: f.window(r.End()), at: -1, r: r, searched: r.End()}
}

// next returns the next block, or io.EOF. After another error at is the offset that it belongs to.
func (s *blocks) next() (block, error) {
	if s.at < 0 {
		if err := s.begin(); err != nil {
			return block{}, err
		}
	}
	if s.at >= s.searched {
		entry, err := s.find(s.searched, s.at+1)
		switch {
		case err != nil:
			return block{}, err
		case entry == s.at:
			return block{}, io.EOF
		case entry >= 0:
			return block{}, fmt.Errorf("a value before it contains the sync marker of the file at byte %d, "+
				"so the file cannot be divided: write it again with a codec or with a random marker", entry-syncBytes)
		}
		s.searched = s.at + 1 // the block is empty or damaged, and no later range reads it
	}
	if s.at == s.f.src.Size {
		return block{}, io.EOF
	}
	b, err := s.f.blockAt(s.w, s.at)
	if err == nil {
		s.at = b.end()
	}
	return b, err
}

// begin finds the first block of the range. It returns io.EOF if there is none.
func (s *blocks) begin() error {
	s.at = s.f.start
	if s.r.End() <= s.f.start {
		return io.EOF
	}
	if s.r.Offset <= s.f.start {
		return nil
	}
	s.at = s.r.Offset
	entry, err := s.find(s.r.Offset, s.r.End())
	if err != nil {
		return err
	}
	if entry < 0 {
		return io.EOF
	}
	s.at = entry
	return nil
}

// find returns the first entry at an offset from from to to-1; -1 if there is none.
func (s *blocks) find(from, to int64) (int64, error) {
	for to = min(to, s.f.src.Size); from < to; {
		b, err := s.w.scan(from-syncBytes, syncBytes, to)
		if err != nil {
			return 0, err
		}
		b = b[:min(int64(len(b)), to-1-from+syncBytes)]
		i := bytes.Index(b, s.f.sync)
		if i < 0 {
			from += int64(len(b)) - syncBytes + 1
			continue
		}
		from += int64(i)
		found, err := s.f.blockAt(s.w, from)
		if err == nil && found.rows > 0 {
			return from, nil
		}
		if err != nil && !errors.As(err, new(damage)) {
			return 0, err
		}
		from++
	}
	return -1, nil
}
