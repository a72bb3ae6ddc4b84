package runner_test

import (
	"math/rand/v2"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
)

// rowsByDirectory returns the ids of the rows in each directory.
func (j *job) rowsByDirectory(t *testing.T) map[string][]int64 {
	t.Helper()
	out := map[string][]int64{}
	for _, f := range listFiles(t, j.conf.Out) {
		dir := filepath.Dir(f)
		out[dir] = append(out[dir], ids(t, filepath.Join(j.conf.Out, f))...)
	}
	for _, list := range out {
		slices.Sort(list)
	}
	return out
}

// Values beyond the limit share pages until they are written. Both executions write the same rows to the same
// directories as without a limit, and in order if the job sorts.
func TestLimitOfValuesDoesNotChangeTheOutput(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	for _, seed := range variants[uint64](0, 1, 2, 3, 4, 5) {
		r := rand.New(rand.NewPCG(seed, 5))
		files, want := typesFiles(t, seed, 3, 100, 30)
		p := []model.Partitioning{byValue, byPair}[r.IntN(2)]
		by := [][]string{nil, {"id"}}[r.IntN(2)]
		limit := 1 + r.IntN(20)
		budget := 1 + r.Int64N(400_000)
		pieceRows := 1 + r.Int64N(60)
		run := func(limit int, execution model.Execution) *job {
			p.MaxValues = limit
			j := newJob(t, files, 2, p)
			j.conf.PieceRows = pieceRows
			j.env.MemoryBytes = budget
			j.sortBy(t, by)
			if execution == model.ExecutionFused {
				j.fuse()
			}
			j.runAll(t)
			j.checkOutput(t, want)
			j.checkSorted(t)
			return j
		}
		free := run(0, model.ExecutionFused)
		for _, execution := range []model.Execution{model.ExecutionFused, model.ExecutionStaged} {
			limited := run(limit, execution)
			if !reflect.DeepEqual(limited.rowsByDirectory(t), free.rowsByDirectory(t)) {
				t.Errorf("%s, %s: with at most %d values a directory has other rows", p, execution, limit)
			}
			if !reflect.DeepEqual(limited.hash(), free.hash()) {
				t.Errorf("%s, %s: with at most %d values the content hash differs", p, execution, limit)
			}
		}
	}
}
