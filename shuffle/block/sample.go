package block

import (
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
)

// sampledBytes limits the values that EncodedSize encodes.
const sampledBytes = 2 * DefaultPageBytes

// EncodedSize estimates the size of the last page of a chunk if its values are encoded again, with a dictionary of
// their own if that pays.
func EncodedSize(leaf *schema.Column, o Options, c *Chunk) (int64, error) {
	m := measurers.Get().(*measurer) //nolint:errcheck // the pool holds nothing else
	defer measurers.Put(m)
	if err := m.begin(leaf, c); err != nil {
		return 0, err
	}
	p, v := &c.Pages[len(c.Pages)-1], &m.vec
	v.SetLeaf(leaf)
	if err := decodePage(&m.dec, p, v); err != nil {
		return 0, err
	}
	v.Rows = p.Rows
	v.Index()
	size := int64(p.Uncompressed)
	if p.hasCodes() {
		size = int64(p.Levels-p.Nulls) * int64(c.Pages[0].Uncompressed/max(c.Pages[0].Levels, 1))
	}
	rows := min(max(int64(p.Rows)*sampledBytes/max(size, 1), 1), int64(p.Rows))
	var some vector.Vector
	v.Slice(&some, 0, int(rows))
	encoded, err := EncodeChunk(leaf, o, nil, &some)
	defer encoded.Recycle(o.Buffers)
	if err == nil {
		err = Revise(leaf, o, &encoded)
	}
	return encoded.CompressedSize() * int64(p.Rows) / rows, err
}
