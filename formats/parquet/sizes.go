package parquet

import "sort"

// Size is the memory of some rows of a leaf.
type Size struct {
	// Decoded is the size in a vector, in which the values of a dictionary are still codes.
	Decoded int64
	// Expanded is the size if each row has a copy of its values, as in the pages of an encoder that has given up its
	// dictionary. Short values are not counted, because limits on the number of rows cover them. It is at least Decoded.
	Expanded int64
}

// Sizes describes how the memory of a leaf is spread over the rows of a row group.
type Sizes struct {
	Rows int64
	Size // of all rows
	// Steps divide the rows into ranges, in each of which rows are taken to have one size. The last step has all rows.
	// Without steps there is one such range.
	Steps []Step
}

// Step is the size of the first rows.
type Step struct {
	Rows int64
	Size
}

// Between returns the size of the rows from to to-1.
func (s *Sizes) Between(from, to int64) Size {
	a, b := s.before(from), s.before(to)
	return Size{Decoded: b.Decoded - a.Decoded, Expanded: b.Expanded - a.Expanded}
}

func (s *Sizes) before(row int64) Size {
	lo, hi := Step{}, Step{s.Rows, s.Size}
	if i := sort.Search(len(s.Steps), func(i int) bool { return s.Steps[i].Rows >= row }); i < len(s.Steps) {
		hi = s.Steps[i]
		if i > 0 {
			lo = s.Steps[i-1]
		}
	}
	part := float64(row-lo.Rows) / float64(max(hi.Rows-lo.Rows, 1))
	return Size{
		Decoded:  lo.Decoded + int64(part*float64(hi.Decoded-lo.Decoded)),
		Expanded: lo.Expanded + int64(part*float64(hi.Expanded-lo.Expanded)),
	}
}

// add appends a range of rows.
func (s *Sizes) add(rows int64, size Size) {
	s.Rows += rows
	s.Decoded += size.Decoded
	s.Expanded += size.Expanded
	s.Steps = append(s.Steps, Step{s.Rows, s.Size})
}

// Select returns the sizes of some of the rows. keptBefore returns how many of the first rows are selected; it is
// called with ascending numbers. The selected rows of a step may be its large ones, so they get all of its expanded
// size.
func (s *Sizes) Select(keptBefore func(rows int64) int64) Sizes {
	share := func(size, kept, all int64) int64 { return int64(float64(size) * float64(kept) / float64(max(all, 1))) }
	if len(s.Steps) == 0 {
		kept := keptBefore(s.Rows)
		return Sizes{Rows: kept, Size: Size{share(s.Decoded, kept, s.Rows), share(s.Expanded, kept, s.Rows)}}
	}
	var some Sizes
	var last Step
	for _, step := range s.Steps {
		if kept := keptBefore(step.Rows) - some.Rows; kept > 0 {
			some.add(kept, Size{share(step.Decoded-last.Decoded, kept, step.Rows-last.Rows), step.Expanded - last.Expanded})
		}
		last = step
	}
	return some
}
