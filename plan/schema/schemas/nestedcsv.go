package schemas

import (
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
)

// NestedInCSV returns the columns that a job writes to CSV as JSON.
func (s *Schema) NestedInCSV(job *compiled.Job) (names []string) {
	if job.Format != model.FormatCSV {
		return nil
	}
	root := s.Columns.Root()
	for i := range root.NumFields() {
		if f := root.Field(i); f.Type() == schema.Group || f.RepetitionType() == parquet.Repetitions.Repeated {
			names = append(names, f.Name())
		}
	}
	return names
}

// checkNestedInCSV adds a note about these columns. They are read back as text, so their content cannot be compared.
func (c *completion) checkNestedInCSV() error {
	names := c.out.NestedInCSV(c.Job)
	if len(names) == 0 || c.Purpose == ForQuery || c.Purpose == ForRows {
		return nil
	}
	if c.Job.Verify == model.VerifyContent {
		return model.Failf(model.ReasonUser, "verify: CSV has the nested column %q as text, which cannot be compared with "+
			"its values: remove --verify content, or write ndjson", names[0])
	}
	c.note(model.CodeMeaningLost, "CSV cannot store lists and structs, so these columns are written as JSON text: %s; "+
		"a query can turn their fields into columns (docs/guides/convert.md)", model.NameSome(names))
	return nil
}
