package parquet

// bloomFilterOffset is the number of this field in ColumnMetaData.
const bloomFilterOffset = 14

// BloomLeaves returns the leaves that have a Bloom filter in some row group, in ascending order. One row group
// suffices, because parquet-java omits the filter of a chunk whose dictionary has all values.
func (f *File) BloomLeaves() (leaves []int) {
	for leaf := range f.meta.schema.NumColumns() {
		for rg := range f.meta.groups {
			if f.meta.groups[rg].chunks[leaf].seen&(1<<bloomFilterOffset) != 0 {
				leaves = append(leaves, leaf)
				break
			}
		}
	}
	return leaves
}
