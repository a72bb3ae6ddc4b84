package tasks

import (
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

func TestLeastMemory(t *testing.T) {
	const mib, all = 1 << 20, 10 * 400
	for name, c := range map[string]struct {
		change func(*layout.Job)
		want   int64 // MiB
	}{
		"a slice is written as it is read": {func(*layout.Job) {}, 512},
		"large row groups":                 {func(j *layout.Job) { j.Conf.RowGroupBytes = 128 * mib }, 2048},
		"sorted rows wait":                 {func(j *layout.Job) { j.Conf.SortBy = []string{"id"} }, all},
		"several partitions wait":          {func(j *layout.Job) { j.Splits[1].Chunks[1].RelPath = "c/3" }, all},
		"a map task holds its pages":       {func(j *layout.Job) { j.Conf.Execution = model.ExecutionStaged }, 800},
		"all splits are one task":          {func(j *layout.Job) { j.Conf.Grouped = false }, 0},
		"directories without a shuffle": {func(j *layout.Job) {
			j.Conf.Partitioning = model.Partitioning{Kind: model.PartitionNone, PartitionBy: []string{"day"}}
		}, all},
	} {
		j := &layout.Job{InputBytes: 800 * mib, Demand: layout.Demand{PerByte: 10}}
		j.Conf.Execution, j.Conf.Grouped = model.ExecutionFused, true
		j.Conf.Partitioning.Kind = model.PartitionDirectory
		j.Conf.TargetFileBytes, j.Conf.RowGroupBytes = 512*mib, 16*mib
		for _, dir := range []string{"a/", "b/"} {
			j.Splits = append(j.Splits,
				model.Split{Bytes: 400 * mib, Chunks: []model.SplitChunk{{RelPath: dir + "0"}, {RelPath: dir + "1"}}})
		}
		c.change(j)
		if got := LeastMemory(j, j.InputBytes) / mib; got != c.want {
			t.Errorf("%s: got %d MiB, want %d", name, got, c.want)
		}
	}
}
