package sample

import "math/rand/v2"

// Drawn is a row group of a random selection.
type Drawn struct {
	RowGroup
	Rows int64
	// Chance is the probability with which it was selected. Each of its rows stands for 1/Chance rows of the input.
	Chance float64
}

// Draw selects about n row groups from all parts of the input, large ones more often than small ones. It selects more
// if they would have less than a share of all rows. The result depends only on the arguments and on the sizes.
//
// Equal distances would select the same hour of every day. So neighbours compete for their combined chance, until it
// reaches 1 for one of them; this is known as pivotal sampling.
func (r *Reader) Draw(n int, share float64, seed uint64) (drawn []Drawn) {
	random := rand.New(rand.NewPCG(seed, uint64(n)))
	in := r.Schema.Input
	var candidate Drawn
	held := 0.0 // the chance that the candidate has collected
	for _, ref := range r.RowGroups() {
		next := Drawn{RowGroup: ref, Rows: in.Files[ref.File].RowGroups[ref.Index].Rows}
		next.Chance = min(max(float64(n)*float64(next.Rows)/float64(max(in.Rows, 1)), share), 1)
		held += next.Chance
		if held < 1 {
			if random.Float64()*held < next.Chance {
				candidate = next
			}
			continue
		}
		if random.Float64()*(2-held) < 1-next.Chance {
			candidate, next = next, candidate
		}
		drawn = append(drawn, next)
		held--
	}
	if random.Float64() < held {
		drawn = append(drawn, candidate)
	}
	return drawn
}

// openRows is about the number of rows that take as long to read as a row group takes to open.
const openRows = 1024

// Effort returns the share of the input that takes as long to read as a number of rows. Tiny row groups count as
// larger ones, or a sample of some million rows would open each of a million files.
func (r *Reader) Effort(rows int) float64 {
	in := r.Schema.Input
	var groups int64
	for i := range in.Files {
		groups += int64(len(in.Files[i].RowGroups))
	}
	return float64(rows) / float64(max(in.Rows, groups*openRows, 1))
}
