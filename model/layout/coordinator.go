package layout

import (
	"fmt"

	"github.com/sluice-engine/sluice/model"
)

const (
	// stateShare divides the memory of a coordinator. One share is for the state of its jobs. A restart needs nearly
	// three, because the state is in memory next to the text of its snapshot.
	stateShare = 4
	// taskStateBytes is about what a finished task takes in the state, and fileStateBytes what an input file takes.
	taskStateBytes = 2560
	fileStateBytes = 100
)

// StateBudget returns the memory that a coordinator with some --memory-limit has for its running jobs.
func StateBudget(memory int64) int64 { return memory / stateShare }

// MemoryForState returns a --memory-limit with room for a state, and for an error of its estimate.
func MemoryForState(bytes int64) string {
	return fmt.Sprintf("%dGiB", (bytes+bytes/4)*stateShare>>30+1)
}

// StateBytes estimates what files and finished tasks take in the state of a coordinator.
func StateBytes(files, tasks int64) int64 { return files*fileStateBytes + tasks*taskStateBytes }

// StateWarning returns a warning if a coordinator cannot hold the state of a job, and else "". memory is 0 if it is not
// known.
func StateWarning(bytes, memory int64) string {
	if memory == 0 || bytes <= StateBudget(memory) {
		return ""
	}
	return fmt.Sprintf("the coordinator needs about %s to keep track of this job's files and tasks, but has %s for all "+
		"jobs (a quarter of its memory), so the job may fail: start the coordinators with --memory-limit %s, or give the "+
		"job less input at a time", model.Size(bytes), model.Size(StateBudget(memory)), MemoryForState(bytes))
}

// WarnOfState adds a warning if a coordinator that states its memory cannot hold the job.
func (e *Explanation) WarnOfState(coordinators []model.CoordinatorStatus) {
	tasks := e.Splits.Value
	if e.ShuffleBytes.Value > 0 { // otherwise the same tasks read and write
		tasks += e.WriteTasks.Value
	}
	for _, c := range coordinators {
		if text := StateWarning(StateBytes(e.FilesIn.Value, tasks), c.Memory); text != "" {
			e.Warnings = append(e.Warnings, Warning{Code: model.CodeCoordinatorMemory, Text: text})
			return
		}
	}
}
