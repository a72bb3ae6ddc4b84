package textcolumn

import (
	"bytes"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/text/charset"
)

// Block is the values of many regular records, which are found with one search for all special characters.
type Block struct {
	Fields
	Size
	Marks  Marks
	Rows   int
	Length int // of the records, in bytes
	Lines  int // line ends in them
}

// Records is the text of a range of a file. *textfile.Records implements it.
type Records interface {
	// Block returns the text in memory, and how much of it is in the range.
	Block() (b []byte, owned int)
	Load() (more bool, err error)
	Pass(bytes, lines int)
	// Left estimates the bytes of the range that were not passed.
	Left() int64
}

// Source finds and converts the records of a block.
type Source struct {
	Records Records
	Charset *charset.Charset // nil for UTF-8
	LineEnd byte
	// Cut finds the regular records at the beginning of b, at most rows. They begin before the position owned.
	Cut func(b []byte, owned, rows int)
	// Convert appends the values of the block. It returns the number of records; if it is less than that of the block, a
	// value of the next record does not fit.
	Convert func() int
	// Undo removes what Convert has appended.
	Undo func()
}

// Append appends a block of records, at most rows, to leaves. size is 0 if the next record has to be read alone.
func (k *Block) Append(s *Source, leaves []*vector.Vector, rows int) (n int, size int64, err error) {
	for {
		b, owned := s.Records.Block()
		if owned == 0 {
			return 0, 0, nil
		}
		s.Cut(b, owned, rows)
		if k.Length == 0 && len(b) < int(k.Size) {
			if more, err := s.Records.Load(); !more || err != nil {
				return 0, 0, err
			}
			continue
		}
		if k.Length == 0 && bytes.IndexByte(k.Text, s.LineEnd) < 0 && k.Grow(0) {
			continue
		}
		if k.Length == 0 {
			return 0, 0, nil
		}
		needsDecoding := !k.ASCII && s.Charset != nil && !s.Charset.Stream() && !charset.ASCII(k.Text[:k.Length])
		if needsDecoding {
			return 0, 0, nil
		}
		fit := 0
		if k.Rows > 0 {
			fit = s.Convert()
		}
		if fit == k.Rows {
			if k.Length > int(k.Size)/2 {
				k.Grow(k.Rows)
			}
			break
		}
		s.Undo()
		rows = fit // the next round converts the records before the value that does not fit
		if rows == 0 {
			return 0, 0, nil
		}
	}
	s.Records.Pass(k.Length, k.Lines)
	for _, v := range leaves {
		v.Rows += k.Rows
		if k.Rows > 0 && k.Length >= largeBlock {
			reserve(v, k.Rows, k.expectedRows(v.Rows, rows-k.Rows, s.Records.Left()))
		}
	}
	return k.Rows, int64(k.Length), nil
}

const (
	// batchText is the usual limit of the text of a batch.
	batchText = 16 << 20
	// trustedTimes limits the rows for which memory is reserved, as a multiple of those that were read. A few rows say
	// little about the size of a column.
	trustedTimes = 16
)

// expectedRows estimates how many rows will follow those that a batch has, if they are like the rows of the block.
// maxRows and maxText limit what can follow.
func (k *Block) expectedRows(has, maxRows int, maxText int64) int {
	rowsIn := func(text int64) int { return int(min(text, batchText) * int64(k.Rows) / int64(k.Length)) }
	room := max(rowsIn(batchText)-has, has/4, k.Rows) // a batch that is larger than expected must not grow block by block
	return min(maxRows, rowsIn(maxText), room, trustedTimes*has)
}

// reserve makes room for more rows in the buffers that are too small for the next block. A buffer that grows with each
// block is copied many times, always into new memory.
func reserve(v *vector.Vector, block, more int) {
	vals := &v.Values
	v.Def = grow(v.Def, v.Rows, block, more)
	v.Rep = grow(v.Rep, v.Rows, block, more)
	vals.Data = grow(vals.Data, v.Rows, block, more)
	vals.Pos = grow(vals.Pos, v.Rows, block, more)
	if v.Rows > 4*maxTexts { // the dictionary probably stays
		vals.Codes = grow(vals.Codes, v.Rows, block, more)
	}
}

func grow[T any](s []T, rows, block, more int) []T {
	if cap(s)-len(s) >= len(s)*min(block, more)/rows {
		return s
	}
	size := len(s) + min(len(s)*more/rows, batchText) // one huge value may be most of what the buffer has
	// The further eighth also serves later batches, which use the buffer again and are a little larger or smaller.
	return append(make([]T, 0, size+size/8), s...)
}
