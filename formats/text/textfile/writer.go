package textfile

import (
	"fmt"
	"io"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/formats/inputerr"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/model"
)

// Writer is the part of a record.Writer that is the same for all text formats.
type Writer struct {
	*Output
	Rows int64 // written so far

	format string // in errors
	schema *arrow.Schema
}

// NewWriter begins a file. The error is a *model.Failure.
func NewWriter(format string, w io.Writer, sc *arrow.Schema, c Compression) (*Writer, error) {
	out, err := NewOutput(w, c)
	if err != nil {
		return nil, model.Failf(model.ReasonUser, "%s: %w", format, err)
	}
	return &Writer{Output: out, format: format, schema: sc}, nil
}

// WriteRows writes a batch. It calls column for each column of the schema, and then row for each row, which appends the
// row to Buf.
func (w *Writer) WriteRows(rec arrow.RecordBatch, column, row func(i int) error) (err error) {
	if w.err != nil {
		return w.err
	}
	defer func() { w.err = err }()
	defer inputerr.RecoverInto(&err, "writing "+w.format)
	if !rec.Schema().Equal(w.schema) {
		return model.Failf(model.ReasonInternal, "%s: a batch has another schema than the file: %s instead of %s",
			w.format, rec.Schema(), w.schema)
	}
	for c, f := range w.schema.Fields() {
		if err := column(c); err != nil {
			return model.Failf(model.ReasonUser, "%s: column %q: %w", w.format, f.Name, err)
		}
	}
	for i := range int(rec.NumRows()) {
		if err := row(i); err != nil {
			return err
		}
		w.Rows++
		if err := w.Spill(); err != nil {
			return model.AsFailure(fmt.Errorf("%s: writing: %w", w.format, err), model.ReasonIO)
		}
	}
	return nil
}

// WriteBlock writes lines that were printed elsewhere, and compressed with the writer's codec.
func (w *Writer) WriteBlock(b *Block) error {
	if w.err != nil {
		return w.err
	}
	if err := w.add(b); err != nil {
		w.err = model.AsFailure(fmt.Errorf("%s: writing: %w", w.format, err), model.ReasonIO)
		return w.err
	}
	w.Rows += b.Rows
	return nil
}

// Totals implements record.Writer.
func (w *Writer) Totals() record.Totals { return record.Totals{Rows: w.Rows, Bytes: w.Written()} }

// Close implements record.Writer.
func (w *Writer) Close() (record.Totals, error) {
	if err := w.Output.Close(); err != nil {
		return record.Totals{}, model.AsFailure(fmt.Errorf("%s: %w", w.format, err), model.ReasonIO)
	}
	return w.Totals(), nil
}
