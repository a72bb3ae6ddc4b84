package rowchange

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/dataset/names"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/losers"
)

// This file refuses an upsert in which old rows would replace newer ones.

const (
	// oneDelivery is how far the times of files can differ that were written or copied together, in any order.
	oneDelivery = time.Minute
	// timeBits hold the milliseconds of more than 500 years.
	timeBits = 44
)

// compareFileTimes makes the search of an upsert count the rows that lose only because an older file has a later path.
func (p *planner) compareFileTimes(search *losers.Search, input []model.SplitChunk) {
	if p.job.LaterFileWins() && !p.job.IsStaged {
		search.CompareTimes(input, p.timesOf(input), oneDelivery.Milliseconds())
	}
}

// timesOf returns for each file a number that grows with the milliseconds of its time.
//
// The user has chosen the order of the inputs, so all files of a later input count as newer, unless a shell seems to
// have chosen it. A first load counts as the oldest file of its input, because it can take longer than the first
// changes, and a copy of the folder has lost the times. For the latter reason, too, numbers overrule times among the
// paths that differ only in digits, unless they are dates with the year last.
func (p *planner) timesOf(input []model.SplitChunk) []int64 {
	newest, expanded := map[string]int64{}, p.sortedAsText(input)
	return lists.Of(input, func(c model.SplitChunk) int64 {
		if names.IsLoad(c.Path) || p.looksLikeLoad(c.Path) {
			c.ModTime = 0
		}
		series := names.WithoutDigits(c.Path)
		place, isExpanded := expanded[series]
		if !isExpanded {
			place = p.survey.InputOf[c.Path]
		}
		if isExpanded || names.HasYearLast(c.Path) {
			series = c.Path
		}
		newest[series] = max(newest[series], int64(place)<<timeBits+time.Unix(0, c.ModTime).UnixMilli())
		return newest[series]
	})
}

// sortedAsText finds the series of inputs such as 1.csv 10.csv 9.csv, which a shell makes of *.csv. It returns the
// number of the first input of each.
func (p *planner) sortedAsText(input []model.SplitChunk) map[string]int {
	bySeries, first := map[string][]string{}, map[string]int{}
	for i := 0; i < len(input) && len(p.job.Input) > 1; i++ {
		series := names.WithoutDigits(input[i].Path)
		bySeries[series] = append(bySeries[series], input[i].Path)
	}
	for series, files := range bySeries {
		if slices.IsSorted(files) && (names.HasYearLast(files[0]) || !slices.IsSortedFunc(files, names.Order(files, nil))) {
			first[series] = p.survey.InputOf[files[0]]
		}
	}
	return first
}

func (p *planner) looksLikeLoad(path string) bool {
	_, found := slices.BinarySearch(p.survey.LikeLoads, path)
	return found
}

// dependsOnOrder reports whether the output would get other rows with the files in the order of the times that the
// search has compared.
func (o *outcome) dependsOnOrder(ctx context.Context, times []int64) bool {
	byTime := lists.Indexes(len(times))
	slices.SortStableFunc(byTime, func(a, b int) int { return cmp.Compare(times[a], times[b]) })
	return o.decided.Overruled.Rows > 0 && !o.isSameWith(ctx, byTime)
}

// refuseOlderWinners refuses an upsert whose result depends on whether the names or the times order its files.
func (o *outcome) refuseOlderWinners(ctx context.Context) error {
	overruled, input := o.decided.Overruled, o.input.Chunks
	if overruled.Rows == 0 || !o.dependsOnOrder(ctx, o.timesOf(input)) {
		return nil
	}
	winner, why := input[overruled.Winner].Path, "is older"
	if o.looksLikeLoad(winner) {
		why = "looks like a first load"
	}
	return refusal(ctx, "%s %s, but its name sorts last, so it would undo %s of %s: name the column that orders the "+
		"changes with --newest-by, or give the files as separate inputs, the oldest first",
		winner, why, model.NumberOf(overruled.Rows, "row"), input[overruled.Loser].Path)
}

// refusal returns the error for a result that differs from another one, unless the comparison was only interrupted.
func refusal(ctx context.Context, format string, a ...any) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return model.Failf(model.ReasonUser, format, a...)
}

// refuseLate refuses new files of a landing zone that would undo the rows of later files, which earlier jobs have read.
func (p *planner) refuseLate(ctx context.Context, key losers.Key) (err error) {
	overtaken := p.survey.Overtaken
	if overtaken.With == nil {
		return nil
	}
	input, err := rowsOf(overtaken.With)
	if err != nil {
		return err
	}
	// The times are the order of arrival. Only late files and those read before are further apart than the tolerance.
	times := lists.Of(input.Chunks, func(c model.SplitChunk) int64 {
		switch {
		case overtaken.Late[c.Path]:
			return 2
		case overtaken.ReadBefore[c.Path]:
			return 0
		}
		return 1
	})
	search := losers.Begin(p.Options, key, losers.Newest)
	defer func() { err = errors.Join(err, search.Close()) }()
	search.CompareTimes(input.Chunks, times, 1)
	if err := search.AddNew(ctx, input); err != nil {
		return err
	}
	result, err := search.Resolve(ctx)
	if err != nil {
		return err
	}
	all := &planner{Options: p.Options, survey: overtaken.With, job: p.job}
	o := &outcome{planner: all, key: key, input: input, found: &stored{}, decided: result}
	if !o.dependsOnOrder(ctx, times) {
		return nil
	}
	late := input.Chunks[result.Overruled.Loser].Path
	return refusal(ctx, "%s comes late, and would undo rows of %s, which is loaded: upsert copies of it and of all "+
		"later files without --new, and then mark it as read with --from-now --as-they-are %s",
		late, input.Chunks[result.Overruled.Winner].Path, quote.Word(late))
}

// refuseResent refuses the files of a landing zone that have known content, if they change the output.
func (o *outcome) refuseResent(ctx context.Context) error {
	result, input := o.decided, o.input.Chunks
	undone := "updates or deletes"
	switch {
	case o.survey.Landing == nil:
		return nil
	case len(o.job.NewestBy) == 0:
	case result.Counts.Inserted == 0:
		return nil
	default: // versions protect updated rows, but a deleted row has none
		undone = "deletes"
	}
	var names []string
	resent := o.survey.Landing.Resent()
	for i := range input {
		rows, lost := result.New[i].Count()
		mayDelete := result.Counts.Deleted > 0 && result.New[i].Decides && len(o.job.NewestBy) == 0
		if (lost < rows || mayDelete) && resent[input[i].Path] {
			names = append(names, input[i].Path)
		}
	}
	others := lists.Filter(lists.Indexes(len(input)), func(i int) bool { return !resent[input[i].Path] })
	if len(names) == 0 || o.isSameWith(ctx, others) {
		return nil
	}
	read := "--duplicates read"
	if o.survey.Landing.SkipsCopies() { // that option would apply them, too
		read += ", and --exclude the moved or compressed copies of loaded files"
	}
	return refusal(ctx, "%s: an earlier file had this content, so it would undo later %s of its rows\nif it was "+
		"merely sent again, add --duplicates skip; if the rows really have returned to these values, add %s",
		model.NameSome(names), undone, read)
}
