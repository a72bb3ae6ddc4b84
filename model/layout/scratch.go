package layout

import (
	"cmp"
	"fmt"
	"sort"

	"github.com/sluice-engine/sluice/model"
)

// Scratch is the scratch space that a plan expects.
type Scratch struct {
	// Peak is the most that the job takes at a time on all executors, if they have room for all tasks that can run.
	Peak Figure `json:"peak_bytes"`
	// ReduceTask is the most that one reduce task takes, next to the map outputs.
	ReduceTask int64 `json:"reduce_task_bytes,omitempty"`
}

// MeanExecutor describes the executors that will run a job, as if all were equal.
type MeanExecutor struct {
	Count int
	// Threads, Slots and Reducing are those of one executor. Reducing is how many reduce tasks write at a time.
	Threads, Slots, Reducing int
	// Memory is for all attempts of one executor.
	Memory int64
}

// collectingShare is the divisor of a reduce attempt's memory for the pieces that wait.
const collectingShare = 4

// TaskScratch returns the scratch space of a reduce attempt that collects some bytes. A memory of 0 is unknown.
func TaskScratch(collected, memory int64) int64 {
	if collected <= memory/collectingShare {
		return 0
	}
	return collected
}

// ThreadBytes is the least input of a reduce task for which another thread is useful: two row groups of the default
// size.
const ThreadBytes = 32 << 20

// NumSortedSlices estimates the number of tasks that write a sorted partition of a size.
func NumSortedSlices(c *model.JobConf, bytes int64) int64 {
	if !c.SlicesAll {
		return 1
	}
	return max(bytes/sortedSliceBytes(c), 1)
}

// SetCollected sets Collected in the ranges of tasks that read the map outputs of a configuration. buckets are their
// sizes, ascending. The values of a bucket count as one partition, because only hot ones have known sizes.
func SetCollected(ranges []model.ReduceRange, buckets []model.BucketSize, c *model.JobConf) {
	p := &c.Partitioning
	sorts := len(c.SortBy) > 0
	if !sorts && p.Band == 0 && !p.TwoLevels {
		return
	}
	for i := range ranges {
		r := &ranges[i]
		switch {
		case c.SortsRuns() && (r.Only != nil || r.Joined):
			r.Collected = r.Bytes
		case r.Only == nil:
			r.Collected = min(largestGroup(r, buckets, p), r.Bytes)
		}
	}
}

// largestGroup returns the bytes of the largest band in a range, or without bands those of its largest bucket.
func largestGroup(r *model.ReduceRange, buckets []model.BucketSize, p *model.Partitioning) (most int64) {
	var band uint32
	var sum int64
	first := sort.Search(len(buckets), func(i int) bool { return buckets[i].Bucket >= r.Lo })
	for _, b := range buckets[first:] {
		if b.Bucket >= r.Hi {
			break
		}
		if of := model.BandOf(b.Bucket, max(p.Band, 1), p.Parts); of != band {
			band, sum = of, 0
		}
		sum += b.Bytes
		most = max(most, sum)
	}
	return most
}

// ScratchBytes estimates the size of the map outputs of a plan, without copies.
func (j *Job) ScratchBytes() Figure {
	if len(j.Stages) == 0 {
		if j.Figures == nil || j.Figures.ShuffleBytes == nil {
			return Figure{}
		}
		return *j.Figures.ShuffleBytes
	}
	sum := figure(0, UpperBound) // a query may need only some of the rows and columns
	splits := j.Splits
	for _, st := range j.Stages[:len(j.Stages)-1] {
		sum.Value += st.ResultBytes
		n := min(st.Splits, len(splits))
		for i := range splits[:n] {
			if st.Program == nil {
				sum.Value += splits[i].Bytes
			}
		}
		splits = splits[n:]
	}
	return sum
}

// ScratchNeed is the least scratch space with which a job finishes. Its reduce tasks then take turns.
type ScratchNeed struct {
	Outputs    Figure // the map outputs, without copies
	MapTasks   int64
	Replicas   int
	ReduceTask int64 // see Scratch
}

// Warning returns a warning if the executors lack the space for the map outputs with their copies, or if none has room
// for the largest reduce task next to them. It returns "" if there is no executor, or if one does not report its space.
func (s ScratchNeed) Warning(executors []model.ExecutorStatus) string {
	var free, roomiest, n int64
	for _, x := range executors {
		if x.State == "lost" || x.State == "leaving" {
			continue
		}
		if x.ScratchFree == 0 && x.ScratchSize == 0 {
			return ""
		}
		free += cmp.Or(x.ScratchShare, x.ScratchFree)
		roomiest = max(roomiest, x.ScratchFree)
		n++
	}
	if n == 0 {
		return ""
	}
	copies := min(int64(max(s.Replicas, 1)), n)
	outputs := s.Outputs.Value * copies
	if s.MapTasks*copies >= n { // each executor gets some
		roomiest = max(roomiest-outputs/n, 0)
	}
	if outputs+s.ReduceTask <= free && s.ReduceTask <= roomiest {
		return ""
	}
	need := about(s.Outputs) + " " + model.Size(outputs).String()
	if copies > 1 {
		need += " with their copies"
	}
	if s.ReduceTask > 0 {
		need += fmt.Sprintf(", a reduce task %s more on one executor", model.Size(s.ReduceTask))
	}
	return fmt.Sprintf("the scratch space may not hold this job: its map outputs need %s, and %s are free on %s; "+
		"give the executors more space (--temp-dir, --temp-limit), start more of them, or read less input at a time",
		need, model.Size(free), model.NumberOf(n, "executor"))
}
