package stages

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/output"
	"github.com/sluice-engine/sluice/plan/survey"
)

// This file keeps a job from opening the files whose directories rule out the conditions of its queries. DuckDB finds
// the conditions, and needs the columns for that. So the queries are first bound to the columns of a sample, and then
// again to those of the files that their conditions select, until the conditions stay the same.

// maxBindings limits the tries. The second one confirms the first, unless its files have other types, or so many rows
// that the query is divided in another way.
const maxBindings = 3

// lookAtNeeded binds the queries to the files that they need, and surveys their result. If they cannot be bound, the
// job is returned too, with its inputs.
func lookAtNeeded(ctx context.Context, c Config, job compiled.Job, out output.Output, fed *feed) (*Queries, error) {
	needed := firstNeeds(&job)
	var withSample error
	for try := 1; ; try++ {
		j, err := newQueries(ctx, c, job, out, fed, needed)
		if err != nil {
			return nil, err
		}
		err = j.bind(ctx)
		switch {
		case err != nil && j.leavesOutFiles() && isUsers(err): // they can have a column that the query names
			withSample, needed = err, nil
		case err != nil && withSample != nil && !isUsers(err): // such as an archived file, which the query does not need
			return j, withSample
		case err != nil:
			return j, err
		case j.hasNeededFiles():
			return j, j.fitResult(ctx)
		case try < maxBindings:
			needed = j.conditions()
		default:
			needed = nil
		}
	}
}

func (j *Queries) leavesOutFiles() bool {
	return slices.ContainsFunc(j.Inputs(), (*survey.Survey).LeavesOutFiles)
}

func isUsers(err error) bool { return model.AsFailure(err, model.ReasonIO).Reason == model.ReasonUser }

// firstNeeds asks for a sample of each input, if a query can have a condition.
func firstNeeds(job *compiled.Job) map[string]string {
	filters := regexp.MustCompile(`(?i)\b(where|on|having|qualify)\b`)
	needed := map[string]string{}
	if slices.ContainsFunc(job.Stages, func(s model.StageSpec) bool { return filters.MatchString(s.SQL) }) {
		for name := range job.Inputs {
			needed[name] = survey.NoRows
		}
	}
	return needed
}

// hasNeededFiles reports whether the files that were left out have no rows for the queries.
func (j *Queries) hasNeededFiles() bool {
	conditions := j.conditions()
	for name, in := range j.inputs {
		if in.LeavesOutFiles() && conditions[name] != j.needed[name] {
			return false
		}
	}
	return true
}

// conditions returns for each input what all rows meet that any query needs of it.
func (j *Queries) conditions() map[string]string {
	filters := map[string]map[string]bool{}
	for name := range j.inputs {
		filters[name] = map[string]bool{}
	}
	for _, s := range j.steps {
		for _, u := range s.division.Tables {
			if j.inputs[u.Name] != nil && !u.Empty {
				filters[u.Name][u.Filter] = true
			}
		}
	}
	conditions := map[string]string{}
	for name, set := range filters {
		switch {
		case len(set) == 0:
			conditions[name] = survey.NoRows
		case !set[""]:
			conditions[name] = "(" + strings.Join(slices.Sorted(maps.Keys(set)), ") OR (") + ")"
		}
	}
	return conditions
}
