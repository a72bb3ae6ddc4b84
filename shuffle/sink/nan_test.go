package sink

import (
	"encoding/binary"
	"math"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/metadata"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/shuffle/block"
)

// TestNaNIsWithinNoBounds writes chunks of doubles. Readers that order NaN above all numbers must not skip a chunk
// because of its maximum.
func TestNaNIsWithinNoBounds(t *testing.T) {
	root := schema.MustGroup(schema.NewGroupNode("schema", parquet.Repetitions.Required,
		schema.FieldList{schema.NewFloat64Node("x", parquet.Repetitions.Required, -1)}, -1))
	for name, c := range map[string]struct {
		values    []float64
		uncounted bool // as in a map output of an older version
		bounds    bool
		nans      int64 // -1: not reported
	}{
		"numbers":   {[]float64{1, 2, 2}, false, true, 0},
		"with NaN":  {[]float64{1, math.NaN(), 2}, false, false, 1},
		"all NaN":   {[]float64{math.NaN(), math.NaN()}, false, false, 2},
		"uncounted": {[]float64{1, 2, 2}, true, false, -1},
	} {
		t.Run(name, func(t *testing.T) {
			conf := testConfig(t)
			conf.Schema = schema.NewSchema(root)
			v := vector.New(conf.Schema.Column(0))
			for _, f := range c.values {
				v.Append(0, 0, binary.LittleEndian.AppendUint64(nil, math.Float64bits(f)))
			}
			chunk := chunkOf(t, block.Options{}, v)
			if c.uncounted {
				for i := range chunk.Pages {
					chunk.Pages[i].NaNs = page.NaNs{}
				}
			}
			f := &footer{}
			var err error
			if f.common, err = newFooters(conf.Schema, nil); err != nil {
				t.Fatal(err)
			}
			f.addChunk(&chunk, 4)
			f.addGroup(chunk.Rows)
			md, err := metadata.NewFileMetaData(f.bytes(100), nil)
			if err != nil {
				t.Fatal(err)
			}
			m := md.RowGroups[0].Columns[0]
			if s := m.MetaData.Statistics; s.IsSetMin() != c.bounds || s.IsSetMaxValue() != c.bounds ||
				s.IsSetMinValue() != c.bounds || m.ColumnIndexOffset != nil != c.bounds {
				t.Errorf("statistics %v, column index %t", s, m.ColumnIndexOffset != nil)
			}
			got := int64(-1)
			if n := m.MetaData.Statistics.NanCount; n != nil {
				got = *n
			}
			if got != c.nans {
				t.Errorf("nan_count %d, want %d", got, c.nans)
			}
		})
	}
}
