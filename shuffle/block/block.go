// Package block converts the values of Parquet leaves to the bytes that a shuffle moves, and back.
//
// A block holds the rows of one partition from one map attempt. It consists of pieces. A piece is a Parquet row group
// without a footer: a frame with a chunk table, then one column chunk for each leaf, made of Parquet pages of version
// 1. The bytes are described in docs/internals/formats.md.
//
// An Encoder gathers rows of one leaf into the open chunks of many partitions, and makes pages of them. Revise makes
// a finished chunk smaller where the encoder has decided badly. AppendPiece frames the finished chunks. DecodePiece
// checks a frame and finds its pages. DecodeChunk converts pages to values. Pages can also be copied from a piece to a
// Parquet file without decoding them.
package block

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/memory"
	"github.com/sluice-engine/sluice/shuffle/order"
)

// ErrCorrupt is in the chain of every error about bytes that no encoder wrote.
var ErrCorrupt = errors.New("corrupt shuffle block")

// corruptf returns an error with ErrCorrupt in its chain once, also if an argument has it already.
func corruptf(format string, a ...any) error {
	err := fmt.Errorf(format, a...)
	if errors.Is(err, ErrCorrupt) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrCorrupt, err)
}

// Page is one page of a column chunk, as it is stored in a file.
type Page struct {
	Bytes      []byte // header and body
	HeaderLen  int    // the body is Bytes[HeaderLen:]
	Dictionary bool   // the chunk's dictionary; otherwise a data page of version 1
	Encoding   parquet.Encoding
	Rows       int // 0 for a dictionary
	Levels     int // num_values of the header: values and nulls, or entries of a dictionary
	Nulls      int // levels without a value
	// Uncompressed is the size of the header and the uncompressed body. The column metadata of a Parquet footer
	// contains the sum of these sizes.
	Uncompressed int
	// Min and Max are the smallest and the largest value in PLAIN form, byte arrays without their length, in the order
	// of the leaf's type. Both are nil, or neither is. Loose reports that they are bounds that may be shortened values.
	// Pieces do not store loose bounds.
	Min, Max []byte
	Loose    bool
	// Sketch describes the values of a page without codes. It may be nil, and pieces do not store it.
	Sketch *page.Sketch
	// NaNs is counted in the pages of floating point leaves that an Encoder has made.
	NaNs page.NaNs
	// Shared reports that Bytes belong to Buffers of the chunk, or to another chunk.
	Shared bool
	// Away is the number of bytes that are stored in a file, from offset At, while Bytes is nil. The code that stores
	// them there also loads them before the page is used.
	Away int
	At   int64
}

// Size is the number of bytes of the page with its header, in memory or in a file.
func (p *Page) Size() int { return len(p.Bytes) + p.Away }

// Check compares the bytes of a page with its header and its CRC. The error has ErrCorrupt in its chain.
func (p *Page) Check() error {
	_, _, err := p.open()
	return err
}

// Chunk is the column chunk of one leaf: at most one dictionary page, then data pages. Each data page begins at the
// start of a row. A chunk owns its bytes unless DecodePiece has returned it.
type Chunk struct {
	Codec page.Codec
	Pages []Page
	Rows  int64
	// Levels counts values and nulls in all data pages: num_values of a Parquet footer.
	Levels int64
	Nulls  int64
	// Min and Max cover all data pages; see Page. Unless they are loose, they have the form of page.MinMax. If a value
	// may be NaN, they have no meaning for a reader.
	Min, Max []byte
	Loose    bool
	// Final reports that Revise keeps the pages. Pieces do not store it.
	Final bool
	// Intact reports that the chunk has the rows of a large row group of the input. Pieces do not store it.
	Intact bool
	// revised reports that a map task has applied Revise. Unlike a final chunk, it gets the bounds that pieces lack.
	revised bool
	// Varied reports that the leaf has too many different values for a dictionary. An encoder that encodes the chunk
	// again can omit the search for repeated values.
	Varied bool
	// OwnCategories reports that the dictionary has categories, and that other chunks of the dataset may have other ones.
	// It is set only for a chunk that is written to a file.
	OwnCategories bool
	// postponed is the expected compression ratio of pages that wait for Revise; otherwise 0.
	postponed float32
	// Buffers contain pages that were read from a file together.
	Buffers [][]byte
}

// CompressedSize is the number of bytes of all pages with their headers.
func (c *Chunk) CompressedSize() int64 {
	var n int64
	for i := range c.Pages {
		n += int64(c.Pages[i].Size())
	}
	return n
}

// UncompressedSize is the size of all pages with their headers, as if nothing were compressed.
func (c *Chunk) UncompressedSize() int64 {
	var n int64
	for i := range c.Pages {
		n += int64(c.Pages[i].Uncompressed)
	}
	return n
}

// HasDictionary reports whether the first page is a dictionary.
func (c *Chunk) HasDictionary() bool { return len(c.Pages) > 0 && c.Pages[0].Dictionary }

// DataPages returns the pages after the dictionary.
func (c *Chunk) DataPages() []Page {
	if c.HasDictionary() {
		return c.Pages[1:]
	}
	return c.Pages
}

// CodesFirst reports whether no page of codes follows a page without codes. The format permits any order, but the
// vectorized reader of Spark applies the dictionary to its whole batch when a page of codes begins. So it returns wrong
// values for up to 4,095 earlier rows, without an error.
func (c *Chunk) CodesFirst() bool {
	pages := c.DataPages()
	for i := 1; i < len(pages); i++ {
		if pages[i].hasCodes() && !pages[i-1].hasCodes() {
			return false
		}
	}
	return true
}

func (p *Page) hasCodes() bool { return p.Encoding == parquet.Encodings.RLEDict }

// NaNs is the number of NaN values in all data pages. It is counted if the number of each page is.
func (c *Chunk) NaNs() page.NaNs {
	sum := page.NaNs{Counted: true}
	for i := range c.Pages {
		if p := &c.Pages[i]; !p.Dictionary && p.Nulls < p.Levels {
			sum.Counted = sum.Counted && p.NaNs.Counted
			sum.Count += p.NaNs.Count
		}
	}
	return sum
}

// Borrow returns a chunk that shares the bytes of c. It can be changed and recycled without an effect on c.
func (c *Chunk) Borrow() Chunk {
	b := *c
	b.Pages, b.Buffers = slices.Clone(c.Pages), nil
	for i := range b.Pages {
		b.Pages[i].Shared = true
	}
	return b
}

// Recycle returns the bytes of all pages that are not shared to their buffers, and leaves the chunk empty. The chunk
// must not come from DecodePiece, and nothing else may refer to it.
func (c *Chunk) Recycle(b *memory.Buffers) {
	for i := range c.Pages {
		if !c.Pages[i].Shared {
			b.Put(c.Pages[i].Bytes)
		}
	}
	for _, buf := range c.Buffers {
		b.Put(buf)
	}
	*c = Chunk{}
}

// Piece is the rows of one partition between two cuts: a row group without a footer.
type Piece struct {
	Rows   int64
	Chunks []Chunk // one per leaf of the output schema, in its order
	// Span is the range of the sort keys of the rows, which are sorted by them; nil if the rows are not sorted.
	Span *order.Span
}

// Size is the number of bytes of all pages.
func (p *Piece) Size() (n int64) {
	for i := range p.Chunks {
		n += p.Chunks[i].CompressedSize()
	}
	return n
}

// DecodeChunk appends the rows of a chunk to v, a vector of the leaf. The decoder keeps its buffers from one chunk to
// the next. Values are copied. If all values are codes, they stay codes, and the dictionary belongs to the decoder.
// DecodeChunk checks the CRCs of the pages and every count of the chunk and its pages. Afterwards v must be indexed;
// after an error its content is undefined. Errors about the bytes have ErrCorrupt in their chain.
func DecodeChunk(d *page.Decoder, leaf *schema.Column, c *Chunk, v *vector.Vector) error {
	return decodePages(d, d.Page, leaf, c, v, func() error { return nil })
}

// DecodeBatches decodes a chunk as DecodeChunk does, and passes its rows to do: in indexed batches of a number of rows,
// whatever its pages are, and then the rest. The vectors of b keep their buffers for the next chunk.
func DecodeBatches(d *page.Decoder, leaf *schema.Column, c *Chunk, b *Batches, rows int,
	do func(*vector.Vector) error) error {
	return DecodeRanges(d, leaf, c, b, func() int { return rows }, do)
}

// DecodeRanges is DecodeBatches for batches of different sizes. It calls nextRows before each one.
func DecodeRanges(d *page.Decoder, leaf *schema.Column, c *Chunk, b *Batches, nextRows func() int,
	do func(*vector.Vector) error) error {
	v, rows := &b.decoded, nextRows()
	v.SetLeaf(leaf)
	err := decodePages(d, d.Page, leaf, c, v, func() error {
		if v.Rows <= rows {
			return nil
		}
		v.Index()
		from := 0
		for ; v.Rows-from > rows; from, rows = from+rows, nextRows() {
			v.Slice(&b.view, from, from+rows)
			if err := do(&b.view); err != nil {
				return err
			}
		}
		slot, _ := v.LevelRange(from)
		v.Tail(&b.spare, slot)
		b.spare.Rows = v.Rows - from
		b.decoded, b.spare = b.spare, b.decoded
		return nil
	})
	if err != nil {
		return err
	}
	v.Index()
	return do(v)
}

// Batches is the memory of DecodeBatches.
type Batches struct{ decoded, spare, view vector.Vector }

// dataDecoder appends the slots of a data page to a vector.
type dataDecoder func(h *page.Header, stored []byte, v *vector.Vector) error

// decodePages is DecodeChunk. It calls decoded after each data page, which may remove rows from v.
func decodePages(d *page.Decoder, data dataDecoder, leaf *schema.Column, c *Chunk, v *vector.Vector,
	decoded func() error) error {
	if !v.Like(leaf) {
		return fmt.Errorf("column %s: values cannot be decoded into a vector of column %s: it has another type", leaf.Path(),
			v.Leaf.Path())
	}
	d.Reset(leaf, c.Codec)
	if c.HasDictionary() && c.Pages[len(c.Pages)-1].hasCodes() {
		d.AllCoded(c.Levels - c.Nulls)
	}
	var rows, levels, nulls, slots int64
	for i := range c.Pages {
		p := &c.Pages[i]
		if p.Dictionary != (i == 0 && c.HasDictionary()) {
			return corruptf("column %s: page %d is a second dictionary", leaf.Path(), i)
		}
		before := v.NumLevels()
		if err := decodePageWith(d, data, p, v); err != nil {
			return corruptf("column %s: page %d: %w", leaf.Path(), i, err)
		}
		if p.Dictionary {
			continue
		}
		rows += int64(p.Rows)
		levels += int64(p.Levels)
		nulls += int64(p.Nulls)
		slots += int64(v.NumLevels() - before)
		v.Rows += p.Rows
		if err := decoded(); err != nil {
			return err
		}
	}
	if rows != c.Rows || levels != c.Levels || nulls != c.Nulls || slots != levels {
		return corruptf("column %s: pages have %d rows, %d levels and %d nulls, the chunk table states %d, %d and %d",
			leaf.Path(), rows, levels, nulls, c.Rows, c.Levels, c.Nulls)
	}
	return nil
}

// open returns the header of a page and its stored body, after checking that they match.
func (p *Page) open() (h page.Header, stored []byte, err error) {
	h, n, err := page.ParseHeader(p.Bytes)
	if err != nil {
		return h, nil, corruptf("page header: %w", err)
	}
	stored = p.Bytes[n:]
	switch {
	case len(stored) != h.Compressed || h.NumValues != p.Levels:
		return h, nil, corruptf("the page has %d bytes and %d values, its header states %d and %d", len(stored), p.Levels,
			h.Compressed, h.NumValues)
	case p.Dictionary && h.Type != page.Dictionary, !p.Dictionary && h.Type != page.Data:
		return h, nil, corruptf("unexpected page type %d", h.Type)
	}
	if err := page.CheckCRC(&h, stored); err != nil {
		return h, nil, corruptf("%w", err)
	}
	return h, stored, nil
}

// decodePage decodes one page and compares it with its description.
func decodePage(d *page.Decoder, p *Page, v *vector.Vector) error {
	return decodePageWith(d, d.Page, p, v)
}

func decodePageWith(d *page.Decoder, data dataDecoder, p *Page, v *vector.Vector) error {
	h, stored, err := p.open()
	if err != nil {
		return err
	}
	if p.Dictionary {
		return d.Dictionary(&h, stored)
	}
	first := v.NumLevels()
	if err := data(&h, stored, v); err != nil {
		return err
	}
	rows, present := p.Levels, p.Levels
	if len(v.Rep) > 0 {
		if first < len(v.Rep) && v.Rep[first] != 0 {
			return corruptf("the page does not begin at the start of a row")
		}
		rows = bytes.Count(v.Rep[first:], []byte{0})
	}
	if len(v.Def) > 0 {
		present = vector.CountPresent(v.Def[first:], uint8(v.Leaf.MaxDefinitionLevel()))
	}
	if rows != p.Rows || p.Levels-present != p.Nulls {
		return corruptf("the page has %d rows and %d nulls, the chunk table states %d and %d", rows, p.Levels-present, p.Rows,
			p.Nulls)
	}
	return nil
}
