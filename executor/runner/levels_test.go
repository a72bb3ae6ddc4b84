package runner_test

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/gen"
)

// A shuffle in two levels writes the rows of any other shuffle, whichever values the plan gives pages of their own.
func TestTwoLevelsKeepTheRows(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	for _, seed := range []uint64{0, 1, 2, 3} {
		files, want := typesFiles(t, seed, 4, 80, 20)
		one := newJob(t, files, 2, byValue)
		one.runAll(t)
		p := byValue
		p.TwoLevels = true
		p.MaxValues, p.Buckets = 1, 3
		if seed%2 == 0 {
			p.Own, p.OwnSlices = [][]byte{[]byte(hottest(one.maps).Path)}, true
		}
		j := newJob(t, files, 2, p)
		j.conf.PieceRows = 20
		j.env.MemoryBytes = 1 + int64(seed)*100_000
		j.sortBy(t, [][]string{nil, {"id"}}[seed/2])
		j.planned = true
		j.runAll(t)
		j.checkOutput(t, want)
		j.checkSorted(t)
		for _, m := range j.maps {
			if m.Values > int64(len(p.Own)) {
				t.Errorf("seed %d: %d values have pages of their own, want those of the plan", seed, m.Values)
			}
		}
	}
}

// Memory determines where the runs of a map task end, and so how its pieces are encoded. The files must not show it.
func TestTwoLevelsWriteTheSameBytes(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	in := filepath.Join(t.TempDir(), "in")
	if _, err := gen.Events(t.Context(), gen.Options{Dir: in, Rows: 24_000, Files: 24, Types: 150, Seed: 1}); err != nil {
		t.Fatal(err)
	}
	spec := model.JobSpec{Input: []string{in}, PartitionBy: []string{"type"}, TargetFileSize: 128 << 10, NoFsync: true}
	run := func(threads int, memory int64) *job {
		j, _ := surveyed(t, spec, 3, model.ExecutionStaged)
		j.threads = threads
		j.env.MemoryBytes = memory
		j.taskBytes = 256 << 10
		if p := j.conf.Partitioning; !p.TwoLevels || !p.OwnSlices {
			t.Fatalf("%+v, want two levels with slices", p)
		}
		j.runAll(t)
		if !slices.ContainsFunc(j.ranges(), func(r model.ReduceRange) bool { return r.Slices > 1 }) {
			t.Errorf("no value is sliced, want the largest")
		}
		return j
	}
	a, b := run(1, 256<<20), run(3, 8<<20)
	for _, name := range listFiles(t, a.conf.Out) {
		first, err := os.ReadFile(filepath.Join(a.conf.Out, name))
		if err != nil {
			t.Fatal(err)
		}
		if second, err := os.ReadFile(filepath.Join(b.conf.Out, name)); err != nil || !bytes.Equal(first, second) {
			t.Errorf("%s has other bytes with less memory and more threads (%v)", name, err)
		}
	}
}
