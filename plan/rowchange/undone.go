package rowchange

import (
	"slices"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/shuffle/losers"
)

// This file warns of an upsert in which old rows may replace newer ones.

const (
	// oneDelivery is how far the times of files can differ that were written or copied together, in any order.
	oneDelivery = time.Minute
	// timeBits hold the milliseconds of more than 500 years.
	timeBits = 44
)

// compareFileTimes makes the search of an upsert count the rows that lose only because an older file has a later path.
// The user has chosen the order of the inputs, so all files of a later input count as newer. A first load
// counts as the oldest file of its input, because a copy of the folder has lost the times.
func (p *planner) compareFileTimes(search *losers.Search, input []model.SplitChunk) {
	if p.job.Rule != compiled.NewestWins || len(p.job.NewestBy) > 0 {
		return
	}
	search.CompareTimes(lists.Of(input, func(c model.SplitChunk) int64 {
		if p.isFirstLoad(c.Path) {
			c.ModTime = 0
		}
		return int64(p.survey.InputOf[c.Path])<<timeBits + time.Unix(0, c.ModTime).UnixMilli()
	}), oneDelivery.Milliseconds())
}

func (p *planner) isFirstLoad(path string) bool {
	_, found := slices.BinarySearch(p.survey.FirstLoads, path)
	return found
}

func (p *planner) warnOfOlderWinners(input []model.SplitChunk, o losers.Overruled) {
	if o.Rows == 0 {
		return
	}
	winner := input[o.Winner].Path
	if p.isFirstLoad(winner) {
		winner += ", which looks like a first load because it lacks the columns of --delete-where,"
	}
	p.note(model.CodeOlderRowsWin.Warningf("without --newest-by, the file whose path sorts last wins, so older files "+
		"override %s of newer files: name the column that orders the changes with --newest-by, or give the files as "+
		"separate inputs, the oldest first; for example, %s wins against %s",
		model.NumberOf(o.Rows, "row"), winner, input[o.Loser].Path))
}

// warnOfResent warns of the files of a landing zone that have known content, and whose rows get into the output.
func (p *planner) warnOfResent(input []model.SplitChunk, result *losers.Result) {
	undone := "updates and deletes"
	switch {
	case p.survey.Landing == nil:
		return
	case len(p.job.NewestBy) == 0:
	case result.Counts.Inserted == 0:
		return
	default: // versions protect updated rows, but a deleted row has none
		undone = "deletes"
	}
	var names []string
	resent := p.survey.Landing.Resent()
	for i := range input {
		rows, lost := result.New[i].Count()
		mayDelete := result.Counts.Deleted > 0 && result.New[i].Decides && len(p.job.NewestBy) == 0
		if (lost < rows || mayDelete) && resent[input[i].Path] {
			names = append(names, input[i].Path)
		}
	}
	if len(names) > 0 {
		p.note(model.CodeDuplicate.Warningf("the upsert applies the content of an earlier file again, which undoes "+
			"later %s of its rows; --duplicates skip leaves such files out, and --duplicates read states that they "+
			"are new: %s", undone, model.NameSome(names)))
	}
}
