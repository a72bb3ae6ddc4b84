package plan

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// onCluster returns the configuration of a job on a cluster whose slots have some memory.
func onCluster(t *testing.T, in string, spec model.JobSpec, memory int64) model.JobConf {
	t.Helper()
	return tasksOnCluster(t, in, spec, memory).Conf
}

func tasksOnCluster(t *testing.T, in string, spec model.JobSpec, memory int64) layout.Job {
	t.Helper()
	spec.Input, spec.Out = []string{in}, in+"-out"
	spec.Normalize()
	p, err := Prepare(t.Context(), spec, Request{ID: "job", UUID: uuid.Nil.String(), Slots: 1, SlotMemory: memory,
		ClusterThreads: 8, AnyOutput: true,
		Site: Site{FS: vfs.OS, Threads: 1, Execution: model.ExecutionStaged, Cluster: true}})
	if err != nil {
		t.Fatal(err)
	}
	return p.Tasks
}

// noise returns a text of 64 characters that hardly compresses.
func noise(file, row int) string {
	seed := []byte(fmt.Sprint(file, "/", row))
	return fmt.Sprintf("%x%x", [16]byte(uuid.NewMD5(uuid.Nil, seed)), [16]byte(uuid.NewSHA1(uuid.Nil, seed)))
}

func TestAFilterThatMissesTheSampleKeepsTheBands(t *testing.T) {
	in := textFiles(t, 12, 18_000, func(file, row int) string {
		if file == 0 {
			return "error"
		}
		return noise(file, row)
	})
	spec := model.JobSpec{By: []string{"n"}, N: 5000, SplitSize: 64 << 10}
	all := onCluster(t, in, spec, 8<<20).Partitioning.NumBands()
	spec.Where = "type = 'error'"
	if got := onCluster(t, in, spec, 8<<20).Partitioning.NumBands(); got != all || all < 2 {
		t.Errorf("%d bands with the filter and %d without it, want the same number of at least 2", got, all)
	}
}

func TestAHotRangeIsPlannedLikeAHotHash(t *testing.T) {
	in := textFiles(t, 12, 30_000, func(file, row int) string {
		if row%5 > 0 {
			return "hot"
		}
		return noise(file, row) + noise(row, -file) + noise(-file, row) + noise(file, -row)
	})
	key := []string{"type"}
	spec := model.JobSpec{RangeBy: key, SortWithin: []string{"type", "n"}, TargetFileSize: 1 << 20}
	c := onCluster(t, in, spec, 0)
	if !c.SlicesAll || !c.SortsRuns() || c.LargestBytes < c.SortedBytes*3/4 {
		t.Errorf("%d parts, and %d of %d bytes in the largest range; want sorted runs that are cut for slices",
			c.Partitioning.Parts, c.LargestBytes, c.SortedBytes)
	}
	spec.SortWithin = key
	if c := onCluster(t, in, spec, 0); !c.SlicesAll || !c.SortsRuns() {
		t.Error("the rows of the key are in one part, although slices can divide them")
	}
}

func TestThePlanKnowsWhatOneTaskCollectsOfAFrequentKey(t *testing.T) {
	input := func(frequent string) string {
		return textFiles(t, 12, 30_000, func(file, row int) string {
			if row%5 > 0 {
				return frequent
			}
			return noise(file, row) + noise(row, -file) + noise(-file, row) + noise(file, -row)
		})
	}
	short, long := input("hot"), input(strings.Repeat("hot", 30))
	key := []string{"type"}
	for name, c := range map[string]struct {
		in       string
		spec     model.JobSpec
		together bool
	}{
		"ranges":                {short, model.JobSpec{RangeBy: key}, false},
		"hashes":                {short, model.JobSpec{By: key, N: 20}, false},
		"ranges of a long key":  {long, model.JobSpec{RangeBy: key}, true},
		"hashes of a long key":  {long, model.JobSpec{By: key}, true},
		"ranges with row limit": {short, model.JobSpec{RangeBy: key, MaxRowsPerFile: 1000}, true},
		"hashes with row limit": {short, model.JobSpec{By: key, N: 20, MaxRowsPerFile: 1000}, true},
	} {
		c.spec.SortWithin, c.spec.TargetFileSize = key, 1<<20
		c.spec.SplitSize = 1 << 20
		j := tasksOnCluster(t, c.in, c.spec, 0)
		share := float64(j.Collected.Value) / float64(j.ScratchBytes().Value)
		if c.together && (share < 0.7 || share > 0.9) || !c.together && share > 0.5 {
			t.Errorf("%s: one task collects %.2f of the rows, of which 0.8 have one key", name, share)
		}
	}
}
