// Package resources describes what one attempt of a task may use of its process.
package resources

import (
	"github.com/sluice-engine/sluice/internal/memory"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Resources of an attempt. The operators of map and reduce tasks share this type, so that the runner fills it in once.
type Resources struct {
	// FS contains the input, the output and the scratch directory.
	FS vfs.FS
	// Dir is the scratch directory of this attempt. It is created when it is needed.
	Dir string
	// Threads is how many leaves or files are processed at the same time; 0 means 1.
	Threads int
	// MemoryBytes is the attempt's share of the memory budget. A low share costs speed (more spills, smaller pages), but
	// never affects correctness. Each operator documents the meaning of 0.
	MemoryBytes int64
	// WholeBytes is model.Assignment.WholeMemory; 0 means MemoryBytes. The plan has estimated that all rows of the attempt
	// take at most a quarter of MemoryBytes, so the larger limits that follow from it need no more memory.
	WholeBytes int64
	// Buffers provide the memory of pages, also for several attempts; nil means the heap.
	Buffers *memory.Buffers
	// Uncached reports that the input and its spills are too large for the page cache. They are then removed from it after
	// their use, so that the system need not search for memory all the time, and other programs keep their files there.
	Uncached bool
	// Meter records how the attempt spends its time; it may be nil.
	Meter *Meter
}
