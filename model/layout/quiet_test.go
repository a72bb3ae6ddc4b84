package layout

import (
	"fmt"
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

func TestAQuietPartitionIsNotRewrittenForOneRow(t *testing.T) {
	const target, row = 100 * mib, 1000
	for _, c := range []struct {
		sizes            []int64
		directory, table []int
	}{
		{[]int64{40 * mib, row}, nil, nil},
		{[]int64{40 * mib, 4 * mib, row}, nil, nil},
		{[]int64{40 * mib, row, row}, []int{1, 2}, []int{1, 2}},
		{[]int64{40 * mib, 4 * mib, mib}, lists.Indexes(3), lists.Indexes(3)},
		{[]int64{row, 40 * mib, row}, nil, []int{0, 2}},
		{[]int64{row, target, target, row}, nil, []int{0, 3}},
		{[]int64{20 * row, row}, lists.Indexes(2), lists.Indexes(2)},
		{[]int64{3 * target, row}, lists.Indexes(2), lists.Indexes(2)},
		{append([]int64{40 * mib}, slices.Repeat([]int64{row}, 49)...), lists.Indexes(50), lists.Indexes(50)},
	} {
		var files []File
		for i, size := range c.sizes {
			files = append(files, File{RelPath: fmt.Sprint(i), Size: size, ModTime: int64(i)})
		}
		got := CompactQuiet(files, model.PartitionDirectory, target, target)[0]
		if !slices.Equal(got.Chosen, c.directory) || got.Files != len(files) {
			t.Errorf("%v in a directory: got %+v, want %v", c.sizes, got, c.directory)
		}
		if got := CompactQuietPartition(".", files, target); !slices.Equal(got.Chosen, c.table) {
			t.Errorf("%v in a table: got %+v, want %v", c.sizes, got, c.table)
		}
	}
}
