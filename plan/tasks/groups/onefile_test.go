package groups_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/tasks/groups"
	"github.com/sluice-engine/sluice/storage/vfs"
)

func TestALargeMachineGetsASliceForEachFile(t *testing.T) {
	const mib, rowBytes = 1 << 20, 1 << 10
	type input struct {
		*layout.Job
		*groups.Options
		factor float64 // by which the size of the samples changes
	}
	const oneTask = "[360]"
	for name, c := range map[string]struct {
		groupMiB int64
		change   func(*input)
		want     string // MiB of each task
	}{
		"rows keep their size":  {2, func(*input) {}, "[100 100 100 60]"},
		"rows shrink a little":  {2, func(in *input) { in.factor = 0.9 }, "[106 106 106 42]"},
		"no tiny remainder":     {2, func(in *input) { in.Conf.TargetFileBytes = 88 * mib }, "[88 88 88 96]"},
		"rows shrink much":      {2, func(in *input) { in.factor = 0.6 }, oneTask},
		"rows grow much":        {2, func(in *input) { in.factor = 1.5 }, oneTask},
		"large row groups":      {40, func(*input) {}, oneTask},
		"one file is different": {2, func(in *input) { in.Files[1].RowGroups[9].Rows *= 9 }, oneTask},
		"a small machine":       {2, func(in *input) { in.AtOnce = 1 }, oneTask},
		"a limit of rows":       {2, func(in *input) { in.Conf.Spec.MaxRowsPerFile = 9 }, oneTask},
		"Bloom filters":         {2, func(in *input) { in.Conf.Spec.BloomFilter = []string{"id"} }, oneTask},
	} {
		t.Run(name, func(t *testing.T) {
			in := input{compaction(0, ""), &groups.Options{AtOnce: 8}, 1}
			in.Conf.TargetFileBytes, in.Conf.RowGroupBytes = 100*mib, 4*mib
			group := layout.RowGroup{Bytes: c.groupMiB * mib, Rows: c.groupMiB * mib / rowBytes}
			for _, path := range []string{"a/0", "a/1", "a/2"} {
				in.Files = append(in.Files, layout.File{Path: path, RelPath: path,
					RowGroups: slices.Repeat([]layout.RowGroup{group}, int(120/c.groupMiB))})
			}
			c.change(&in)
			for _, f := range in.Files {
				in.Splits[0].Chunks = append(in.Splits[0].Chunks, f.Chunk(lists.Indexes(len(f.RowGroups))))
			}
			tasks := groups.Make(withExecutors(t, in.factor*rowBytes, ""), vfs.OS, in.Job, *in.Options)
			if got := fmt.Sprint(lists.Of(tasks, func(s model.Split) int64 { return s.Bytes / mib })); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
			if got, want := rowGroupsOf(tasks), rowGroupsOf(in.Splits); !slices.Equal(got, want) {
				t.Errorf("the tasks read %v, want %v", got, want)
			}
		})
	}
}

func rowGroupsOf(splits []model.Split) (names []string) {
	for _, s := range splits {
		for _, c := range s.Chunks {
			for _, g := range c.RowGroups {
				names = append(names, fmt.Sprint(c.Path, "#", g))
			}
		}
	}
	return names
}
