package losers

import (
	"bytes"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/parquettest"
	"github.com/sluice-engine/sluice/columns/vector"
)

// Executors of several versions compare their keys, so the short cuts must not change a byte.
func TestTheKeyOfAWholeRowIsThatOfItsSlots(t *testing.T) {
	optional := parquet.Repetitions.Optional
	sc := schema.NewSchema(must(schema.NewGroupNode("root", parquet.Repetitions.Required, schema.FieldList{
		schema.NewByteArrayNode("a", optional, -1), schema.NewFloat64Node("b", optional, -1),
		schema.NewInt96Node("c", optional, -1), schema.NewInt32Node("d", optional, -1),
		schema.NewByteArrayNode("e", optional, -1), schema.NewInt64Node("f", optional, -1),
	}, -1)))
	const rows = 256
	var plain, coded []*vector.Vector
	for i := range sc.NumColumns() {
		v := vector.New(sc.Column(i))
		for row := range rows {
			size := v.Values.Width
			if size == 0 {
				size = (rows - 1 - row) % 150
			}
			v.Append(0, min((row+i)%7, 1), bytes.Repeat([]byte{byte(row)}, size))
		}
		plain, coded = append(plain, v), append(coded, parquettest.Coded(v))
	}
	e := newEncoder(must(leavesOf(sc, []string{"a", "b", "c", "d", "e", "f"}, []string{"e"})))
	for _, vecs := range [][]*vector.Vector{plain, coded} {
		e.set(vecs)
		for row := range rows {
			var want []byte
			for i := range e.columns {
				v := &e.columns[i]
				v.findShape()
				want = v.appendSlot(want, row)
				if v.form.number && v.numbers[row] != v.NumberKey(v.vec.Values.At(row)) {
					t.Errorf("row %d: the number of column %s is %x", row, v.name, v.numbers[row])
				}
			}
			if got := e.wholeRow(row); !bytes.Equal(got, want) {
				t.Errorf("row %d: %x, want %x", row, got, want)
			}
		}
	}
}
