package unify

import (
	"bytes"
	"encoding/binary"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/parquettest"
	"github.com/sluice-engine/sluice/columns/vector"
)

// batches is a reader that returns vectors as they are.
type batches []*vector.Vector

func (b *batches) Next(int) (*vector.Vector, error) {
	if len(*b) == 0 {
		return nil, io.EOF
	}
	v := (*b)[0]
	*b = (*b)[1:]
	return v, nil
}

// TestPartsOfTimesAreCodes also joins the batches as a filter does, which keeps the dictionary of an earlier one.
func TestPartsOfTimesAreCodes(t *testing.T) {
	const rows, day = 3000, 86_400_000_000
	file := write(t, `[]`, field("ts", &arrow.TimestampType{Unit: arrow.Microsecond, TimeZone: "UTC"})).Schema()
	rng := rand.New(rand.NewPCG(1, 2))
	times := func(first, days, distinct int64) *vector.Vector {
		v := vector.New(file.Column(0))
		for range rows {
			time := first*day + rng.Int64N(distinct)*(days*day/distinct)
			v.Append(0, min(rng.IntN(10), 1), binary.LittleEndian.AppendUint64(nil, uint64(time)))
		}
		return v
	}
	all := batches{
		times(5, 1, day), times(6, 1, day), times(-2, 4, day), parquettest.Coded(times(7, 3, 10)),
		parquettest.Coded(times(8, 3, day)), times(-9000, 30_000, day), times(-9000, 30_000, day), times(5, 1, day),
	}
	every := make([]uint32, rows)
	for i := range every {
		every[i] = uint32(i)
	}
	var r Reader
	for _, part := range []string{"day(ts)", "hour(ts)", "month(ts)", "year(ts) as y", "day(ts, 'Asia/Kolkata')"} {
		node, _ := TimePartField(part, file.Root().Field(0))
		want, err := Add(file, schema.FieldList{node})
		if err != nil {
			t.Fatal(err)
		}
		m, err := NewMapping(want, file, "")
		if err != nil {
			t.Fatal(err)
		}
		source, joined := all, vector.New(want.Column(1))
		r = m.Read(1, int64(len(all))*rows, Place{}, r, func(int, Reader) Reader { return &source })
		for i := range all {
			v, err := r.Next(rows)
			if err != nil {
				t.Fatal(err)
			}
			if d := v.Values.Dict; d == nil || (i < 5 && d.N > rows/10) {
				t.Fatalf("%s: batch %d has no small dictionary", part, i)
			}
			joined.AppendRows(v, every, 0)
		}
		for row := range joined.Rows {
			got, gotValue := joined.Value(row)
			time, isValue := all[row/rows].Value(row % rows)
			if gotValue != isValue || (isValue && !bytes.Equal(got, m.Convert(1, time))) {
				t.Fatalf("%s: row %d has %q for the time %x", part, row, got, time)
			}
		}
	}
}
