package sink

import (
	"encoding/binary"
	"math"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/metadata"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/shuffle/block"
)

func flatSchema(fields ...schema.Node) *schema.Schema {
	return schema.NewSchema(schema.MustGroup(schema.NewGroupNode("schema", parquet.Repetitions.Required, fields, -1)))
}

func TestSortingColumnsEndBeforeATypeWithAnotherOrder(t *testing.T) {
	optional := parquet.Repetitions.Optional
	c := Config{Schema: flatSchema(schema.NewInt64Node("a", optional, -1), schema.NewInt64Node("b", optional, -1),
		schema.NewInt96Node("time", optional, -1), schema.NewByteArrayNode("size", optional, -1),
		schema.NewByteArrayNode("city", optional, -1))}
	err := c.KeyValue.Append("pandas", `{"index_columns":[],"columns":[
		{"name":"size","field_name":"size","pandas_type":"categorical","metadata":{"ordered":true}},
		{"name":"city","field_name":"city","pandas_type":"categorical","metadata":{"ordered":false}}]}`)
	if err != nil {
		t.Fatal(err)
	}
	for second, want := range map[string]int{"time": 1, "size": 1, "city": 3} {
		c.Conf.SortBy = []string{"b", second, "a"}
		if got := sortingColumns(&c); len(got) != want || got[0].Leaf != 1 {
			t.Errorf("%q: got %v, want %d columns", c.Conf.SortBy, got, want)
		}
	}
}

func TestADisputedFloatRemovesTheOrderOfAllRowGroups(t *testing.T) {
	c := Config{Schema: flatSchema(schema.NewFloat64Node("x", parquet.Repetitions.Required, -1))}
	c.Conf.SortBy = []string{"x"}
	common, err := newFooters(c.Schema, nil)
	if err != nil {
		t.Fatal(err)
	}
	minusZero := math.Copysign(0, -1)
	for _, test := range []struct {
		groups [][]float64
		want   int
	}{
		{[][]float64{{-1, 0, 0}, {0, math.Inf(1)}}, 1},
		{[][]float64{{-1, minusZero}, {1}}, 1},
		{[][]float64{{-1, 0}, {minusZero, 1}}, 0},
		{[][]float64{{1, 2}, {3, math.NaN()}}, 0},
	} {
		f := &footer{common: common, sorted: fileSorting{columns: sortingColumns(&c)}}
		for _, values := range test.groups {
			v := vector.New(c.Schema.Column(0))
			for _, x := range values {
				v.Append(0, 0, binary.LittleEndian.AppendUint64(nil, math.Float64bits(x)))
			}
			chunks := []block.Chunk{chunkOf(t, block.Options{}, v)}
			if err := f.sorted.check(c.Schema, chunks); err != nil {
				t.Fatal(err)
			}
			f.addChunk(&chunks[0], 4)
			f.addGroup(chunks[0].Rows)
		}
		md, err := metadata.NewFileMetaData(f.bytes(100), nil)
		if err != nil {
			t.Fatal(err)
		}
		for i, g := range md.RowGroups {
			if len(g.SortingColumns) != test.want {
				t.Errorf("%v: row group %d has %v, want %d columns", test.groups, i, g.SortingColumns, test.want)
			}
		}
	}
}
