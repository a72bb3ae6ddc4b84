package schemas

import (
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/output/existing"
)

// StoredTypes tells a reader whose types the input must fit. The plan and the tasks both read rows, and must give the
// same advice for a value that does not fit.
type StoredTypes struct {
	// Of is model.JobConf.TypesOf. The other fields have the same names there.
	Of, Widen, WidenCommand string
	NewColumns              []string
	Lent                    bool
}

// StoredTypes returns the zero value if only the input determines its types.
func (s *Schema) StoredTypes(job *compiled.Job) (t StoredTypes) {
	if d := s.Dataset; d != nil && !d.Text() {
		t = StoredTypes{Of: job.Out, Widen: WidenAdvice(job), NewColumns: s.newColumns(d)}
	}
	if d := s.Feed.Dataset(); d != nil {
		t = StoredTypes{Of: d.Dir, Widen: WidenAdvice(job), NewColumns: s.newColumns(d)}
	}
	if d := s.Dataset; d.IsLent() && !d.Text() {
		t.Of, t.Widen = d.Dir, d.Neighbours.Advice.Text
		t.Lent, t.WidenCommand = true, d.Neighbours.Advice.Command
		if s.Input.IsText() { // the job begins again for a value that does not fit, and its plan names the repair
			t.NewColumns = parquet.ColumnNames(s.Input.Records.Lane.Parquet)
		}
	}
	if s.Table != nil && (s.Dataset != nil || !s.Input.IsText()) {
		t.Of, t.Widen = job.Out, job.TableCommand()
	}
	return t
}

// newColumns returns the columns of text whose types a dataset does not determine: it lacks them, or has no value in
// them.
func (s *Schema) newColumns(d *existing.DataSet) (names []string) {
	if !s.Input.IsText() {
		return nil
	}
	valueless := d.EmptyLeaves()
	for _, name := range parquet.ColumnNames(s.Input.Records.Lane.Parquet) {
		if old := d.Column(name); (old == nil && !d.DeclaresKey(name)) || (old != nil && valueless.All(old)) {
			names = append(names, name)
		}
	}
	return names
}

// WidenAdvice returns what helps if a value does not fit the type of its column in the dataset; "" if nothing does.
func WidenAdvice(job *compiled.Job) string {
	if job.Widen || job.ShuffleRows != "" || job.Format != model.FormatParquet || job.Glue != nil {
		return ""
	}
	return "use --widen to rewrite the old files"
}
