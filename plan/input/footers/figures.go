package footers

import (
	"slices"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// footerQuestion has the properties of a job that decide what it needs from a footer.
type footerQuestion struct {
	renames         model.Renames
	sortBy          []string
	descends        bool
	spanned         []string // the columns of figures.spans
	skipDirectories bool
}

func (o *Options) footerQuestion() footerQuestion {
	q := footerQuestion{sortBy: o.Job.SortColumns(), descends: descends(o.Job),
		skipDirectories: o.inOutput || o.Job.Prefer == model.PreferFile || o.Job.InPlace()}
	if !o.inOutput {
		q.renames, q.spanned = o.Job.Renames(), spannedColumns(o.Job)
	}
	return q
}

// figures are the part of one Parquet file in the fields of Input and Kind.
type figures struct {
	leafBytes, decodedBytes []int64
	values                  []LeafValues
	firstValues             [][]byte // by row group
	spans                   [][]span // by row group and column
	overlaps                []Overlap
	codecs                  parquet.CodecUse
	hasLargeChunk           bool
	widestBytes             int64
	expanded                Expanded
	expansion               float64
}

// figuresOf returns the figures of a file whose columns are renamed. They do not refer to its footer.
func (q *footerQuestion) figuresOf(f *parquet.File, found parquet.Found, directories *directoryCheck) *figures {
	leaves := f.Schema().NumColumns()
	own := &figures{leafBytes: make([]int64, leaves), decodedBytes: make([]int64, leaves), values: valuesOf(f),
		overlaps: directories.differing(f, found.RelPath), codecs: parquet.CodecUse{}, expansion: expansionOf(f)}
	own.codecs.Add(f, found.Path)
	own.expanded.add(f)
	sortLeaf := -1
	if len(q.sortBy) > 0 {
		sortLeaf = parquet.LeafIndex(f.Schema(), q.sortBy[0])
	}
	for rg := range f.NumRowGroups() {
		widest := int64(0)
		for l, leaf := range f.RowGroup(rg).Leaves {
			own.leafBytes[l] += leaf.Compressed
			own.decodedBytes[l] += f.DecodedBytes(rg, l)
			widest = max(widest, leaf.Uncompressed)
		}
		own.hasLargeChunk = own.hasLargeChunk || widest > LargeChunk
		own.widestBytes += widest
		if sortLeaf >= 0 {
			own.firstValues = append(own.firstValues, slices.Clone(f.FirstValue(rg, sortLeaf, q.descends)))
		}
		if len(q.spanned) > 0 {
			ofColumn := func(name string) span { return spanOf(f, rg, name, found.RelPath) }
			own.spans = append(own.spans, lists.Of(q.spanned, ofColumn))
		}
	}
	return own
}
