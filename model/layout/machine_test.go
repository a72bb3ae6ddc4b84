package layout

import (
	"fmt"
	"slices"
	"strconv"
	"testing"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

func TestFewSplitsBecomeFullWavesOnALargeMachine(t *testing.T) {
	const mib = 1 << 20
	large := Machine{Threads: 32, Memory: 6 << 30}
	for name, c := range map[string]struct {
		machine  Machine
		files    int
		fileMiB  int64
		wantEven int // 0: the splits stay
	}{
		"one wave":      {large, 480, 4, 8},
		"two waves":     {large, 960, 4, 16},
		"many waves":    {large, 4800, 4, 0},
		"small pieces":  {large, 160, 4, 0},
		"large files":   {large, 16, 120, 0},
		"eight threads": {Machine{Threads: 8, Memory: 6 << 30}, 480, 4, 0},
	} {
		files := lists.Of(lists.Indexes(c.files), func(i int) File {
			size := c.fileMiB * mib
			return File{Path: strconv.Itoa(i), Size: size, RowGroups: []RowGroup{{Bytes: size, Rows: 1}}}
		})
		splits := Splits(files, Packing{SplitSize: 512 * mib, OpenCost: mib, Slots: largeSplits, Large: true})
		rows := func(s model.Split) int64 { return s.Rows }
		want := lists.Of(splits, rows)
		if c.wantEven > 0 {
			want = slices.Repeat([]int64{int64(c.files / c.wantEven)}, c.wantEven)
		}
		even := c.machine.Waves(splits)
		if got := lists.Of(even, rows); !slices.Equal(got, want) {
			t.Errorf("%s: the splits have %v files, want %v", name, got, want)
		}
		order := func(splits []model.Split) string {
			return fmt.Sprint(slices.Concat(lists.Of(splits, func(s model.Split) []model.SplitChunk { return s.Chunks })...))
		}
		if order(even) != order(splits) {
			t.Errorf("%s: the files have another order", name)
		}
	}
}
