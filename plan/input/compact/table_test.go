package compact

import (
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/model/layout"
)

func TestAJobTakesWholePartitionsUpToItsLimit(t *testing.T) {
	for _, c := range []struct {
		bytes, taken []int64
	}{
		{[]int64{60, 0, 50, 40, 1}, []int64{60, 40}},
		{[]int64{0, 300, 1}, []int64{300}},
		{[]int64{50, 50}, []int64{50, 50}},
	} {
		const filesEach = 3
		var parts []layout.Compaction
		var files int64
		for _, n := range c.bytes {
			p := layout.Compaction{RewriteBytes: n}
			if n > 0 {
				p.Rewrite, p.Chosen = filesEach, make([]int, filesEach)
				files += filesEach
			}
			parts = append(parts, p)
		}
		limit(parts, 100, maxTableFiles)
		later := laterOf(parts)
		var taken []int64
		for _, p := range parts {
			if len(p.Chosen) > 0 {
				taken = append(taken, p.RewriteBytes)
			}
		}
		if want := files - filesEach*int64(len(c.taken)); !slices.Equal(taken, c.taken) || later != want {
			t.Errorf("of %v the job takes %v and leaves %d files, want %v and %d", c.bytes, taken, later, c.taken, want)
		}
	}
}
