package refill

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/scope"
	pq "github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/survey"
)

// Restrict returns the survey of a job that writes only the rows of the empty partitions. If a condition cannot name
// all of them, a note reports that the job must be repeated.
func (k Key) Restrict(s *survey.Survey) (*survey.Survey, error) {
	if !k.selectsRows() || s.Nothing != "" {
		return s, nil
	}
	terms, periods := make(scope.Terms, len(s.Job.PartitionBy)), make([]string, len(s.Job.PartitionBy))
	copy(periods, s.Partitioning.Rule.Periods)
	for i, by := range s.Job.PartitionBy {
		var err error
		column := s.Schema.Columns.Column(pq.LeafIndex(s.Schema.Columns, by))
		if terms[i], err = scope.TermOfRows(by, column, periods[i], k.emptyIsNull(by)); err != nil {
			return nil, err
		}
	}
	own := ""
	if s.Job.Where != "" {
		own = " and (" + s.Job.Where + ")"
	}
	where, n := terms.First(k.Empty, filter.MaxText-len(own)-len("()"))
	if n == 0 {
		return nil, model.Failf(model.ReasonUser, "where: the expression leaves no room for that of --refill: shorten it")
	}
	next := s.WithNotes(model.CodeKey.Note(k.note(n)))
	next.Job.Where = "(" + where + ")" + own
	return next, nil
}

// RestrictQuery returns a job with programs that has one more stage, which selects the rows of the empty partitions.
func (k Key) RestrictQuery(job compiled.Job) (_ compiled.Job, notes model.Notes) {
	if !k.selectsRows() {
		return job, nil
	}
	terms := scope.Terms(lists.Of(job.PartitionBy, func(by string) scope.Term {
		return scope.TermOfSQL(by, k.emptyIsNull(by))
	}))
	where, n := terms.First(k.Empty, filter.MaxText)
	last := job.Stages[len(job.Stages)-1].Name
	job.Stages = append(slices.Clip(job.Stages), model.StageSpec{Name: last + "_refill", Input: []string{last},
		SQL: `SELECT * FROM "` + strings.ReplaceAll(last, `"`, `""`) + `" WHERE ` + where})
	return job, model.Notes{model.CodeKey.Note(k.note(n))}
}

// emptyIsNull reports whether any rows of the key with an empty text in a column went to the partition of null.
func (k Key) emptyIsNull(column string) bool { return !slices.Contains(k.emptyTexts, column) }

// selectsRows is false for an output without partition columns, which gets all rows or none.
func (k Key) selectsRows() bool { return len(k.Empty) > 0 && k.Empty[0] != "." }

// note describes a job that loads the first n empty partitions.
func (k Key) note(n int) string {
	text := "only the rows of the empty partitions of the key are loaded: " + nameSome(k.Empty[:n])
	if more := len(k.Empty) - n; more > 0 {
		text += fmt.Sprintf("; %d more stay empty, because one job cannot select that many: repeat the job with --refill",
			more)
	}
	return text + k.hintOnOtherKeys() + "; a partition stays empty if the input has changed: changed rows need " +
		"another key and --where"
}
