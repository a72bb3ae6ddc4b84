package csv

import (
	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/model"
)

// A schema can have two columns for one field: its value, and later its text, for a model.CopiedColumn. The text is
// null wherever a policy for bad records makes the value null.

// bindCells connects these columns.
func (r *Reader) bindCells(sc *arrow.Schema) {
	for i := range r.columns {
		if name, ok := model.CopiedFrom(r.columns[i].Name); ok && sc.HasField(name) {
			r.columns[sc.FieldIndices(name)[0]].cells = i
			r.columns[i].isCells = true
		}
	}
}

// addAbsent records that the file lacks a column.
func (r *Reader) addAbsent(c int) {
	r.absent = append(r.absent, c)
	if cells := r.columns[c].cells; cells > 0 {
		r.absent = append(r.absent, cells)
	}
}

// appendNull appends a null to a column and to its cells.
func (r *Reader) appendNull(c int) {
	r.columns[c].build.AppendNull()
	if cells := r.columns[c].cells; cells > 0 {
		r.columns[cells].build.AppendNull()
	}
}

// valueAndCell appends a field to a column and to its cells, or to neither if it does not fit.
func (r *Reader) valueAndCell(f *field, c int) error {
	err := r.value(f, c)
	// A text that is a value of another type is valid UTF-8, so that the cells accept it.
	if cells := r.columns[c].cells; err == nil && cells > 0 && r.value(f, cells) != nil {
		r.columns[cells].build.AppendNull()
	}
	return err
}
