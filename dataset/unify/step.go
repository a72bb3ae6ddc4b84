package unify

import "github.com/apache/arrow-go/v18/parquet/schema"

// Step converts values of a leaf that already have the wanted type, but another meaning: the metadata of the file state
// another unit or calendar.
type Step struct {
	// Convert appends the value with the same meaning. It must preserve the order of values.
	Convert func(dst, v []byte) []byte
	// Fits reports whether such a value exists; nil if it always does. Unfit is the end of the error message for a
	// value without one, after the name of the column.
	Fits  func(v []byte) bool
	Unfit string
}

// AddStep adds a conversion to a leaf of the wanted schema. It must be called before the file is read.
func (m *Mapping) AddStep(want *schema.Schema, ordinal int, s Step) {
	m.listLeaves(want)
	l := &m.leaves[ordinal]
	if l.source < 0 || l.missing {
		return
	}
	before, fits := l.convert, l.fits
	if before == nil {
		l.convert = s.Convert
		l.fits = s.Fits
		l.unfit = s.Unfit
		return
	}
	l.convert = func(dst, v []byte) []byte { return s.Convert(dst, before(nil, v)) }
	if s.Fits == nil {
		return
	}
	l.unfit = s.Unfit
	l.fits = func(v []byte) bool { return (fits == nil || fits(v)) && s.Fits(before(nil, v)) }
}

// listLeaves gives a mapping of equal schemas its leaves, so that they can be changed.
func (m *Mapping) listLeaves(want *schema.Schema) {
	if m.leaves != nil {
		return
	}
	m.leaves = make([]leaf, want.NumColumns())
	for i := range m.leaves {
		m.leaves[i] = leaf{column: want.Column(i), source: i}
	}
}
