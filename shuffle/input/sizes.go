package input

import "github.com/sluice-engine/sluice/formats/parquet"

// Measurer is Leaves whose rows can differ in size, or can be larger than LeafBytes states.
type Measurer interface {
	// Measure is described at parquet.File. It is called before the leaf is read, by one goroutine at a time.
	Measure(leaf int, limit int64) (parquet.Sizes, error)
}

// Measure returns the sizes of a leaf with a number of rows. A leaf of more than limit bytes is worth a closer look.
func Measure(leaves Leaves, rows int64, leaf int, limit int64) (parquet.Sizes, error) {
	if m, ok := leaves.(Measurer); ok {
		return m.Measure(leaf, limit)
	}
	return evenSizes(leaves, rows, leaf), nil
}

func evenSizes(leaves Leaves, rows int64, leaf int) parquet.Sizes {
	n := leaves.LeafBytes(leaf)
	return parquet.Sizes{Rows: rows, Size: parquet.Size{Decoded: n, Expanded: n}}
}

// stepBytes limits the values that a reader decodes at a time.
const stepBytes = 2 << 20

// Stepper limits the steps in which a row group is read by their bytes. A reader that wants only some of the rows needs
// it, too, because the others are also decoded.
type Stepper struct {
	Leaves
	Rows int64
	// measured has the sizes of the leaves that differ from LeafBytes.
	measured map[int]*parquet.Sizes
}

// MeasureKept measures a leaf, and returns the sizes of the rows that remain; see parquet.Sizes.Select.
func (s *Stepper) MeasureKept(leaf int, limit int64, keptBefore func(rows int64) int64) (parquet.Sizes, error) {
	all, err := s.MeasureAll(leaf, limit)
	if err != nil {
		return all, err
	}
	return all.Select(keptBefore), nil
}

// MeasureAll measures a leaf, so that its steps follow the sizes of its rows.
func (s *Stepper) MeasureAll(leaf int, limit int64) (parquet.Sizes, error) {
	all, err := Measure(s.Leaves, s.Rows, leaf, limit)
	if err != nil {
		return all, err
	}
	if all.Decoded > stepBytes {
		if s.measured == nil {
			s.measured = map[int]*parquet.Sizes{}
		}
		s.measured[leaf] = &all
	}
	return all, nil
}

// Step returns how many rows of a leaf to read from a row on: at least one, and at most a number.
func (s *Stepper) Step(leaf int, from int64, most int) int {
	sizes := s.measured[leaf]
	if sizes == nil {
		even := evenSizes(s.Leaves, s.Rows, leaf)
		sizes = &even
	}
	for most > 1 && sizes.Between(from, min(from+int64(most), s.Rows)).Decoded > stepBytes {
		most /= 2
	}
	return most
}
