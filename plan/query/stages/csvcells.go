package stages

import (
	"slices"

	"github.com/sluice-engine/sluice/plan/query"
)

// csvCells returns the columns of the result that only copy cells of CSV files. In a partition column their empty texts
// are null, as they are without a query.
func (j *Queries) csvCells(last *step) (names []string) {
	isOther := func(o query.Origin) bool {
		in := j.inputs[o.Table]
		return in == nil || len(o.Path) != 1 || !in.Schema.HasCSVCells(o.Path[0])
	}
	for i, c := range last.division.Result {
		if of := j.copyOf(last, i); len(of.From) > 0 && !of.Computed && !slices.ContainsFunc(of.From, isOther) {
			names = append(names, c.Name)
		}
	}
	return names
}
