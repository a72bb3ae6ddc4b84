package partition

import (
	"encoding/binary"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/model"
)

// keysOf returns a batch of a column with a number of different values, of which one is the empty text.
func keysOf(rng *rand.Rand, leaf *schema.Column, different int) *vector.Vector {
	v := vector.New(leaf)
	nulls := rng.IntN(2)
	for range minPreparedRows {
		n := rng.IntN(different)
		value := []byte(strings.Repeat("x", n%50))
		if width := vector.Width(leaf); width > 0 {
			value = binary.LittleEndian.AppendUint64(nil, uint64(n)<<(4*width-8))[:width]
		}
		v.Append(0, 1-nulls*rng.IntN(2), value)
	}
	return v
}

func TestPreparedBatchesGetTheSamePartitions(t *testing.T) {
	optional := parquet.Repetitions.Optional
	sc := schema.NewSchema(schema.MustGroup(schema.NewGroupNode("row", parquet.Repetitions.Required, schema.FieldList{
		schema.NewInt32Node("a", optional, -1), schema.NewInt64Node("b", optional, -1),
		schema.MustPrimitive(schema.NewPrimitiveNodeLogical("c", optional, schema.StringLogicalType{},
			parquet.Types.ByteArray, -1, -1)),
	}, -1)))
	rng := rand.New(rand.NewPCG(1, 1))
	for _, rule := range []model.Partitioning{
		{Kind: model.PartitionValue, PartitionBy: []string{"a"}, Buckets: 8},
		{Kind: model.PartitionValue, PartitionBy: []string{"b"}, Buckets: 8, MaxValues: 20},
		{Kind: model.PartitionValue, PartitionBy: []string{"c", "a"}, Buckets: 8, MaxValues: 300},
		{Kind: model.PartitionHash, N: 3, By: []string{"b"}, PartitionBy: []string{"c"}},
	} {
		rule.NullIfEmpty = rule.PartitionBy
		plain, err := New(rule, sc)
		if err != nil {
			t.Fatal(err)
		}
		prepared, _ := New(rule, sc)
		var p Prepared
		for _, different := range []int{1, 7, 7, 7, 40, 7, 1000, 40} {
			var vecs []*vector.Vector
			for _, leaf := range plain.Leaves() {
				vecs = append(vecs, keysOf(rng, sc.Column(leaf), different))
			}
			want, got := make([]uint32, minPreparedRows), make([]uint32, minPreparedRows)
			if plain.Assign(Source{}, vecs, len(want), want) != nil || prepared.Prepare(Source{}, vecs, len(got), &p) != nil ||
				prepared.AssignPrepared(Source{}, vecs, len(got), &p, got) != nil {
				t.Fatal("a batch is refused")
			}
			if different < 100 && !p.dirs[0].valid {
				t.Errorf("%v: %d values have no codes", rule.PartitionBy, different)
			}
			if !slices.Equal(got, want) || !reflect.DeepEqual(prepared.Keys(), plain.Keys()) ||
				prepared.EmptyText() != plain.EmptyText() {
				t.Errorf("%v: other partitions for %d values", rule.PartitionBy, different)
			}
		}
	}
}
