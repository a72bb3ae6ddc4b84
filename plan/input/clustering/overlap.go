package clustering

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"

	"github.com/sluice-engine/sluice/internal/lists"
)

// Of n equal files that are clustered by k columns, each spans about the part n^(-1/k) of a column's values. A file is
// wide if it spans slack times that, which no section of a Hilbert curve does, or mostOfOthers of the other rows.
const (
	slack        = 3
	mostOfOthers = 0.75
)

// Bounds are the least and the greatest value of a column in a file, as sort keys. Both are empty if it has only nulls.
type Bounds struct {
	Known  bool
	Lo, Hi []byte
}

// extent is Bounds on a line of numbers, so that a part of it can be measured.
type extent struct{ lo, hi float64 }

// partIn estimates which part of the rows of a file is within another extent.
func (e extent) partIn(o extent) float64 {
	switch {
	case e.hi <= o.lo || o.hi <= e.lo:
		return 0
	case e.lo == e.hi:
		return 1
	}
	return (min(e.hi, o.hi) - max(e.lo, o.lo)) / (e.hi - e.lo)
}

// extentsOf returns the extents by column. A file without bounds spans all values.
func extentsOf(files []File) (all [][]extent) {
	for column := 0; len(files) > 0 && column < len(files[0].Bounds); column++ {
		bounds := lists.Of(files, func(f File) Bounds { return f.Bounds[column] })
		position, end := scaleOf(bounds)
		all = append(all, lists.Of(bounds, func(b Bounds) extent {
			switch {
			case !b.Known:
				return extent{0, max(end, 1)}
			case len(b.Lo) == 0:
				return extent{}
			}
			return extent{position(b.Lo), position(b.Hi)}
		}))
	}
	return all
}

// scaleOf maps the keys of some bounds to the numbers from 0 to end, by the eight bytes after their common beginning.
func scaleOf(bounds []Bounds) (position func(key []byte) float64, end float64) {
	var keys [][]byte
	for _, b := range bounds {
		if b.Known && len(b.Lo) > 0 {
			keys = append(keys, b.Lo, b.Hi)
		}
	}
	if len(keys) == 0 {
		return nil, 0
	}
	first, last := slices.MinFunc(keys, bytes.Compare), slices.MaxFunc(keys, bytes.Compare)
	common := 0
	for common < len(first) && first[common] == last[common] {
		common++
	}
	word := func(key []byte) uint64 {
		var padded [8]byte
		copy(padded[:], key[common:])
		return binary.BigEndian.Uint64(padded[:])
	}
	position = func(key []byte) float64 { return float64(word(key) - word(first)) }
	return position, position(last)
}

// wideAmong returns those of some files that are wide in any column. A width is measured in the rows of the other
// files, so that it does not depend on how the values are distributed.
func (c *choice) wideAmong(some []int) []int {
	total := c.rowsOf(some)
	return lists.Filter(some, func(i int) bool {
		own := float64(c.files[i].Rows)
		limit := min(slack*math.Pow(own/total, 1/float64(len(c.extents)))*total-own, mostOfOthers*(total-own))
		return slices.ContainsFunc(c.extents, func(extents []extent) bool {
			spanned := 0.0
			for _, other := range some {
				if other != i {
					spanned += float64(c.files[other].Rows) * extents[other].partIn(extents[i])
				}
				if spanned > limit {
					return true
				}
			}
			return false
		})
	})
}

// overlapsWith returns a test for the files that have values between those of some files, in any column.
func (c *choice) overlapsWith(some []int) func(file int) bool {
	hulls := lists.Of(c.extents, func(extents []extent) extent {
		hull := extents[some[0]]
		for _, i := range some {
			hull = extent{min(hull.lo, extents[i].lo), max(hull.hi, extents[i].hi)}
		}
		return hull
	})
	return func(file int) bool {
		for column, hull := range hulls {
			if c.extents[column][file].partIn(hull) > 0 {
				return true
			}
		}
		return false
	}
}
