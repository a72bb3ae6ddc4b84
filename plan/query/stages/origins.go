package stages

import (
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/plan/query"
)

// origins returns the columns of the inputs whose values a column of a step has unchanged, also through earlier steps.
func (j *Queries) origins(s *step, column int) query.Origins {
	return j.trace(s, column, func(d *query.Division) []query.Origins { return d.Origins })
}

// sources is origins with the columns from which a column is computed.
func (j *Queries) sources(s *step, column int) query.Origins {
	return j.trace(s, column, func(d *query.Division) []query.Origins { return d.Sources })
}

func (j *Queries) trace(s *step, column int, of func(*query.Division) []query.Origins) (found query.Origins) {
	if of(s.division) == nil {
		return nil
	}
	for _, o := range of(s.division)[column] {
		if j.inputs[o.Table] != nil {
			found = append(found, o)
			continue
		}
		for _, earlier := range j.steps[:slices.Index(j.steps, s)] {
			isSource := func(c query.Column) bool { return strings.EqualFold(c.Name, o.Path[0]) }
			i := slices.IndexFunc(earlier.division.Result, isSource)
			if earlier.Name != o.Table || i < 0 {
				continue
			}
			for _, from := range j.trace(earlier, i, of) {
				found = append(found, query.Origin{Table: from.Table, Path: slices.Concat(from.Path, o.Path[1:])})
			}
		}
	}
	return found
}
