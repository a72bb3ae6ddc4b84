package runner_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/shuffle/gen"
)

// idsByPartition returns the ids of each partition of the output, in their order.
func (j *job) idsByPartition(t *testing.T) map[string][]int64 {
	t.Helper()
	all := map[string][]int64{}
	for _, f := range slices.Sorted(slices.Values(listFiles(t, j.conf.Out))) {
		name := filepath.Dir(f)
		if j.conf.Partitioning.Numbered() {
			name += filepath.Base(f)[:len("part-00000")]
		}
		ids, _ := idsAndTexts(t, filepath.Join(j.conf.Out, f))
		all[name] = append(all[name], ids...)
	}
	return all
}

// With bands every row is in the same partition, and at the same place, as without them: in memory and on scratch.
func TestBandsKeepEachRowInItsPlace(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	files, want := typesFiles(t, 1, 4, 100, 20)
	id := []string{"id"}
	for name, spec := range map[string]model.JobSpec{
		"hash":            {By: id, N: 40},
		"sorted hash":     {By: id, N: 7, SortWithin: []string{"id desc"}},
		"round robin":     {N: 9},
		"ranges":          {RangeBy: id, N: 8, SortWithin: id},
		"values":          {PartitionBy: byValue.PartitionBy},
		"hash and values": {By: id, N: 5, PartitionBy: byValue.PartitionBy},
		"random files":    {ShuffleRows: "7", N: 7},
		"random file":     {ShuffleRows: "7", N: 1},
	} {
		t.Run(name, func(t *testing.T) {
			spec.Input, spec.NoFsync = files, true
			spec.SplitSize = 64 << 10
			plan := func() *job {
				j, _ := surveyed(t, spec, 2, model.ExecutionStaged)
				p := &j.conf.Partitioning
				p.TwoLevels, p.Band = false, 0
				p.MaxValues = 0
				if spec.ShuffleRows != "" {
					p.Parts = 5
				}
				j.conf.PieceRows, j.taskBytes = 20, 20_000
				return j
			}
			plain := plan()
			plain.conf.Partitioning.Spread = 0
			plain.runAll(t)
			for _, memory := range []int64{64 << 20, 30_000} {
				j := plan()
				p := layout.WithBands(j.conf.Partitioning, 2)
				if p.Parts == 0 {
					own := *hottest(plain.maps)
					own.Bucket = p.Ring().Bucket(own.Bucket, own.Path)
					p.Own = [][]byte{[]byte(p.OwnText(own))}
				}
				j.conf.Partitioning, j.env.MemoryBytes = p, memory
				j.runAll(t)
				j.checkOutput(t, want)
				if got, want := j.idsByPartition(t), plain.idsByPartition(t); !maps.EqualFunc(got, want, slices.Equal) {
					t.Errorf("with %d bytes: %v, want %v", memory, got, want)
				}
				spills := lists.Sum(j.writes, func(w model.WriteOutput) int { return w.Spills })
				if (spills > 0) != (memory < 1<<20) {
					t.Errorf("%d spills with %d bytes", spills, memory)
				}
				for _, m := range j.maps {
					if len(m.Buckets) > 3 {
						t.Errorf("a map task reports %d buckets, want two bands and one partition", len(m.Buckets))
					}
				}
				if left, err := os.ReadDir(j.env.ScratchDir); err != nil || len(left) != len(j.maps) {
					t.Errorf("scratch has %v (%v), want only the map outputs", left, err)
				}
			}
		})
	}
}

// More tasks than -n write, and each directory gets the files that it would get without the spread.
func TestSpreadDirectoriesKeepTheirFiles(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	files, want := typesFiles(t, 1, 4, 100, 20)
	id := []string{"id"}
	for name, spec := range map[string]model.JobSpec{
		"hash":          {By: id, N: 2},
		"shared pages":  {By: id, N: 2, MaxPartitionValues: 3},
		"sorted ranges": {RangeBy: id, N: 2, SortWithin: []string{"id desc"}},
		"merged ranges": {RangeBy: id},
		"round robin":   {N: 2},
	} {
		t.Run(name, func(t *testing.T) {
			spec.Input, spec.NoFsync = files, true
			spec.PartitionBy, spec.SplitSize = byValue.PartitionBy, 64<<10
			plain, _ := surveyed(t, spec, 2, model.ExecutionStaged)
			j, _ := surveyed(t, spec, 2, model.ExecutionStaged)
			plain.conf.Partitioning.Spread = 0
			plain.runAll(t)
			j.taskBytes = lists.Sum(plain.maps, func(m model.MapOutput) int64 { return m.Bytes }) / 8
			j.runAll(t)
			j.checkOutput(t, want)
			if got, want := j.idsByPartition(t), plain.idsByPartition(t); !maps.EqualFunc(got, want, slices.Equal) {
				t.Errorf("got %v, want %v", got, want)
			}
			if got, want := listFiles(t, j.conf.Out), listFiles(t, plain.conf.Out); !slices.Equal(got, want) {
				t.Errorf("got the files %v, want %v", got, want)
			}
			ranges := lists.Count(j.ranges(), func(r model.ReduceRange) bool { return r.Only == nil })
			if ranges <= 2 {
				t.Errorf("%d tasks share the small partitions, want more than there are numbers", ranges)
			}
			for _, w := range j.writes {
				if slices.ContainsFunc(w.Hot, func(v model.ValueSize) bool { return v.Key.Bucket >= 2 }) {
					t.Errorf("a task reports the partitions %v, want their numbers", w.Hot)
				}
			}
		})
	}
}

func TestSmallPartitionsOfABandAreJoined(t *testing.T) {
	files, want := oneGroup(t, 3, 100)
	j := newJob(t, files, 1, model.Partitioning{Kind: model.PartitionHash, By: []string{"id"}, N: 12, Coalesce: true,
		Band: 4})
	j.sortBy(t, []string{"id"})
	j.planned = true
	j.runAll(t)
	j.checkOutput(t, want)
	j.checkSorted(t)
	if got := listFiles(t, j.conf.Out); len(got) != 3 {
		t.Errorf("%v, want a file for each band", got)
	}
}

func TestThePlanKnowsTheSizeOfTheMapOutputs(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	in := filepath.Join(t.TempDir(), "in")
	if _, err := gen.Events(t.Context(), gen.Options{Dir: in, Rows: 20_000, Files: 2, Types: 20, Seed: 1}); err != nil {
		t.Fatal(err)
	}
	by := []string{"device_id"}
	for i, c := range []struct {
		spec  model.JobSpec
		bands bool
	}{
		{model.JobSpec{By: by, N: 4}, false},
		{model.JobSpec{By: by, N: 4, Compression: "none"}, false},
		{model.JobSpec{By: by}, false},
		{model.JobSpec{By: by, N: 3000}, true},
		{model.JobSpec{By: []string{"type"}, N: 3000}, false},
		{model.JobSpec{RangeBy: by, N: 1000}, true},
		{model.JobSpec{ShuffleRows: "1", N: 5000}, true},
		{model.JobSpec{PartitionBy: []string{"type"}}, false},
	} {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			c.spec.Input = []string{in}
			j, planned := surveyed(t, c.spec, 2, model.ExecutionStaged)
			var bytes int64
			for i := range j.splits {
				res, err := j.runMap(t.Context(), i)
				if err != nil {
					t.Fatal(err)
				}
				bytes += res.Map.Bytes
			}
			ratio := float64(bytes) / float64(planned.ShuffleBytes.Value)
			t.Logf("%.2f times the plan, %.2f times the input", ratio, float64(bytes)/float64(planned.BytesIn.Value))
			if ratio > 1.5 || ratio < 1/1.5 || planned.TwoLevels != c.bands {
				t.Errorf("%s: map outputs of %.2f times the plan; two levels: %t", planned.Partitioning, ratio, planned.TwoLevels)
			}
		})
	}
}

// Each map task has few rows of a large sorted partition, with keys from all over it.
func TestSlicesAfterTinyMapTasksFetchLittleElse(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	in := filepath.Join(t.TempDir(), "in")
	if _, err := gen.Events(t.Context(), gen.Options{Dir: in, Rows: 100_000, Files: 50, Types: 3, Seed: 1}); err != nil {
		t.Fatal(err)
	}
	j, planned := surveyed(t, model.JobSpec{Input: []string{in}, N: 1, SortWithin: []string{"device_id"},
		SplitSize: 4 << 20, TargetFileSize: 1 << 20, NoFsync: true}, 2, model.ExecutionStaged)
	j.conf.SlicesAll, j.conf.PieceRows = true, 2000
	j.conf.SortedBytes, j.conf.LargestBytes = planned.BytesIn.Value, planned.BytesIn.Value
	j.runAll(t)
	written := lists.Sum(j.maps, func(m model.MapOutput) int64 { return m.Bytes })
	fetched := lists.Sum(j.writes, func(w model.WriteOutput) int64 { return w.Fetch.LocalBytes })
	rows := lists.Sum(j.writes, func(w model.WriteOutput) int64 { return w.Rows })
	if len(j.writes) < 4 || fetched >= 2*written || rows != j.inputRows {
		t.Errorf("%d tasks fetch %d bytes of %d, and write %d rows", len(j.writes), fetched, written, rows)
	}
}
