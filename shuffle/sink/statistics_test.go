package sink

import (
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/shuffle/block"
)

func TestLongTextsHaveBounds(t *testing.T) {
	const rows = 300
	for _, length := range []int{65, 300, page.MaxExactBytes, page.MaxExactBytes + 1} {
		text := func(row int) string { return fmt.Sprintf("%04d", row) + strings.Repeat("x", length-4) }
		// Without SmallBytes the pages have no bounds in their headers, like those of earlier versions.
		for _, o := range []block.Options{{Codec: page.Snappy}, {Codec: page.Snappy, SmallBytes: block.DefaultSmallBytes}} {
			for _, pieces := range []int{1, 3} {
				c := oneColumn(t, schema.NewByteArrayNode("s", parquet.Repetitions.Required, -1))
				var chunks []block.Chunk
				for i := range pieces {
					v := vector.New(c.Schema.Column(0))
					for row := range rows {
						v.Append(0, 0, []byte(text(i*rows+row)))
					}
					v.Index()
					chunks = append(chunks, chunkOf(t, o, v))
				}
				chunk := fileOf(t, c, chunks...).MetaData().RowGroups[0].Columns[0]
				s := chunk.MetaData.Statistics
				lo, hi := text(0), text(pieces*rows-1)
				exact := length <= page.MaxExactBytes
				if !exact {
					lo, hi = lo[:80], hi[:79]+"y"
				}
				if string(s.MinValue) != lo || string(s.MaxValue) != hi || s.GetIsMinValueExact() != exact ||
					s.GetIsMaxValueExact() != exact || !chunk.IsSetColumnIndexOffset() {
					t.Errorf("%d bytes in %d pieces: from %.90s to %.90s", length, pieces, s.MinValue, s.MaxValue)
				}
			}
		}
	}
}
