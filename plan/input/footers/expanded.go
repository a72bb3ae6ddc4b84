package footers

import "github.com/sluice-engine/sluice/formats/parquet"

// Expanded is the memory that the rows of Parquet files can take, which can be far above their stored size.
type Expanded struct {
	// Bytes is the sum of parquet.Size.Expanded over all column chunks, and Widest over the largest one of each row group.
	Bytes, Widest int64
	// ListCodes is the sum, over all row groups, of the most elements that a leaf of lists has as codes.
	ListCodes int64
}

// maxCodeBytes is the most that a code takes in a page with its levels. Plain numbers and texts take more.
const maxCodeBytes = 3

// add adds the row groups of a file.
func (e *Expanded) add(f *parquet.File) {
	for rg := range f.NumRowGroups() {
		g := f.RowGroup(rg)
		widest, codes := int64(0), int64(0)
		for l := range g.Leaves {
			size := f.FooterSize(rg, l).Expanded
			e.Bytes += size
			widest = max(widest, size)
			if leaf := &g.Leaves[l]; leaf.NumValues > g.Rows && leaf.Uncompressed/maxCodeBytes < leaf.NumValues {
				codes = max(codes, leaf.NumValues)
			}
		}
		e.Widest += widest
		e.ListCodes += codes
	}
}

// join adds other files.
func (e *Expanded) join(other Expanded) {
	e.Bytes += other.Bytes
	e.Widest += other.Widest
	e.ListCodes += other.ListCodes
}
