package survey

import (
	"context"
	"maps"
	"slices"

	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/listing"
)

// This file is for a source of files that has to know which ones a condition rules out before it chooses among them.

// GuessRuledOut returns the paths of the files whose directories rule out the condition of a job, if the columns have
// the types that the names suggest.
func GuessRuledOut(job *compiled.Job, l listing.Listing) map[string]bool {
	if p := guessPruning(job, job.Where, l.Files); p != nil && !misreadsDates(job, l) {
		return p.ruledOut
	}
	return nil
}

// misreadsDates reports whether the condition of a job compares the clock with directories that are no dates. They must
// not stay new for ever: the survey refuses the job.
func misreadsDates(job *compiled.Job, l listing.Listing) bool {
	paths := listing.RelPaths(l.Files)
	columns, errColumns := listing.DirectorySchema(paths)
	where, err := filter.Parse(job.Where)
	if errColumns != nil || err != nil {
		return false
	}
	return slices.ContainsFunc(where.Timed(), func(part *filter.Expr) bool {
		bound, err := part.Bind(columns)
		return err == nil && listing.CheckDates(bound, paths) != nil
	})
}

// Needed describes the rows that a job needs of some files.
type Needed struct {
	// Where is what all of them meet, or "". RuledOut has the paths of further files that have none.
	Where    string
	RuledOut map[string]bool
}

// Condition returns what a job needs of some files, given the survey of a sample of them.
type Condition func(context.Context, *Survey, []parquet.Found) (Needed, error)

// RuledOut returns the paths of the files whose directories rule out a condition. It opens only the files with the
// paths in sample, which show the types of the columns together with the names of all others.
func RuledOut(ctx context.Context, r Request, l listing.Listing, sample []string,
	condition Condition) (map[string]bool, error) {
	paths := listing.Paths(l.Files)
	p := &pruning{all: l.Files, ruledOut: lists.Set(paths)}
	for _, file := range sample {
		delete(p.ruledOut, file)
	}
	s, err := (&surveyor{Request: r, pruning: p}).run(ctx, l)
	if err != nil {
		return nil, err
	}
	s.ruledOut = nil // the caller of a survey that leaves out files would ask for them, and cannot get them here
	needed, err := condition(ctx, s, l.Files)
	if err != nil || needed.Where == "" {
		return needed.RuledOut, err
	}
	if _, err := filter.Parse(needed.Where); err != nil {
		return nil, err
	}
	p.ruledOut = lists.Set(paths)
	p.correct(s, needed.Where)
	maps.Copy(p.ruledOut, needed.RuledOut)
	return p.ruledOut, nil
}
