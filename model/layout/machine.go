package layout

import (
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// One task keeps about eight threads busy, because some of its steps have an order. So a larger machine runs several
// tasks of a job at a time. docs/internals/adr/0272-several-tasks-at-once.md has the figures.
const (
	// OneTaskThreads is the number of threads up to which one task gets all.
	OneTaskThreads = 8
	// leastTaskThreads leaves a task threads for reading and compressing, next to its steps that have an order.
	leastTaskThreads = 4
	// LeastTaskMemory is the least Demand.Least of any job.
	LeastTaskMemory = 512 << 20
)

// Machine is what a process offers to its tasks. The zero value runs one task at a time.
type Machine struct {
	Threads int
	Memory  int64 // bytes for all tasks together
}

// Tasks returns how many tasks of a job run at a time if each needs some memory; 0 means all that there is. The memory
// of a task is proportional to its threads.
func (m Machine) Tasks(need int64) int {
	if m.Threads <= OneTaskThreads || need <= 0 || need > m.Memory {
		return 1
	}
	perThread := max(m.Memory/int64(m.Threads), 1)
	each := max((need+perThread-1)/perThread, leastTaskThreads)
	return max(m.Threads/int(each), 1)
}

// Larger returns the machine that can run more tasks at a time.
func (m Machine) Larger(other Machine) Machine {
	own, others := m.Tasks(LeastTaskMemory), other.Tasks(LeastTaskMemory)
	if others > own || (others == own && other.Memory > m.Memory) {
		return other
	}
	return m
}

// maxWaves is the number of waves from which a last one that is not full costs little.
const maxWaves = 4

// Waves returns the splits of a shuffle as full waves of equal splits, if they are only a few for the machine. Otherwise
// its largest tasks would end long after the others. The chunks keep their order, and so do the rows.
func (m Machine) Waves(splits []model.Split) []model.Split {
	atOnce := int64(m.Tasks(LeastTaskMemory))
	if atOnce == 1 {
		return splits
	}
	var chunks []model.SplitChunk
	for _, s := range splits[:min(len(splits), int(maxWaves*atOnce)+1)] {
		chunks = append(chunks, s.Chunks...)
	}
	cost := func(c model.SplitChunk) int64 { return c.Bytes + leastOpenCost }
	total := lists.Sum(chunks, cost)
	fitting := m.Memory / atOnce / 5 * 2 // its pages take a little less than half of the memory of a task
	waves := (max(total/fitting+1, int64(len(splits))) + atOnce - 1) / atOnce
	size := total / (waves * atOnce)
	if waves > maxWaves || size < smallSplit {
		return splits
	}
	var even []model.Split
	var before int64
	for _, c := range chunks {
		if cost(c) > size/8 { // a large file cannot be spread evenly
			return splits
		}
		if (before+cost(c)/2)/size >= int64(len(even)) {
			even = append(even, model.Split{Index: len(even)})
		}
		s := &even[len(even)-1]
		s.Chunks = append(s.Chunks, c)
		s.Rows += c.Rows
		s.Bytes += c.Bytes
		before += cost(c)
	}
	return even
}
