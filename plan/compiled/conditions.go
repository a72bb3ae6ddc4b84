package compiled

import (
	"strings"

	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// ComparedColumns returns the columns that the conditions on the rows of the input read.
func (j *Job) ComparedColumns() ([]string, error) {
	if j.Where == "" {
		return j.MarkColumns(), nil
	}
	where, err := filter.Parse(j.Where)
	if err != nil {
		return nil, err
	}
	return append(where.Columns(), j.MarkColumns()...), nil
}

// ComparedFields returns the paths of the nested fields that these conditions read. Other steps report a condition
// that cannot be parsed.
func (j *Job) ComparedFields() (paths [][]string) {
	for _, text := range []string{j.Where, j.DeleteWhere} {
		if e, err := filter.Parse(text); err == nil {
			paths = append(paths, e.Fields()...)
		}
	}
	return paths
}

// MarkColumns returns the columns that mark a row as a delete. At has refused a condition that cannot be parsed.
func (j *Job) MarkColumns() []string {
	if e, err := filter.Parse(j.DeleteWhere); err == nil && j.DeleteWhere != "" {
		return e.Columns()
	}
	return nil
}

// NotNullMarks returns the columns in which the condition for deletes tests for a value, with IS NOT NULL. Those of
// the key are left out: such a test makes a delete of every row, and NA can be the key of one.
func (j *Job) NotNullMarks() []string {
	if e, err := filter.Parse(j.DeleteWhere); err == nil && j.DeleteWhere != "" {
		return lists.Without(e.NotNullColumns(), j.UniqueBy)
	}
	return nil
}

// StopsAtRenames reports whether a file must stop if it may have renamed a column that the job names, even with the
// option merge_schema. The job could not simply be repeated: it marks its files as read, or replaces stored rows.
func (j *Job) StopsAtRenames() bool {
	upserts := j.Rule == NewestWins && j.Replaces == ReplaceNothing
	return j.HasReadList() || upserts || j.Replaces == ReplacePartitions || len(j.OwnInputs) > 0
}

// checkDeleteWhere refuses a condition that is wrong for any input.
func checkDeleteWhere(text string) error {
	if text == "" {
		return nil
	}
	if model.ReadsClock(text) {
		return model.Failf(model.ReasonUser, "delete_where: whether a row is a delete must not depend on the time of the "+
			"job: write a date in place of now() or current_date")
	}
	_, err := filter.Parse(text)
	return OfDeleteWhere(err)
}

// OfDeleteWhere returns an error of package filter, which may be nil, with the name of the option DeleteWhere.
func OfDeleteWhere(err error) error {
	if err == nil {
		return nil
	}
	return model.Failf(model.ReasonUser, "delete_where: %s", strings.TrimPrefix(err.Error(), "where: "))
}
