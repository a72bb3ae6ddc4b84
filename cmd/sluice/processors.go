package main

import "runtime"

// cpus is the number of CPUs that the Go runtime uses by default: the CPU limit of the container, rounded up, and at
// least two if the machine has two.
var cpus = runtime.GOMAXPROCS(0)

// limitProcessors applies numProcessors. It does nothing in tests, whose commands share a process.
var limitProcessors = func(int) {}

// waitingProcessors are for goroutines that wait for the disk. The Go runtime takes their processors away only after up
// to 20 ms, during which a core would be idle.
const waitingProcessors = 2

// numProcessors returns the number of threads on which the Go runtime may compute. Reading text and the rest of a job
// each use all threads of the job, and together must not use more. If the job has all cores, the machine ensures that.
func numProcessors(threads, cpus, cores int) int {
	if threads >= cores && cpus == cores {
		return cores + waitingProcessors
	}
	return min(max(threads, 2), cpus)
}
