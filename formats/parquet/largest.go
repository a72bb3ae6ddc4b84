package parquet

import "github.com/sluice-engine/sluice/columns/page"

// A value of hugeBytes is a batch, a page and a block of text by itself, and each step has a copy of it. A sort or text
// output then takes as much memory as for a page of hugeCopies times its size.
const (
	hugeBytes  = 8 << 20
	hugeCopies = 5
)

// LargestPage returns the most memory that a page of a column chunk needs while it is decoded. It reads only the
// headers of the pages, and at most a number of them.
func (f *File) LargestPage(rg, leaf, pages int) (largest int64, err error) {
	info := &f.groups[rg].Leaves[leaf]
	if info.NumValues == 0 {
		return 0, nil
	}
	var d page.Decoder
	d.Quirks = f.meta.quirks
	d.Reset(f.meta.schema.Column(leaf), page.Codec(info.Codec))
	var s pageSource
	if err := s.openHeaders(f, rg, leaf); err != nil {
		return 0, inputFailure(f.where(rg, leaf), err)
	}
	for ; pages > 0 && s.left() > 0; pages-- {
		h, n, err := s.peek()
		if err != nil {
			return 0, inputFailure(f.where(rg, leaf), err)
		}
		largest = max(largest, int64(d.PeakBytes(&h)))
		if value := int64(h.Uncompressed / max(h.NumValues, 1)); value >= hugeBytes {
			largest = max(largest, hugeCopies*value)
		}
		s.skipPage(&h, n)
	}
	return largest, nil
}
