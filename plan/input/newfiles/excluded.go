package newfiles

import (
	"context"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/survey"
)

// A job that loads only finished days excludes the open one by a condition on its directory. The files there must stay
// new for the job that loads this day. So they leave the listing before it is compared with the read list, and can
// neither be set aside nor hold back other files.

// numProbes limits the files that are tried for the types of the columns. A file can be incomplete, or lack a column.
const numProbes = 3

// exclude removes the unread files from a listing whose directories rule out the condition of the job or its queries.
// sample has the paths of some files that are known to fit, if there are any. certain is false if no file has shown
// the types of the columns, and so only the names were used.
func (n *source) exclude(ctx context.Context, all *parquet.Listing, sample []string) (certain bool, _ error) {
	text := n.textOfCondition()
	// Any file can contradict its directory with --prefer file, and the other options name what they apply to.
	if text == "" || n.job.Prefer == model.PreferFile || n.job.Again || len(n.job.AsTheyAre) > 0 {
		return true, nil
	}
	l, err := listing.Place(new(n.request().Job), lists.Filter(all.Files, n.run.IsUnread))
	if err != nil || !namesDirectory(text, l.Files) {
		return true, err
	}
	if err := n.lookAtOutput(ctx); err != nil {
		return false, err
	}
	r, condition := n.probe()
	excluded, samples := survey.GuessRuledOut(&r.Job, l), [][]string{sample}
	if sample == nil {
		samples = samplesOf(l.Files, excluded)
	}
	for _, sample := range samples {
		// The survey of the job reports the errors that matter.
		if found, err := survey.RuledOut(ctx, r, l, sample, condition); err == nil {
			excluded, certain = found, true
			break
		}
	}
	all.Files = slices.DeleteFunc(all.Files, func(f parquet.Found) bool { return excluded[f.Path] })
	n.run.Exclude(excluded)
	return certain, ctx.Err()
}

// textOfCondition returns a text with the names of all columns that the condition can test; "" if there is none.
func (n *source) textOfCondition() string {
	switch q := n.query; {
	case q != nil && q.Needed != nil:
		return strings.Join(lists.Of(q.Stages, func(s model.StageSpec) string { return s.SQL }), " ")
	case q == nil && n.job.Where != "":
		return n.job.Where + " " + strings.Join(n.job.Select, " ") // it can rename a directory
	}
	return ""
}

// probe returns the request for a sample, and how to get the condition from its survey.
func (n *source) probe() (survey.Request, survey.Condition) {
	r := n.request()
	r.Job.OnBadFile = model.BadFileFail
	if n.query != nil {
		return r, n.query.Needed
	}
	r = forSomeFiles(r)
	r.Job.Where = n.job.Where
	return r, func(_ context.Context, s *survey.Survey, _ []parquet.Found) (survey.Needed, error) {
		return survey.Needed{Where: s.Job.Where}, nil
	}
}

// namesDirectory reports whether a text contains the name of a column that the path of some file makes.
func namesDirectory(text string, files []parquet.Found) bool {
	text = strings.ToLower(text)
	isNamed := func(column string) bool { return strings.Contains(text, strings.ToLower(column)) }
	return slices.ContainsFunc(files, func(f parquet.Found) bool {
		return slices.ContainsFunc(hive.Names(f.RelPath), isNamed)
	})
}

// samplesOf returns samples of one file each, if possible among those that do not seem to be excluded.
func samplesOf(files []parquet.Found, excluded map[string]bool) [][]string {
	files = lists.Filter(files, func(f parquet.Found) bool { return !f.Archived })
	if wanted := lists.Filter(files, func(f parquet.Found) bool { return !excluded[f.Path] }); len(wanted) > 0 {
		files = wanted
	}
	return lists.Of(listing.SpreadWithEnds(files, numProbes), func(f parquet.Found) []string { return []string{f.Path} })
}
