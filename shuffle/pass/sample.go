package pass

import (
	"cmp"
	"math"
	"slices"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// sample keeps the rows with the lowest lots. A lot depends only on the place of the row in the input, so the sample
// does not depend on the threads. Rows at equal distances would all have the same partition of a round robin.
type sample struct {
	size  int
	drawn []drawn
	full  uint64 // no higher lot can be among the lowest ones; 0 until there are enough
}

type drawn struct {
	lot uint64
	at  model.Position
}

// lotOf mixes the place of a row, with the steps of SplitMix64.
func lotOf(split int, row int64) uint64 {
	x := (uint64(split)<<40 + uint64(row) + 1) * 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// threshold returns the lot below which the rows of a row group are drawn; 0 if there is no sample. It is so high that
// the row group alone practically always fills the sample.
func (s *sample) threshold(rows int64) uint64 {
	if s.size == 0 {
		return 0
	}
	limit := uint64(math.MaxUint64)
	if wanted := 2*int64(s.size) + 32; wanted < rows {
		limit = limit / uint64(rows) * uint64(wanted)
	}
	return min(limit, cmp.Or(s.full, limit))
}

func (s *sample) add(rows ...drawn) {
	if s.drawn = append(s.drawn, rows...); len(s.drawn) > 2*s.size {
		s.trim()
	}
}

func (s *sample) trim() {
	slices.SortFunc(s.drawn, func(a, b drawn) int { return cmp.Compare(a.lot, b.lot) })
	if len(s.drawn) > s.size {
		s.full = s.drawn[s.size].lot
		s.drawn = s.drawn[:s.size]
	}
}

// positions returns the result.
func (s *sample) positions() []model.Position {
	if len(s.drawn) == 0 {
		return nil
	}
	s.trim()
	return lists.Of(s.drawn, func(d drawn) model.Position { return d.at })
}
