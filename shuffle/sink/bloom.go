package sink

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/metadata"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/shuffle/block"
)

// A Bloom filter shows a reader that no row of a row group has a value (BloomFilter.md of the Parquet format). For one
// of a hundred missing values the filter reports that it may exist. The rate is higher in row groups with so many
// different values that the filter would exceed maxBloomBytes.
const (
	bloomMistakes = 0.01
	maxBloomBytes = 1 << 20
)

// bloomLeaves returns the leaves of some columns that can have a filter.
func (w *Writer) bloomLeaves(columns []string) (leaves []int) {
	for i, leaf := range w.leaves {
		if bloomable(leaf) && slices.Contains(columns, leaf.ColumnPath()[0]) {
			leaves = append(leaves, i)
		}
	}
	return leaves
}

// maxDecimal is the highest precision of decimals that DuckDB reads as decimals.
const maxDecimal = 38

// bloomable reports whether readers search for a value of the leaf by the hash of its stored bytes. DuckDB reads 16-bit
// floats and decimals of more than 38 digits as other types and hashes those: it would skip rows that have the value.
func bloomable(leaf *schema.Column) bool {
	switch t := leaf.LogicalType().(type) {
	case schema.Float16LogicalType, schema.IntervalLogicalType:
		return false
	case schema.DecimalLogicalType:
		return t.Precision() <= maxDecimal
	}
	return leaf.PhysicalType() != parquet.Types.Boolean
}

// filters makes the Bloom filters of a row group, by the path of their leaf in the file. It decodes the chunks, because
// their pages may come from other processes.
func (a *assembler) filters(chunks []block.Chunk) (map[string]metadata.BloomFilterBuilder, error) {
	if len(a.w.bloom) == 0 {
		return nil, nil
	}
	filters := make(map[string]metadata.BloomFilterBuilder, len(a.w.bloom))
	var d page.Decoder
	for _, i := range a.w.bloom {
		v := vector.New(a.w.leaves[i])
		if err := block.DecodeChunk(&d, v.Leaf, &chunks[i], v); err != nil {
			return nil, err
		}
		filters[a.w.footers.schema.Column(i).Path()] = bloomFilter(v)
	}
	return filters, nil
}

// bloomFilter returns a filter for the values of a vector. Its size depends on the number of different values.
func bloomFilter(v *vector.Vector) metadata.BloomFilterBuilder {
	hasher := metadata.NewBloomFilter(0, 0, memory.DefaultAllocator).Hasher()
	order := page.OrderOf(v.Leaf)
	var hashes []uint64
	add := func(b []byte) {
		hashes = append(hashes, hasher.Sum64(b))
		for _, equal := range order.Equal(b) {
			hashes = append(hashes, hasher.Sum64(equal))
		}
	}
	if dict := v.Values.Dict; dict != nil {
		for k := range dict.N {
			add(dict.Values.At(k))
		}
	} else {
		for i := range v.NumLevels() {
			if v.Present(i) {
				add(v.Values.At(i))
			}
		}
	}
	slices.Sort(hashes)
	hashes = slices.Compact(hashes)
	f := metadata.NewBloomFilterFromNDVAndFPP(uint32(len(hashes)), bloomMistakes, maxBloomBytes, memory.DefaultAllocator)
	f.InsertBulk(hashes)
	return f
}

// writeFilters writes the filters of a row group after it, and adds them to the footer. arrow-go does this for each row
// group separately.
func (o *outFile) writeFilters(filters map[string]metadata.BloomFilterBuilder) error {
	if len(filters) == 0 {
		return nil
	}
	group := metadata.NewFileMetadataBuilder(o.footer.common.schema, writerProperties(), nil).AppendRowGroup()
	chunks := make([]*metadata.ColumnChunkMetaDataBuilder, o.footer.common.schema.NumColumns())
	for i := range chunks {
		chunks[i] = group.NextColumnChunk()
	}
	var b metadata.FileBloomFilterBuilder
	b.AppendRowGroup(group, filters)
	if err := b.WriteTo(counted{o}); err != nil {
		return err
	}
	metas := o.footer.metas[len(o.footer.metas)-len(chunks):]
	for i, c := range chunks {
		if md := c.Contents().MetaData; md.IsSetBloomFilterOffset() {
			metas[i].filterAt, metas[i].filterLength = md.GetBloomFilterOffset(), int64(md.GetBloomFilterLength())
		}
	}
	return nil
}
