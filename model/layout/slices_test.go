package layout

import (
	"fmt"
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

func TestSlicesOfASortedPartition(t *testing.T) {
	const samples, target = 1280, 32 << 20 // 40 files
	key := func(n int) []byte { return fmt.Appendf(nil, "%04d", n) }
	for name, c := range map[string]struct {
		sample func(i int) (own, least, most int)
		want   int
	}{
		"narrow pieces":        {func(i int) (int, int, int) { return i, i, i + 1 }, 10},
		"pieces with all keys": {func(i int) (int, int, int) { return i, 0, samples }, maxReaders},
		"one key":              {func(int) (int, int, int) { return 7, 7, 7 }, 1},
		"one key has a half":   {func(i int) (int, int, int) { k := max(i, samples/2-1); return k, k, k }, 6},
	} {
		v := model.ValueSize{Rows: samples, Bytes: samples << 20}
		in := ReduceInput{NumBuckets: 1, Buckets: []model.BucketSize{{Rows: v.Rows, Bytes: v.Bytes}},
			Hot: []model.ValueSize{v}, TargetFileBytes: target, Slices: true, Sorted: true,
			Keys: map[model.PartitionKey][]model.KeySample{}}
		for i := range samples {
			own, least, most := c.sample(i)
			in.Keys[v.Key] = append(in.Keys[v.Key],
				model.KeySample{Key: key(own), Min: key(least), Max: key(most), Bytes: 1 << 20})
		}
		ranges := Reduce(in)
		if len(ranges) != c.want {
			t.Errorf("%s: got %d tasks, want %d", name, len(ranges), c.want)
		}
		for i := range samples + 1 {
			if n := numReaders(ranges, key(i), 0); n != 1 {
				t.Fatalf("%s: %d tasks read the key %d", name, n, i)
			}
		}
	}
}

// numReaders returns the number of slices that take the rows of a key from a map task.
func numReaders(ranges []model.ReduceRange, key []byte, task int) int {
	return lists.Count(ranges, func(r model.ReduceRange) bool {
		return r.KeysOf(model.TaskID{Index: task}).Touches(key, key)
	})
}

func TestAFrequentKeyIsDividedBetweenMapTasks(t *testing.T) {
	const tasks, samples, target = 40, 32, 32 << 20 // 40 files
	short := func(n int) []byte { return fmt.Appendf(nil, "%04d", n) }
	long := func(n int) []byte { return fmt.Appendf(nil, "%0*d", model.MaxBoundBytes, n) }
	for name, c := range map[string]struct {
		key      func(int) []byte
		from, to int // the samples of each task that have the frequent key
		want     int
	}{
		"all rows":      {short, 0, samples, 10},
		"the least key": {short, 0, 24, 9},
		"in the middle": {short, 4, 28, 9},
		"the last key":  {short, 8, samples, 9},
		"shortened":     {long, 0, samples, 1},
	} {
		v := model.ValueSize{Rows: tasks * samples, Bytes: tasks * samples << 20}
		in := ReduceInput{NumBuckets: 1, Buckets: []model.BucketSize{{Rows: v.Rows, Bytes: v.Bytes}},
			Hot: []model.ValueSize{v}, TargetFileBytes: target, Slices: true, Sorted: true, CutByKeys: true,
			Keys: map[model.PartitionKey][]model.KeySample{}}
		key := func(i int) []byte {
			if i >= c.from && i < c.to {
				i = c.from
			}
			return c.key(i)
		}
		for i := range tasks * samples {
			at := i % samples // four samples are in one piece, which can have other keys next to the frequent one
			in.Keys[v.Key] = append(in.Keys[v.Key], model.KeySample{Key: key(at), Min: key(max(at/4*4-1, 0)),
				Max: key(at/4*4 + 3), Bytes: 1 << 20, Task: i / samples})
		}
		ranges := Reduce(in)
		if len(ranges) != c.want {
			t.Errorf("%s: got %d tasks, want %d", name, len(ranges), c.want)
		}
		for i := range tasks * samples {
			if n := numReaders(ranges, key(i%samples), i/samples); n != 1 {
				t.Fatalf("%s: %d tasks read the key %s of map task %d", name, n, key(i%samples), i/samples)
			}
		}
	}
}

func TestEvenRunsLeaveNoSmallOne(t *testing.T) {
	for want, sizes := range map[string][]int64{
		"[3 6]": {4, 4, 4, 4, 4, 4}, "[5]": {4, 4, 4, 4, 3}, "[1 3]": {90, 5, 5}, "[3]": {5, 90, 5}, "[2]": {0, 0},
	} {
		if got := fmt.Sprint(EvenRuns(sizes, 10)); got != want {
			t.Errorf("%v: got the ends %s, want %s", sizes, got, want)
		}
	}
}

func TestFilesOfOneJobAreMergedInTheOrderOfTheirNames(t *testing.T) {
	const uuid = "-01234567-0123-0123-0123-0123456789ab.c000.parquet"
	all := []File{{RelPath: "z.parquet", ModTime: 1}, {RelPath: "part-00000" + uuid, ModTime: 3},
		{RelPath: "part-00001" + uuid, ModTime: 2}, {RelPath: "a.parquet", ModTime: 4}}
	if got := inOrder(all, lists.Indexes(4)); !slices.IsSorted(got) {
		t.Errorf("got the order %v", got)
	}
}
