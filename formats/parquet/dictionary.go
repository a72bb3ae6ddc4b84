package parquet

import (
	"errors"
	"fmt"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/formats/inputerr"
)

// DictionaryValues reads the entries of a column chunk's dictionary and no data pages. ok is false if the footer does
// not guarantee that all data pages are dictionary-coded, or if the dictionary takes more than limit bytes, compressed
// or not. Values are in PLAIN form, byte arrays without their length, in one buffer that belongs to the caller. A
// dictionary may have values that no row uses. For a chunk without rows the result is empty and ok is true.
func (f *File) DictionaryValues(rg, leaf int, limit int64) (values [][]byte, ok bool, err error) {
	return f.dictionary(rg, leaf, limit, true)
}

// DictionaryEntries is DictionaryValues for a chunk that may also have pages with other values.
func (f *File) DictionaryEntries(rg, leaf int, limit int64) (values [][]byte, ok bool, err error) {
	return f.dictionary(rg, leaf, limit, false)
}

func (f *File) dictionary(rg, leaf int, limit int64, complete bool) (values [][]byte, ok bool, err error) {
	if rg < 0 || rg >= len(f.groups) || leaf < 0 || leaf >= f.meta.schema.NumColumns() {
		return nil, false, inputFailure(f.name, fmt.Errorf("there is no column %d in row group %d", leaf, rg))
	}
	info := &f.groups[rg].Leaves[leaf]
	switch {
	case info.NumValues == 0:
		return nil, true, nil
	case !info.HasDict || (complete && !info.AllDict) || info.DictBytes > limit:
		return nil, false, nil
	}
	values, ok, err = f.readDictionary(rg, leaf, limit)
	return values, ok, inputFailure(f.where(rg, leaf), err)
}

func (f *File) readDictionary(rg, leaf int, limit int64) (_ [][]byte, ok bool, err error) {
	defer inputerr.RecoverInto(&err, "reading the dictionary page")
	info := &f.groups[rg].Leaves[leaf]
	buf := make([]byte, info.DictBytes)
	if err := f.readAt(buf, f.meta.groups[rg].chunks[leaf].dictionary); err != nil {
		return nil, false, err
	}
	h, n, err := page.ParseHeader(buf)
	switch {
	case err != nil:
		return nil, false, fmt.Errorf("the dictionary page: %w", err)
	case h.Type != page.Dictionary:
		return nil, false, errors.New("there is no dictionary page at the offset in the footer")
	case h.Compressed > len(buf)-n:
		return nil, false, fmt.Errorf("a dictionary page of %d bytes does not fit in the %d bytes before the data pages",
			h.Compressed, len(buf)-n)
	case int64(h.Uncompressed) > limit:
		return nil, false, nil
	}
	col := f.meta.schema.Column(leaf)
	body := buf[n : n+h.Compressed]
	if err := errors.Join(checkDictionary(col, &h), page.CheckCRC(&h, body)); err != nil {
		return nil, false, err
	}
	var d page.Decoder
	d.Reset(col, page.Codec(info.Codec))
	if err := d.Dictionary(&h, body); err != nil {
		return nil, false, err
	}
	entries := d.Entries()
	values := make([][]byte, entries.N)
	for i := range values {
		values[i] = entries.Values.At(i)
	}
	return values, true, nil
}
