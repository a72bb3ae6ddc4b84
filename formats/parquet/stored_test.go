package parquet

import (
	"encoding/binary"
	"math"
	"testing"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
)

// TestStoredPagesReportNaN reads pages of a writer that leaves NaN out of its bounds and does not count them.
func TestStoredPagesReportNaN(t *testing.T) {
	root := schema.MustGroup(schema.NewGroupNode("schema", arrowparquet.Repetitions.Required,
		schema.FieldList{schema.NewFloat64Node("x", arrowparquet.Repetitions.Optional, -1)}, -1))
	sc := schema.NewSchema(root)
	const repeats = 20 // enough for a dictionary to be worth it
	minusZero := math.Copysign(0, -1)
	for name, c := range map[string]struct {
		values []float64
		coded  bool
		want   page.NaNs
		taken  bool
	}{
		"plain": {[]float64{1, math.NaN(), 5, math.NaN()}, false, page.NaNs{Count: 2 * repeats, Counted: true},
			true},
		"plain, no NaN": {[]float64{1, 5}, false, page.NaNs{Counted: true}, true},
		"codes": {[]float64{1, math.NaN(), 5, math.NaN()}, true, page.NaNs{Count: 2 * repeats, Counted: true},
			true},
		"codes, no NaN":     {[]float64{1, 5, 1}, true, page.NaNs{Counted: true}, true},
		"codes of one zero": {[]float64{1, minusZero}, true, page.NaNs{}, false},
	} {
		t.Run(name, func(t *testing.T) {
			v := vector.New(sc.Column(0))
			for range repeats {
				for _, x := range c.values {
					v.Append(0, 1, binary.LittleEndian.AppendUint64(nil, math.Float64bits(x)))
				}
			}
			v.Append(0, 0, nil)
			f, err := openBytes(writeFile(t, sc, arrowparquet.NewWriterProperties(arrowparquet.WithDictionaryDefault(c.coded)),
				[][]*vector.Vector{{v}}))
			if err != nil {
				t.Fatal(err)
			}
			var got page.NaNs
			taken, err := new(LeafReader).Stored(f, 0, 0, Copying{MaxPageBytes: 1 << 20},
				func(p *StoredPage) error {
					if p.Header.Type == page.Data {
						got = p.NaNs
					}
					return nil
				})
			if err != nil || taken != c.taken || got != c.want {
				t.Errorf("taken %t with %+v, want %t with %+v; %v", taken, got, c.taken, c.want, err)
			}
		})
	}
}
