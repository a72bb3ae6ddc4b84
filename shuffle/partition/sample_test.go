package partition

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/model"
)

// layLongKeys divides 2,000 keys of 2,000 bytes into ranges, with a sample that has a limit. The groups of 500 rows are
// added in the given order.
func layLongKeys(t *testing.T, onCurve bool, ranges int, limit int64, groups ...int) (model.Partitioning, *Sample) {
	t.Helper()
	sc := schema.NewSchema(schema.MustGroup(schema.NewGroupNode("schema", parquet.Repetitions.Required,
		schema.FieldList{schema.NewByteArrayNode("a", parquet.Repetitions.Required, -1)}, -1)))
	s, err := NewSample(sc, []string{"a"}, onCurve, ranges)
	if err != nil {
		t.Fatal(err)
	}
	s.limit = limit
	for _, g := range groups {
		v := vector.New(sc.Column(0))
		var rows []uint32
		for row := range 500 {
			v.Append(0, 0, fmt.Appendf(nil, "%06d%s", (g*500+row)*7919%2000, strings.Repeat("x", 1994)))
			rows = append(rows, uint32(row))
		}
		v.Index()
		s.Add([]*vector.Vector{v}, rows, rand.NewPCG(1, uint64(g)))
		if s.longBytes > limit {
			t.Fatalf("the sample has %d bytes, want at most %d", s.longBytes, limit)
		}
	}
	p := model.Partitioning{Kind: model.PartitionRange, By: []string{"a"}, N: ranges}
	s.Lay(&p)
	return p, s
}

func TestShortenedKeysGiveTheSameRanges(t *testing.T) {
	want, _ := layLongKeys(t, false, 1500, maxLongBytes, 0, 1, 2, 3)
	got, s := layLongKeys(t, false, 1500, 2<<20, 0, 1, 2, 3)
	if !s.shortened || s.halvings > 0 || !reflect.DeepEqual(got, want) {
		t.Errorf("shortened %v, %d halvings, %d bounds: want the %d of all bytes", s.shortened, s.halvings,
			len(got.Bounds), len(want.Bounds))
	}
}

func TestASmallerSampleDoesNotDependOnTheOrderOfItsRows(t *testing.T) {
	for _, onCurve := range []bool{false, true} {
		want, s := layLongKeys(t, onCurve, 4, 256<<10, 0, 1, 2, 3)
		got, _ := layLongKeys(t, onCurve, 4, 256<<10, 3, 1, 0, 2)
		if !s.shortened || len(got.Bounds) != 3 || !reflect.DeepEqual(got, want) {
			t.Errorf("on a curve %v: shortened %v, bounds %.8q and %.8q", onCurve, s.shortened, got.Bounds, want.Bounds)
		}
	}
}
