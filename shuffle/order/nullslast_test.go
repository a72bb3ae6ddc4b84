package order

import (
	"bytes"
	"encoding/binary"
	"math"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/model"
)

// TestNumbersHaveTheOrderOfStoredKeys includes the values that share their number with null. The bytes must be equal,
// too, because released executors store the keys of a column with nulls last.
func TestNumbersHaveTheOrderOfStoredKeys(t *testing.T) {
	sc := schema.NewSchema(schema.MustGroup(schema.NewGroupNode("schema", parquet.Repetitions.Required,
		schema.FieldList{schema.NewInt64Node("x", parquet.Repetitions.Optional, -1)}, -1)))
	v := vector.New(sc.Column(0))
	for _, x := range []int64{math.MaxInt64, 0, math.MinInt64} {
		v.Append(0, 1, binary.LittleEndian.AppendUint64(nil, uint64(x)))
		v.Append(0, 0, nil)
	}
	for _, o := range []model.SortOrder{{}, {NullsLast: true}, {Descending: true}, {Descending: true, NullsLast: true}} {
		k, err := ForJob(sc, &model.JobConf{Writing: model.Writing{SortBy: []string{"x"}, SortOrders: []model.SortOrder{o}}})
		if err != nil {
			t.Fatal(err)
		}
		var numbers, stored Keys
		k.Append(&numbers, []*vector.Vector{v})
		k.number = false
		k.Append(&stored, []*vector.Vector{v})
		for a := range uint32(6) {
			if got := numbers.AppendKey(nil, a); !bytes.Equal(got, stored.full(a)) || numbers.KeyLen(a) > 0 {
				t.Errorf("%+v: row %d has the key %x, want %x as a number", o, a, got, stored.full(a))
			}
			for b := range uint32(6) {
				want := bytes.Compare(stored.full(a), stored.full(b))
				if numbers.Compare(a, &numbers, b) != want || numbers.CompareKey(a, stored.full(b)) != want {
					t.Errorf("%+v: the comparison of rows %d and %d is not %d", o, a, b, want)
				}
			}
		}
	}
}
