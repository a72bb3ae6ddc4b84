// Package process has what every process that runs attempts needs: memory limits, scratch space, object stores, and the
// function that runs an attempt.
package process

import (
	"fmt"
	"os"
	"runtime"
	"runtime/debug"

	"github.com/sluice-engine/sluice/executor"
	"github.com/sluice-engine/sluice/internal/collector"
	"github.com/sluice-engine/sluice/internal/memory"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/storage/openfiles"
	"github.com/sluice-engine/sluice/storage/scratch"
)

// DefaultTempDir returns the default directory for scratch data; see scratch.Default.
func DefaultTempDir() string { return scratch.Default() }

// garbagePercent is the value of GOGC: the garbage that is allowed for each 100 bytes in use. It is twice the default
// of Go, because the heap is small (pages are stored in buffers outside it), and because a collection also stops
// threads: they wait for a thread that decompresses a page, which cannot be interrupted and takes 15 ms for 20 MB.
const garbagePercent = 200

// TuneCollector configures the garbage collector of a process that runs attempts.
func TuneCollector(limit int64) {
	const threadBytes = 8 << 20 // about what the readers and encoders of a thread allocate, and keep using
	if hugePages() {
		collector.PrepareHeap(hugeHeap(limit), memory.AdviseHuge)
	}
	collector.SetPercent(garbagePercent, min(limit/16, threadBytes*int64(runtime.GOMAXPROCS(0))))
	limitMemory(limit, 0)
}

// programBytes is the memory of the program itself: its code, and what the Go runtime does not count.
const programBytes = 72 << 20

// overshootBytes is what a thread allocates beyond the limit of the heap while the collector waits for a busy CPU.
const overshootBytes = 1 << 20

// marginBytes is for what the limit of the heap does not bound: the collector lets the heap exceed it by up to 14 MiB
// rather than run all the time, and a system that caches files in large pieces maps parts of the program that never run.
const marginBytes = 24 << 20

func limitMemory(limit, buffers int64) {
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(heapLimit(limit, buffers, runtime.GOMAXPROCS(0)))
	}
}

// heapLimit returns the memory limit of the process, less the buffers, which are outside the heap, the program itself,
// and room for the threads. It is at least a quarter, because with less the collector would run all the time.
func heapLimit(limit, buffers int64, threads int) int64 {
	threads, _ = Threads(threads, limit)
	return max(limit-max(limit/16, programBytes+marginBytes+int64(threads)*overshootBytes)-buffers, limit/4)
}

// limitSteps is the number of steps in which buffers reduce the limit of the heap. Each change stops all threads.
const limitSteps = 64

// LimitedBuffers returns the buffers of a process with some threads. Their size reduces the limit of the heap.
func LimitedBuffers(threads int, limit int64) *memory.Buffers {
	step, last := max(limit/limitSteps, 1), int64(0)
	// An attempt shrinks the buffers to its own memory, which is a small part of a large machine. Returning gigabytes
	// stops all other attempts, which then take them again. So the process keeps what a single sort would keep.
	var kept int64
	if m := Machine(threads, limit); m.Tasks(layout.LeastTaskMemory) > 1 {
		kept = resources.SortBuffers.Of(m.Memory)
	}
	changed := func(taken int64) {
		if rounded := (taken + step - 1) / step * step; rounded != last {
			last = rounded
			limitMemory(limit, rounded)
		}
	}
	return &memory.Buffers{Most: AttemptMemory(limit), Kept: kept, HugePages: hugePages(), Changed: changed}
}

// memoryFor returns the least memory limit for a number of threads. Each keeps about 9 MiB in its decoders and encoders,
// beyond its share of the attempt. Below 640 MiB, the program and the transfers leave less room for that.
func memoryFor(threads int) int64 {
	const (
		threadBytes              = 32 << 20
		fewThreads               = 4
		takenBytes, furtherBytes = 160 << 20, 24 << 20
	)
	if threads <= fewThreads {
		return int64(threads) * threadBytes
	}
	return max(int64(threads)*threadBytes, takenBytes+int64(threads)*furtherBytes)
}

// Threads returns how many of some threads a process with a memory limit uses, and a note if they are fewer.
func Threads(wanted int, limit int64) (threads int, note string) {
	threads = wanted
	for threads > 1 && memoryFor(threads) > limit {
		threads--
	}
	if threads == wanted {
		return threads, ""
	}
	return threads, fmt.Sprintf("a memory limit of %s has room for %d of %d threads: --memory-limit %dMiB lets all work",
		model.Size(limit), threads, wanted, memoryFor(wanted)>>20)
}

// AttemptMemory returns the part of the memory limit for the data of attempts: half of it. The other half is for the Go
// runtime, transport buffers, footers and garbage. Some of that does not depend on the limit, so that attempts get less
// than half below 512 MiB, but never less than an executor requires.
func AttemptMemory(limit int64) int64 {
	const fixed = 128 << 20 // the program, and the states of codecs
	return max(min(limit/2, limit/4*3-fixed), executor.MinMemory)
}

// Machine returns what a process with some threads and a memory limit offers to its tasks.
func Machine(threads int, limit int64) layout.Machine {
	threads, _ = Threads(threads, limit)
	return layout.Machine{Threads: threads, Memory: AttemptMemory(limit)}
}

// reduceMemory is the part of the limit for each reduce attempt that writes. However small its share is, it needs a row
// group, the pieces of the next one, and the decoders and dictionaries of its widest column.
const reduceMemory = 80 << 20

// MaxReducing returns how many reduce attempts may write at a time. Each has three open files: an output file, its
// manifest, and the directory that it syncs. With the files that are read, they take 5/8 of the limit of the process.
// The memory limit has to have room for them too, next to the program.
func MaxReducing(limit int64) int {
	return int(min(int64(max(openfiles.Share()/2, 1)), max((limit-programBytes)/reduceMemory, 2)))
}
