package parquet

import (
	"errors"
	"fmt"

	"github.com/apache/arrow-go/v18/parquet"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/inputerr"
	"github.com/sluice-engine/sluice/internal/thrift"
)

// StoredPage is a page in its stored form, with its statistics.
type StoredPage struct {
	Header page.Header
	// Bytes has the stored header and body. The body is the last Header.Compressed bytes.
	Bytes []byte
	Rows  int // 0 for a dictionary
	Nulls int // levels without a value
	NaNs  page.NaNs
	Bounds
}

// Bounds are the smallest and the largest value of a page or column chunk, from the file's statistics.
type Bounds struct {
	Min, Max []byte // in PLAIN form, byte arrays without their length; both are nil if unknown
	Loose    bool   // the bounds may have been shortened, so that they are not values
}

// errNotPlainly ends the reading of a chunk whose pages cannot be copied unchanged.
var errNotPlainly = errors.New("its pages cannot be copied unchanged")

// Stored calls visit with the pages of column chunk leaf of row group rg, in order and still compressed. It checks
// their CRCs. take allocates buffers for the pages, with room for n bytes each; visit may write to them.
//
// Stored decodes levels only if nothing else provides the number of rows and nulls: for a repeated leaf, and for a leaf
// with nulls and without a page index. ok is false if the pages cannot be copied unchanged: they have version 2 or a
// rare encoding, begin within a row, or are empty. visit may have been called before that is known.
func (r *LeafReader) Stored(f *File, rg, leaf int, take func(n int) []byte,
	visit func(p *StoredPage) error) (ok bool, err error) {
	if err := r.Open(f, rg, leaf); err != nil {
		return false, err
	}
	own := r.src.buf
	defer func() { r.src.buf, r.src.take = own, nil }()
	r.src.take = take
	err = r.stored(visit)
	if errors.Is(err, errNotPlainly) {
		return false, nil
	}
	return err == nil, inputFailure(f.where(rg, leaf), err)
}

func (r *LeafReader) stored(visit func(p *StoredPage) error) (err error) {
	defer inputerr.RecoverInto(&err, "reading the column's pages")
	info := &r.file.groups[r.rg].Leaves[r.leaf]
	repeated := r.col.MaxRepetitionLevel() > 0
	wrongCount := !repeated && info.NumValues != r.rowsLeft
	if wrongCount || info.NumValues == 0 {
		return errNotPlainly
	}
	floating := page.OrderOf(r.col).Floating()
	index, err := r.file.pageIndex(r.rg, r.leaf)
	if err != nil {
		return err
	}
	nullsUnknown := index == nil && info.NullCount != 0 && r.col.MaxDefinitionLevel() > 0
	count := repeated || nullsUnknown
	for n := 0; r.src.left() > 0; {
		h, body, err := r.src.next()
		if err != nil {
			return err
		}
		p := StoredPage{Header: h, Bytes: r.src.buf[r.src.last:r.src.from:r.src.from]}
		// Whether the page index has entries for empty pages depends on the writer.
		if r.src.empty || !r.storedPlainly(&p.Header) {
			return errNotPlainly
		}
		if floating {
			if p.NaNs, err = r.nans(&p.Header, body); err != nil {
				return err
			}
		}
		if h.Type == page.Data {
			p.Rows = h.NumValues
			if index != nil {
				if n == len(index) || index[n].nulls > h.NumValues {
					return errNotPlainly // the index is wrong, but the pages can still be correct
				}
				p.Nulls = index[n].nulls
				p.Bounds = r.pageBounds(&index[n])
				n++
			}
			if count {
				var atRow bool
				if p.Rows, p.Nulls, atRow, err = r.dec.Count(&h, body, &r.buf); err != nil {
					return err
				}
				if !atRow {
					return errNotPlainly
				}
			}
		}
		if err := visit(&p); err != nil {
			return err
		}
	}
	return nil
}

// pageBounds returns the bounds of a page. A page index does not state which of its byte arrays are shortened.
func (r *LeafReader) pageBounds(p *pageFacts) Bounds {
	b := r.file.bounds(r.rg, r.leaf, p.min, p.max)
	if b.Min != nil && vector.Width(r.col) == 0 {
		b.Min, b.Max = page.Shortened(b.Min, b.Max)
		b.Loose = true
	}
	return b
}

// nans counts the NaN in a page of floating point values. Most writers exclude NaN from the bounds and do not report
// them, so the values are decoded, unless the footer reports that there is no NaN. Dictionary codes are decoded only if
// the dictionary has a NaN.
func (r *LeafReader) nans(h *page.Header, body []byte) (page.NaNs, error) {
	switch {
	case h.Type == page.Dictionary:
		if err := r.dec.Dictionary(h, body); err != nil {
			return page.NaNs{}, err
		}
		if r.dec.LoneMinusZero() {
			return page.NaNs{}, errNotPlainly // see page.Order.AppendOtherZero
		}
		return page.NaNs{}, nil
	case r.file.groups[r.rg].Leaves[r.leaf].NoNaN:
		return page.NaNs{Counted: true}, nil
	}
	n, err := r.dec.CountNaNs(h, body, &r.buf)
	return page.NaNs{Count: n, Counted: err == nil}, err
}

// storedPlainly reports whether Sluice could have written the page, and replaces deprecated names of its encoding.
func (r *LeafReader) storedPlainly(h *page.Header) bool {
	switch {
	case h.Type == page.Dictionary:
		h.Encoding = parquet.Encodings.Plain
		return true
	case h.Type != page.Data, r.col.MaxDefinitionLevel() > 0 && h.DefEncoding != parquet.Encodings.RLE,
		r.col.MaxRepetitionLevel() > 0 && h.RepEncoding != parquet.Encodings.RLE:
		return false
	case h.Encoding == parquet.Encodings.PlainDict:
		h.Encoding = parquet.Encodings.RLEDict
	}
	return h.Encoding == parquet.Encodings.Plain || h.Encoding == parquet.Encodings.RLEDict
}

// pageFacts are the entries of a page index for one data page.
type pageFacts struct {
	nulls    int
	min, max []byte
}

// maxPageIndex limits the size of a ColumnIndex that is read.
const maxPageIndex = 16 << 20

// pageIndex reads the ColumnIndex of a chunk of a flat leaf. It returns nil if the index is missing, is damaged or has
// no null counts: the pages can be read without it.
func (f *File) pageIndex(rg, leaf int) ([]pageFacts, error) {
	chunk, info := &f.meta.groups[rg].chunks[leaf], &f.groups[rg].Leaves[leaf]
	at, n := chunk.index, chunk.indexBytes
	if at <= 0 || n <= 0 || n > maxPageIndex || at > f.size-n {
		return nil, nil
	}
	b := make([]byte, n)
	if err := f.readAt(b, at); err != nil {
		return nil, err
	}
	facts, err := parseColumnIndex(b)
	if err != nil {
		return nil, nil //nolint:nilerr // see above
	}
	nulls := int64(0)
	for i := range facts {
		nulls += int64(facts[i].nulls)
	}
	if nulls != max(info.NullCount, 0) {
		return nil, nil
	}
	return facts, nil
}

// Bounds returns the bounds of a column chunk.
func (f *File) Bounds(rg, leaf int) Bounds {
	info := &f.groups[rg].Leaves[leaf]
	return f.bounds(rg, leaf, info.Min, info.Max)
}

// bounds returns no bounds if they are longer than those of Sluice, or if parquet.thrift defines no meaning for
// them: without a ColumnOrder, and for types that have no order.
func (f *File) bounds(rg, leaf int, lo, hi []byte) Bounds {
	info := &f.groups[rg].Leaves[leaf]
	col := f.meta.schema.Column(leaf)
	width := vector.Width(col)
	switch {
	case lo == nil || hi == nil || max(len(lo), len(hi)) > page.OrderOf(col).BoundBytes(width),
		width > 0 && (len(lo) != width || len(hi) != width), !f.meta.ordered, !page.OrderOf(col).Known():
		return Bounds{}
	}
	if order := page.OrderOf(col); order.Floating() {
		lo, hi = order.Numbers(lo, hi)
		if lo == nil {
			return Bounds{}
		}
	}
	stats := &f.meta.groups[rg].chunks[leaf].statistics
	if stats.rejected || f.meta.rules[leaf].rejects(lo, hi) { // the same code has compared the values of the pages
		return Bounds{}
	}
	inexactText := width == 0 && (!info.MinExact || !info.MaxExact)
	return Bounds{Min: lo, Max: hi, Loose: stats.minCut || stats.maxCut || inexactText}
}

// Fields of ColumnIndex in parquet.thrift.
const (
	indexNullPages  = 1
	indexMinValues  = 2
	indexMaxValues  = 3
	indexNullCounts = 5
)

// parseColumnIndex returns nil if the index has no null counts, which are optional.
func parseColumnIndex(b []byte) ([]pageFacts, error) {
	r := &thrift.Reader{B: b}
	var (
		empty     []bool
		nulls     []int64
		low, high [][]byte
	)
	for id, typ := r.Field(0); typ != thrift.Stop; id, typ = r.Field(id) {
		switch {
		case typ != thrift.List:
			r.Skip(typ)
		case id == indexNullPages:
			empty = listOf(r, thrift.True, func() bool { return r.Byte() == thrift.True })
		case id == indexMinValues:
			low = listOf(r, thrift.Binary, r.Bytes)
		case id == indexMaxValues:
			high = listOf(r, thrift.Binary, r.Bytes)
		case id == indexNullCounts:
			nulls = listOf(r, thrift.I64, r.Number)
		default:
			r.Skip(typ)
		}
	}
	n := len(empty)
	switch {
	case r.Err != nil:
		return nil, r.Err
	case len(low) != n, len(high) != n, nulls != nil && len(nulls) != n:
		return nil, fmt.Errorf("lists of %d, %d, %d and %d pages", n, len(low), len(high), len(nulls))
	case nulls == nil:
		return nil, nil
	}
	facts := make([]pageFacts, n)
	for i := range facts {
		if nulls[i] < 0 || nulls[i] > page.MaxLevels {
			return nil, fmt.Errorf("a page of %d nulls", nulls[i])
		}
		facts[i].nulls = int(nulls[i])
		if !empty[i] {
			facts[i].min, facts[i].max = low[i], high[i]
		}
	}
	return facts, nil
}

// listOf parses a list whose elements have the Thrift type typ.
func listOf[T any](r *thrift.Reader, typ byte, read func() T) []T {
	n := r.List(typ)
	out := make([]T, 0, n)
	for i := 0; i < n && r.Err == nil; i++ {
		out = append(out, read())
	}
	return out
}
