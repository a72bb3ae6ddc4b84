package textcolumn

import (
	"strconv"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
)

func TestOnlyFewTextsGetCodes(t *testing.T) {
	const rows = 4 * maxTexts
	leaf := schema.NewColumn(schema.NewByteArrayNode("text", parquet.Repetitions.Optional, -1), 1, 0)
	for _, test := range []struct {
		distinct, blockRows int
		coded               bool
	}{
		{maxTexts - 1, rows, true},
		{maxTexts - 1, maxTexts / 4, true},
		{2 * maxTexts, rows, false},
		{2 * maxTexts, maxTexts / 4, false},
	} {
		c := New(arrow.BinaryTypes.String, leaf, nil)
		c.Nullable = true
		for batch := range 2 {
			text := func(row int) string { return strconv.Itoa(batch + row%test.distinct) }
			v := vector.New(leaf)
			for v.Rows < rows {
				f := &Fields{Width: 1, ASCII: true}
				for row := v.Rows; row < v.Rows+test.blockRows; row++ {
					from := len(f.Text)
					f.Text = append(f.Text, text(row)...)
					f.List = append(f.List, Plain(from, len(f.Text)))
				}
				f.List[0] = Null
				if n := c.Append(v, f, 0); n != test.blockRows {
					t.Fatalf("%+v: %d rows were appended", test, n)
				}
				v.Rows += test.blockRows
			}
			if err := v.Check(); err != nil || (v.Values.Dict != nil) != test.coded {
				t.Fatalf("%+v: batch %d has %d codes: %v", test, batch, len(v.Values.Codes), err)
			}
			for row := range rows {
				got, isValue := v.Value(row)
				if isValue != (row%test.blockRows > 0) || (isValue && string(got) != text(row)) {
					t.Fatalf("%+v: row %d of batch %d has %q", test, row, batch, got)
				}
			}
		}
	}
}
