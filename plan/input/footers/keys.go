package footers

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/model"
)

// keepDigitsOfKeys reads a key as text if a double would round numbers in its sample, and so make duplicates of
// different rows. Readers refuse such numbers in any other case.
func (r *recordReader) keepDigitsOfKeys(rec *Records) {
	fields := rec.Sample.Schema.Fields()
	for _, n := range rec.Sample.Notes {
		i := slices.IndexFunc(fields, func(f arrow.Field) bool { return f.Name == n.Column && f.Type.ID() == arrow.FLOAT64 })
		isOpen := !r.hasGivenType(n.Column) && r.storedField(n.Column) == nil
		if n.Rounded && i >= 0 && isOpen && slices.Contains(r.Job.UniqueBy, n.Column) {
			fields[i].Type = arrow.BinaryTypes.String
			r.in.Notes = append(r.in.Notes, model.CodeInferredType.Notef(
				"column %q is read as text, because a double would round some of its keys", n.Column))
		}
	}
	meta := rec.Sample.Schema.Metadata()
	rec.Sample.Schema = arrow.NewSchema(fields, &meta)
}

// Rounds reports whether a column is a double, and its sample has numbers that lose digits in it.
func (r *Records) Rounds(column string) bool {
	typ := r.TypeOf(column)
	isRounded := func(n textinfer.Note) bool { return n.Rounded && n.Column == column }
	return typ != nil && typ.ID() == arrow.FLOAT64 && slices.ContainsFunc(r.Sample.Notes, isRounded)
}
