package layout

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model"
)

func TestOneExecutorMustHoldTheLargestReduceTask(t *testing.T) {
	executors := []model.ExecutorStatus{{ScratchFree: 100 << 30}, {ScratchFree: 100 << 30}}
	for _, c := range []struct {
		maps, task int64
		warns      bool
	}{{10, 0, false}, {10, 50, false}, {10, 60, true}, {1, 60, false}, {1, 110, true}} {
		need := ScratchNeed{Outputs: Figure{Value: 100 << 30}, MapTasks: c.maps, ReduceTask: c.task << 30}
		if got := need.Warning(executors); (got != "") != c.warns || strings.Contains(got, "a reduce task") != c.warns {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestWhatReduceTasksCollect(t *testing.T) {
	buckets := []model.BucketSize{{Bucket: 0, Bytes: 10}, {Bucket: 1, Bytes: 20}, {Bucket: 2, Bytes: 25},
		{Bucket: 4, Bytes: 99}}
	all, hot := model.ReduceRange{Hi: 4, Bytes: 55}, model.ReduceRange{Hi: 1, Only: &model.PartitionKey{}, Bytes: 7}
	for name, c := range map[string]struct {
		r     model.ReduceRange
		sorts bool
		band  int
		want  int64
	}{
		"unsorted":         {all, false, 0, 0},
		"sorted":           {all, true, 0, 25},
		"joined":           {model.ReduceRange{Hi: 4, Bytes: 55, Joined: true}, true, 0, 55},
		"bands":            {all, false, 2, 30},
		"outside of bands": {hot, false, 2, 0},
		"sorted value":     {hot, true, 2, 7},
	} {
		conf := model.JobConf{Partitioning: model.Partitioning{Band: c.band}}
		if c.sorts {
			conf.SortBy = []string{"k"}
		}
		ranges := []model.ReduceRange{c.r}
		if SetCollected(ranges, buckets, &conf); ranges[0].Collected != c.want {
			t.Errorf("%s: %d bytes, want %d", name, ranges[0].Collected, c.want)
		}
	}
}
