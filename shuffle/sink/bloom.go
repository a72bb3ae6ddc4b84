package sink

import (
	"cmp"
	"math"
	"math/bits"
	"slices"
	"sync"

	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/metadata"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
)

// A Bloom filter shows a reader that no row of a row group has a value (BloomFilter.md of the Parquet format). For one
// of a hundred missing values the filter reports that it may exist. The rate is higher in row groups with so many
// different values that the filter would exceed maxBloomBytes. A table can specify other numbers.
const (
	bloomMistakes = 0.01
	maxBloomBytes = 1 << 20
)

// bloomLeaves returns the filters that the table or the job specifies, and those of some more leaves, for the leaves
// that can have one.
func (s *shape) bloomLeaves(conf *model.JobConf, more []int) (filters []model.LeafBloom) {
	var ofTable []model.LeafBloom
	if conf.ToTable != nil {
		ofTable = conf.ToTable.BloomFilters
	}
	for i, leaf := range s.leaves {
		f := model.LeafBloom{Leaf: i}
		k := slices.IndexFunc(ofTable, func(f model.LeafBloom) bool { return f.Leaf == i })
		if k >= 0 {
			f = ofTable[k]
		}
		asked := k >= 0 || slices.Contains(more, i) || slices.Contains(conf.Spec.BloomFilter, leaf.ColumnPath()[0])
		if asked && bloomable(leaf) && hasOwnPath(s.footers.schema, i) {
			filters = append(filters, f)
		}
	}
	// The filters of a row group are in memory together with it, so a table cannot make them larger than that.
	group := max(conf.RowGroupBytes, int64(model.DefaultRowGroupSize))
	for i := range filters {
		f := &filters[i]
		f.Rate = cmp.Or(f.Rate, bloomMistakes)
		most := min(cmp.Or(f.MaxBytes, maxBloomBytes), max(group/int64(len(filters)), maxBloomBytes))
		f.MaxBytes = 1 << (bits.Len64(uint64(most)) - 1) // arrow-go would round up to a power of two
	}
	return filters
}

// hasOwnPath reports whether no other leaf has the path of a leaf, as the column "a.b" and the field b of a do.
// arrow-go assigns filters by their paths, and a filter of another leaf would make readers skip rows.
func hasOwnPath(s *schema.Schema, leaf int) bool {
	path := s.Column(leaf).Path()
	for i := range s.NumColumns() {
		if i != leaf && s.Column(i).Path() == path {
			return false
		}
	}
	return true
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
	var mu sync.Mutex
	return filters, a.crew.Each(len(a.w.bloom), func(i int) error {
		spec := a.w.bloom[i]
		filter, err := filterOf(spec, a.w.leaves[spec.Leaf], &chunks[spec.Leaf])
		if err != nil {
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		filters[a.w.footers.schema.Column(spec.Leaf).Path()] = filter
		return nil
	})
}

// filterOf makes the filter of a chunk.
func filterOf(spec model.LeafBloom, leaf *schema.Column, c *block.Chunk) (metadata.BloomFilterBuilder, error) {
	b := newFilterBuilder(spec, leaf, c.Levels-c.Nulls)
	if err := block.EachValue(leaf, c, b.addValue); err != nil {
		return nil, err
	}
	return b.finish(), nil
}

// maxCounted limits the hashes that are kept to count the different values of a chunk. Half as many need a filter of
// maxBloomBytes already.
const maxCounted = 1 << 20

// filterBuilder makes the filter of a chunk. Its size depends on the number of different values.
type filterBuilder struct {
	spec   model.LeafBloom
	order  page.Order
	hasher metadata.Hasher
	values int64 // of the chunk

	hashes []uint64                    // not in the filter yet
	filter metadata.BloomFilterBuilder // nil until its size is decided
}

func newFilterBuilder(spec model.LeafBloom, leaf *schema.Column, values int64) *filterBuilder {
	b := &filterBuilder{spec: spec, order: page.OrderOf(leaf), values: values,
		hasher: metadata.NewBloomFilter(0, 0, memory.DefaultAllocator).Hasher()}
	if spec.Values > 0 {
		b.begin(spec.Values)
	}
	return b
}

// begin makes the filter for a number of different values.
func (b *filterBuilder) begin(values int64) {
	b.filter = metadata.NewBloomFilterFromNDVAndFPP(uint32(min(values, math.MaxUint32)), b.spec.Rate, b.spec.MaxBytes,
		memory.DefaultAllocator)
}

func (b *filterBuilder) addValue(value []byte) {
	b.hashes = append(b.hashes, b.hasher.Sum64(value))
	for _, equal := range b.order.Equal(value) {
		b.hashes = append(b.hashes, b.hasher.Sum64(equal))
	}
	if len(b.hashes) < maxCounted {
		return
	}
	if b.filter == nil && b.count() > maxCounted/2 {
		b.begin(b.values)
	}
	if b.filter != nil {
		b.filter.InsertBulk(b.hashes)
		b.hashes = b.hashes[:0]
	}
}

// count removes repeated hashes, and returns the number of the others.
func (b *filterBuilder) count() int64 {
	slices.Sort(b.hashes)
	b.hashes = slices.Compact(b.hashes)
	return int64(len(b.hashes))
}

func (b *filterBuilder) finish() metadata.BloomFilterBuilder {
	if b.filter == nil {
		b.begin(b.count())
	}
	b.filter.InsertBulk(b.hashes)
	return b.filter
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
