package compiled

import (
	"strings"

	"github.com/sluice-engine/sluice/dataset/filter"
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

// MarkColumns returns the columns that mark a row as a delete. At has refused a condition that cannot be parsed.
func (j *Job) MarkColumns() []string {
	if e, err := filter.Parse(j.DeleteWhere); err == nil && j.DeleteWhere != "" {
		return e.Columns()
	}
	return nil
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
