package unify

import (
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/model"
)

// limitLengths makes the readers of some leaves refuse long texts. It checks the values from the path of the file
// itself, because the columns of partitions need not be read.
func (m *Mapping) limitLengths(want *schema.Schema, lengths []model.LeafLength, name string) error {
	if len(lengths) == 0 {
		return nil
	}
	m.listLeaves(want)
	m.maxLengths = make(map[int]int, len(lengths))
	for _, length := range lengths {
		l := &m.leaves[length.Leaf]
		m.maxLengths[length.Leaf], l.limited = length.Max, true
		if isTooLong(l.constant, length.Max) {
			return tooLong(name, l.column, l.constant, -1, length.Max)
		}
	}
	return nil
}

// checkLengths returns an error for a text that is too long. It checks converted values, because a number can become
// such a text. first is the number of the first row, or -1.
func (r *leafReader) checkLengths(v *vector.Vector, first int64) error {
	row := first - 1
	for i := range v.NumLevels() {
		if len(v.Rep) == 0 || v.Rep[i] == 0 {
			row++
		}
		if !v.Present(i) || !isTooLong(v.Values.At(i), r.maxLength) {
			continue
		}
		if first < 0 {
			row = -1
		}
		return tooLong(r.name, r.leaf.column, v.Values.At(i), row, r.maxLength)
	}
	return nil
}

// isTooLong counts code points, as Spark does.
func isTooLong(text []byte, maxLength int) bool {
	return len(text) > maxLength && utf8.RuneCount(text) > maxLength
}

func tooLong(file string, c *schema.Column, text []byte, row int64, maxLength int) error {
	return model.Failf(model.ReasonInput, "%s: column %q has %s, whose length is %d, but its type in the table is "+
		"varchar(%d): correct the value, or make the column longer with an engine of the table", file, c.Path(),
		describeValue(c, text, row), utf8.RuneCount(text), maxLength)
}
