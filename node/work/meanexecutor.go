package work

import (
	"cmp"
	"math"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/node/process"
)

// meanExecutor describes the processes that would run the job: this one, or the executors of the cluster. The result
// is the zero value if there is none.
func (d DryRun) meanExecutor() layout.MeanExecutor {
	if d.ClusterThreads == 0 && d.Memory > 0 {
		threads, _ := process.Threads(max(d.Threads, 1), d.Memory)
		return layout.MeanExecutor{Count: 1, Threads: threads, Slots: max(min(d.Slots, threads), 1),
			Reducing: process.MaxReducing(d.Memory), Memory: process.AttemptMemory(d.Memory)}
	}
	alive := lists.Filter(d.Executors, func(x model.ExecutorStatus) bool { return x.State == model.ExecutorAlive })
	m := layout.MeanExecutor{Count: len(alive)}
	if m.Count == 0 {
		return m
	}
	m.Threads = max(lists.Sum(alive, func(x model.ExecutorStatus) int { return x.Threads })/m.Count, 1)
	m.Slots = max(lists.Sum(alive, func(x model.ExecutorStatus) int { return x.Slots })/m.Count, 1)
	m.Memory = lists.Sum(alive, func(x model.ExecutorStatus) int64 { return x.Memory }) / int64(m.Count)
	m.Reducing = process.MaxReducing(2 * m.Memory) // attempts get about half of the limit
	return m
}

// scratchBytes returns the free scratch space of these processes; 0 if it is not known.
func (d DryRun) scratchBytes() (free int64) {
	if d.ClusterThreads == 0 {
		return process.FreeScratch(d.TempDirs, d.TempLimit, d.Memory)
	}
	for _, x := range d.Executors {
		if x.State == model.ExecutorAlive && x.ScratchFree == 0 {
			return 0
		} else if x.State == model.ExecutorAlive {
			free += min(cmp.Or(x.ScratchShare, x.ScratchFree), math.MaxInt64/int64(len(d.Executors)))
		}
	}
	return free
}
