package layout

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
