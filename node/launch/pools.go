package launch

import (
	"cmp"
	"fmt"
	"math"
	"os"
	"regexp"
	"runtime"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/internal/host"
	"github.com/sluice-engine/sluice/internal/memory"
)

// pool is a limit on cores or memory. Executors with the same key are under it together. An amount of 0 is no limit.
type pool struct {
	key    string
	cpus   int
	memory memory.Limit
}

// Share is the part of a machine for one executor.
type Share struct {
	CPUs int
	// Memory has its parts of the limits that apply. There is at least one.
	Memory []memory.Limit
}

// poolsOf returns the limits of this process. cpus respects the quota of its control group.
func poolsOf(hostName string, cpus int, getenv func(string) string) ([]pool, error) {
	limit, err := memory.Find()
	if err != nil {
		return nil, fmt.Errorf("its memory cannot be read: %w", err)
	}
	// Containers have their own mounts, while the tasks of Slurm have the same, and share the groups of their job.
	boot, mounts := host.Mounts()
	machine := cmp.Or(boot, hostName)
	status, _ := os.ReadFile("/proc/self/status") // other systems do not bind processes to cores
	cores := machine + " " + string(regexp.MustCompile(`Cpus_allowed:.*`).Find(status))
	ofMemory := pool{key: machine, memory: limit}
	if limit.Cgroup {
		ofMemory.key = fmt.Sprint(machine, " ", mounts, " ", limit.Bytes)
	}
	var resident unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_RSS, &resident); err != nil {
		return nil, fmt.Errorf("its limit of memory cannot be read: %w", err)
	}
	return []pool{ofMemory, {key: cores, cpus: runtime.NumCPU()}, {key: cores + " " + mounts, cpus: cpus},
		slurmPool(hostName, getenv, resident.Cur)}, nil
}

// slurmPool returns what Slurm has granted on this node. Not every site enforces that by control groups. sbatch states
// the memory in variables, and srun as the limit of resident bytes, which Linux ignores.
func slurmPool(hostName string, getenv func(string) string, resident uint64) pool {
	number := func(name string) int {
		n, _ := strconv.Atoi(getenv(name)) // 0 if it is not set
		return n
	}
	cpus := number("SLURM_CPUS_ON_NODE")
	bytes := int64(cmp.Or(number("SLURM_MEM_PER_NODE"), number("SLURM_MEM_PER_CPU")*cpus)) << 20
	if cpus > 0 && resident < math.MaxInt64 {
		bytes = min(cmp.Or(bytes, int64(resident)), int64(resident))
	}
	return pool{key: "slurm " + getenv("SLURM_JOB_ID") + " " + cmp.Or(getenv("SLURMD_NODENAME"), hostName), cpus: cpus,
		memory: memory.Limit{Bytes: bytes, Cgroup: true}}
}

// shareOf divides each pool evenly among its executors.
func shareOf(pools []pool, sharers map[string]int) (s Share) {
	for _, p := range pools {
		n := max(sharers[p.key], 1)
		if cpus := max(p.cpus/n, 1); p.cpus > 0 {
			s.CPUs = min(cmp.Or(s.CPUs, cpus), cpus)
		}
		if p.memory.Bytes > 0 {
			s.Memory = append(s.Memory, memory.Limit{Bytes: p.memory.Bytes / int64(n), Cgroup: p.memory.Cgroup})
		}
	}
	if s.Memory == nil { // the system does not tell its memory
		s.Memory = []memory.Limit{{}}
	}
	return s
}
