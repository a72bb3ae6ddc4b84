package losers

import (
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/shuffle/input/files"
	"github.com/sluice-engine/sluice/storage/vfs"
)

func TestLongListsThatLieTogetherAreReadInShortBatches(t *testing.T) {
	const rows, longRows, length = 100_000, 40, 50_000
	sc := arrow.NewSchema([]arrow.Field{{Name: "l", Type: arrow.ListOf(arrow.PrimitiveTypes.Int64)}}, nil)
	in := writeGroups(t, sc, 1, false, func(_ int, b *array.RecordBuilder) {
		lists := b.Field(0).(*array.ListBuilder)
		long := make([]int64, length)
		for row := range rows {
			lists.Append(true)
			if row >= rows/2 && row < rows/2+longRows {
				lists.ValueBuilder().(*array.Int64Builder).AppendValues(long, nil)
			}
		}
	})
	var read int64
	r := reader{fs: vfs.OS, conf: in.Conf, leaves: []int{0}, fetched: []int{0}}
	r.skips = func(int, files.Footer) bool { return false }
	r.visit = func(_ int, position int64, vecs []*vector.Vector) error {
		if slots := vecs[0].NumLevels(); position != read || slots > longRows*length/4 {
			t.Errorf("after %d rows comes a batch at row %d, with %d slots", read, position, slots)
		}
		read += int64(vecs[0].Rows)
		return nil
	}
	if err := r.read(t.Context(), in.Chunks); err != nil || read != rows {
		t.Errorf("%d rows were read: %v", read, err)
	}
}
