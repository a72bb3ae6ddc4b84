package layout

import (
	"testing"

	"github.com/sluice-engine/sluice/model"
)

func TestExpectedTasks(t *testing.T) {
	const bytes, target = 1 << 30, 16 << 20
	k := []string{"k"}
	hash := model.Partitioning{Kind: model.PartitionHash, N: 2, By: k}
	daily := hash
	daily.PartitionBy = []string{"day"}
	many := model.Partitioning{Kind: model.PartitionHash, N: 1024, By: k}
	hot := PartitionSample{Shares: map[model.PartitionKey]float64{{Bucket: 7}: 0.75}}
	for name, c := range map[string]struct {
		conf             model.JobConf
		sample           PartitionSample
		partitions, want int64
	}{
		"two partitions": {conf: model.JobConf{Partitioning: hash}, partitions: 2, want: 2},
		"their slices":   {conf: model.JobConf{Partitioning: hash, SlicesAll: true}, partitions: 2, want: 16},
		"directories":    {conf: model.JobConf{Partitioning: WithSpread(daily, 1024, 8)}, partitions: 256, want: 64},
		"bands":          {conf: model.JobConf{Partitioning: WithBands(many, 16)}, partitions: 1024, want: 16},
		"a hot key":      {conf: model.JobConf{Partitioning: many}, sample: hot, partitions: 1024, want: 1 + 16},
		"a filter": {conf: model.JobConf{Partitioning: many}, sample: PartitionSample{Selected: 1.0 / 64},
			partitions: 1024, want: 4},
		"sorted slices": {conf: model.JobConf{Partitioning: many, SlicesAll: true,
			Writing: model.Writing{SortBy: []string{"k", "ts"}}}, sample: hot, partitions: 1024, want: 12 + 16},
		"one sort key": {conf: model.JobConf{Partitioning: many, SlicesAll: true, Writing: model.Writing{SortBy: k}},
			sample: hot, partitions: 1024, want: 12 + 16},
	} {
		c.conf.TargetFileBytes = target
		sizes := expectedSizes(c.conf.Partitioning, c.sample, bytes, c.partitions)
		if got := expectedTasks(&c.conf, &sizes, 8); got != c.want {
			t.Errorf("%s: %d tasks, want %d", name, got, c.want)
		}
	}
}

func TestThePlanCountsTheTasksOfAnUpsert(t *testing.T) {
	in := ExplainInput{OutBytes: 64 << 20, Threads: 8, Job: Job{InputRows: 1000,
		Conf: model.JobConf{Partitioning: model.Partitioning{Kind: model.PartitionHash, N: 64},
			Writing: model.Writing{TargetFileBytes: 128 << 20}},
		Change: &Change{Rows: model.RowChanges{Inserted: 250, Superseded: 750}, Splits: make([]model.Split, 3)}}}
	if got := Explain(in).WriteTasks.Value; got != 4+3 {
		t.Errorf("%d tasks, want 4 for the rows that win and 3 for stored files", got)
	}
}

func TestTheLargestOfSpreadPartitionsHaveTheirNumbers(t *testing.T) {
	p := WithSpread(model.Partitioning{Kind: model.PartitionHash, N: 2, PartitionBy: []string{"day"}}, 1024, 8)
	var s Sizes
	s.Add(nil, []model.ValueSize{{Key: model.PartitionKey{Bucket: p.Ring().Bucket(1, "day=1"), Path: "day=1"}}})
	if got, _ := s.Largest(p, 1); got[0].Key != (model.PartitionKey{Bucket: 1, Path: "day=1"}) {
		t.Errorf("got %v, want number 1 of day=1", got)
	}
}
