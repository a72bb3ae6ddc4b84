package newfiles

import (
	"fmt"
	"maps"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/sluice-engine/sluice/dataset/contract"
	"github.com/sluice-engine/sluice/dataset/readlist"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/plan/survey"
)

// Files that queries read need not fit the output. They must fit the files of the earlier jobs, whose columns the read
// list has.

// Query describes the queries that read the new files.
type Query struct {
	// Input is the name under which they read them.
	Input  string
	Stages []model.StageSpec
	// Request surveys the files for them.
	Request survey.Request
	// Unfit has, by path, the failures of files that only the bound queries show. These files are set aside.
	Unfit map[string]error
	// Needed binds the queries to some of the files, and returns their condition; nil if they can have none.
	Needed survey.Condition
	// Later is set if the queries read its files in place of the new ones. The read list then does not change.
	Later *Later
}

// openQuery continues what the list has about the queries of earlier jobs. q is nil for a job without queries.
func (n *source) openQuery(q *Query) (err error) {
	if q == nil {
		if n.job.Again && len(n.run.List.Queries) > 0 {
			return model.Failf(model.ReasonUser, "again: %s", model.NotAgainWithQueries)
		}
		return nil
	}
	n.query = q
	before := n.run.List.Queries[q.Input]
	if q.Later != nil {
		before = q.Later.Feed
	}
	n.run.Queries = map[string]readlist.Query{q.Input: before}
	if q.Request.Feed, err = existing.OfFeed(q.Input, before, &q.Request.Job); err != nil {
		return fmt.Errorf("read list %s: %w", n.run.Dir, err)
	}
	return nil
}

func (n *source) requestOfQuery() survey.Request {
	r := n.query.Request
	r.Job.OnBadFile = n.job.OnBadFile
	r.Notes, r.Landing = n.notes, n.run
	return r
}

// hasNoRows reports whether it is certain that the files of a survey have no row. They count as read without the
// queries, for which they may show no types.
func hasNoRows(s *survey.Survey) bool {
	in := s.Schema.Input
	if in.Records == nil {
		return in.Rows == 0
	}
	return in.IsText() && s.Job.Schema == "" && in.Records.Sample.Whole && in.Records.Sample.Records == 0
}

// Remember makes the next version of the list describe the files of a survey, of which the queries read some columns.
// It returns a note if the last job had other queries.
func (q *Query) Remember(s *survey.Survey, read []string) (notes model.Notes, err error) {
	now, err := s.Schema.ForLaterJobs(read)
	if err != nil {
		return nil, err
	}
	statements := lists.Of(q.Stages, func(s model.StageSpec) string { return s.SQL + s.Exec })
	now.Statements = fmt.Sprintf("%016x", xxh3.HashString(fmt.Sprintf("%q", statements)))
	before := s.Landing.List.Queries[q.Input]
	now.Renamed = before.Renamed
	if before.Statements != "" && before.Statements != now.Statements {
		inFiles := unknown(before.Read, slices.Collect(maps.Keys(s.Schema.Input.ColumnsInPaths())))
		hasLost := func(h []string) bool { return len(h) > 0 && len(unknown(inFiles, h)) > 0 }
		if slices.ContainsFunc(s.Schema.Input.Headers(), hasLost) {
			now.Renamed = slices.Concat(before.Renamed, unknown(read, s.Schema.Feed.Names()))
		}
		notes = model.Notes{model.CodeReadList.Note("the query has changed since the last job, and applies only to new " +
			"files: the rows of earlier files stay as they are")}
	}
	s.Landing.Queries[q.Input] = now
	return notes, nil
}

func unknown(columns []string, known contract.Header) []string {
	return lists.Filter(columns, func(name string) bool { return !known.Has(name) })
}
