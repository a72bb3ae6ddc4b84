package parquet

import (
	"errors"
	"fmt"
	"math"
	"math/bits"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/compress"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
)

// checkFooter checks every number that a reader of the file relies on, and fills f.groups.
func (f *File) checkFooter() error {
	f.groups = make([]RowGroup, len(f.meta.groups))
	total := int64(0)
	for i := range f.meta.groups {
		if err := f.checkRowGroup(i); err != nil {
			return fmt.Errorf("corrupt footer: row group %d: %w", i, err)
		}
		if f.groups[i].Rows > math.MaxInt64-total {
			return fmt.Errorf("corrupt footer: row group %d: the row counts overflow", i)
		}
		total += f.groups[i].Rows
	}
	if total != f.meta.rows && f.meta.rows != 0 { // some writers leave it at 0
		return fmt.Errorf("corrupt footer: the file claims %d rows but its row groups hold %d", f.meta.rows, total)
	}
	return nil
}

// checkSchema refuses schemas that arrow-go accepts but that later steps cannot handle.
func checkSchema(sc *schema.Schema) error {
	if sc.NumColumns() == 0 {
		return fmt.Errorf("the file has no columns")
	}
	for i := range sc.NumColumns() {
		leaf := sc.Column(i)
		n := int64(-1)
		if leaf.PhysicalType() == parquet.Types.FixedLenByteArray {
			n = int64(leaf.TypeLength())
		}
		if leaf.MaxDefinitionLevel() > vector.MaxLevel || leaf.MaxRepetitionLevel() > vector.MaxLevel {
			return fmt.Errorf("column %s is nested too deep: more than %d levels", leaf.Path(), vector.MaxLevel)
		}
		if n == 0 || n > maxFixedWidth {
			return fmt.Errorf("column %s has fixed-length values of %d bytes; 1 to %d are supported", leaf.Path(), n,
				maxFixedWidth)
		}
	}
	return nil
}

func (f *File) checkRowGroup(i int) error {
	rg := &f.meta.groups[i]
	sc := f.meta.schema
	switch {
	case rg.rows < 0:
		return fmt.Errorf("it claims %d rows", rg.rows)
	case len(rg.chunks) != sc.NumColumns():
		return fmt.Errorf("it has %d column chunks where the schema has %d columns", len(rg.chunks), sc.NumColumns())
	}
	g := RowGroup{Rows: rg.rows, Leaves: make([]LeafInfo, sc.NumColumns())}
	for j := range rg.chunks {
		info, err := f.checkChunk(rg.rows, j, &rg.chunks[j])
		if err != nil {
			return fmt.Errorf("column %s: %w", sc.Column(j).Path(), err)
		}
		// Column chunks may overlap, so the sum is not limited by the file's size.
		if info.Compressed > math.MaxInt64-g.Bytes {
			return fmt.Errorf("the sizes of its column chunks overflow")
		}
		g.Bytes += info.Compressed
		g.Leaves[j] = info
	}
	f.groups[i] = g
	return nil
}

// checkChunk checks one column chunk against its row group, its leaf and the file.
func (f *File) checkChunk(rows int64, index int, k *storedChunk) (LeafInfo, error) {
	leaf, rule := f.meta.schema.Column(index), &f.meta.rules[index]
	switch {
	case k.encrypted:
		return LeafInfo{}, errEncrypted
	case k.file != "":
		return LeafInfo{}, fmt.Errorf("its data is in another file (%q), which is not supported", k.file)
	case k.seen&requiredOfChunk != requiredOfChunk:
		return LeafInfo{}, errors.New("its metadata is missing or incomplete")
	case k.physical != leaf.PhysicalType():
		return LeafInfo{}, fmt.Errorf("the chunk is of type %s but the schema specifies %s", k.physical, leaf.PhysicalType())
	case k.values < 0 || k.compressed < 0 || k.uncompressed < 0:
		return LeafInfo{}, fmt.Errorf("negative sizes: %d values, %d bytes, %d bytes uncompressed", k.values, k.compressed,
			k.uncompressed)
	case leaf.MaxRepetitionLevel() == 0 && k.values != rows, leaf.MaxRepetitionLevel() > 0 && k.values < rows:
		return LeafInfo{}, fmt.Errorf("it holds %d values but its row group %d rows", k.values, rows)
	case rows == 0 && k.values > 0:
		return LeafInfo{}, fmt.Errorf("it holds %d values but its row group no rows", k.values)
	}
	info := LeafInfo{Compressed: k.compressed, Uncompressed: k.uncompressed, NumValues: k.values, Codec: k.codec,
		NullCount: -1}
	if info.NumValues == 0 {
		return info, nil // nothing is read; some writers leave the offsets at 0
	}
	if info.Codec < 0 || info.Codec > 255 || !page.Codec(info.Codec).Readable() {
		return info, fmt.Errorf("compression %s is not supported; rewrite the file with zstd, snappy, gzip, lz4_raw or none",
			codecName(info.Codec))
	}
	start, err := f.checkRange(k)
	if err != nil {
		return info, err
	}
	if start < k.data {
		info.HasDict = true
		info.DictBytes = k.data - start
		info.AllDict = k.allDictionary()
	}
	if k.min != nil && k.max != nil && rule.order.Floating() {
		k.min, k.max = rule.order.Numbers(k.min, k.max)
		info.NoNaN = k.nans == 0
	}
	if rule.rejects(k.min, k.max) {
		k.statistics = statistics{rejected: true, nulls: k.nulls, nans: k.nans}
	}
	info.Min = k.min
	info.Max = k.max
	info.MinExact = k.minExact
	info.MaxExact = k.maxExact
	if k.nulls >= 0 && k.nulls <= info.NumValues {
		info.NullCount = k.nulls
	}
	return info, nil
}

// checkRange checks that the chunk is between the magic bytes and the footer, and returns its start.
func (f *File) checkRange(k *storedChunk) (int64, error) {
	start := k.start()
	end, carry := bits.Add64(uint64(start), uint64(k.compressed), 0)
	switch {
	case start < int64(len(magic)) || carry != 0 || end > uint64(f.dataEnd):
		return 0, fmt.Errorf(
			"its %d bytes at offset %d are not between the beginning of the file and its footer at %d; the file is truncated or corrupt",
			k.compressed, start, f.dataEnd)
	case uint64(k.data) >= end:
		return 0, fmt.Errorf("its data pages at %d are outside its %d bytes at %d", k.data, k.compressed, start)
	}
	return start, nil
}

// codecName returns the name of a codec, or its number if parquet.thrift does not define it.
func codecName(c compress.Compression) string {
	if c == compress.Codecs.Lzo {
		return "LZO"
	}
	return fmt.Sprintf("number %d", int(c))
}
