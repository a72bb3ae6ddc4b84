package main

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/spf13/pflag"

	"github.com/sluice-engine/sluice/internal/memory"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/embedded"
	"github.com/sluice-engine/sluice/node/process"
	"github.com/sluice-engine/sluice/storage/scratch"
)

// resources are the resources with which a process runs tasks. Zero values mean the default.
type resources struct {
	MemoryLimit model.Size `json:"memory_limit,omitempty"`
	TempDir     []string   `json:"temp_dir,omitempty"`
	TempLimit   model.Size `json:"temp_limit,omitempty"`
	TempReserve string     `json:"temp_reserve,omitempty"`
	Threads     int        `json:"threads,omitempty"`
	Slots       int        `json:"slots,omitempty"`
	DuckDB      string     `json:"duckdb,omitempty"`
	// tempReserve is what TempReserve means.
	tempReserve scratch.Reserve
	// wantedThreads is Threads before the memory has limited its default.
	wantedThreads int
}

// minMemory is the least memory limit.
const minMemory = model.Size(embedded.MinMemory)

// maxThreads is more than machines have. A larger number is probably a typing error.
const maxThreads = 4096

// zeroIsDefault reports whether 0 as the value of a job-file key means the default. Kubernetes passes 0 for the request
// or the limit of a resource that a container does not have.
func zeroIsDefault(key string) bool { return key == "threads" || key == "memory_limit" }

// bind defines the flags.
func (r *resources) bind(f *pflag.FlagSet) {
	f.Var(&r.MemoryLimit, "memory-limit", memoryLimitHelp)
	f.StringArrayVar(&r.TempDir, "temp-dir", nil,
		"spill temporary data to `DIR`; repeat the flag to use several disks (default "+defaultTemp+")")
	f.Var(&r.TempLimit, "temp-limit",
		"store at most `SIZE` in each --temp-dir (default: the free disk space minus --temp-reserve)")
	f.StringVar(&r.TempReserve, "temp-reserve", "",
		"keep `SIZE`, or a share such as 20%, free on the disk of each --temp-dir (default: start no task in the last 5% or 1GiB, whichever is smaller)")
	f.IntVar(&r.Threads, "threads", 0,
		"use `N` threads (default: one per CPU, within a container's CPU limit)")
	f.IntVar(&r.Slots, "slots", 0,
		"run `N` map tasks at once, which share the threads (default: 1 per job, or several with more than 8 threads)")
	duckDBFlag(f, &r.DuckDB)
	section(f, sectionProcess, resourceFlags...)
}

func duckDBFlag(f *pflag.FlagSet, path *string) {
	f.StringVar(path, "duckdb", "", "run queries with the DuckDB executable at `PATH` (default: duckdb on your $PATH)")
}

// defaultTemp is the usual value of process.DefaultTempDir, for the help text.
const defaultTemp = "/var/tmp/sluice-UID"

// resourceFlags are the names of the flags that bind defines.
var resourceFlags = []string{"memory-limit", "temp-dir", "temp-limit", "temp-reserve", "threads", "slots", "duckdb"}

// settle checks the values and sets the defaults.
func (r *resources) settle() error {
	if r.MemoryLimit == 0 {
		limit, err := memory.Find()
		if err != nil {
			return fmt.Errorf("the memory of this machine cannot be read, give --memory-limit: %w", err)
		}
		r.MemoryLimit = defaultMemory(limit)
	}
	r.wantedThreads = cmp.Or(r.wantedThreads, r.Threads, cpus)
	r.Threads = cmp.Or(r.Threads, defaultThreads(cpus, r.MemoryLimit))
	if err := r.check(); err != nil {
		return err
	}
	// Pools and planning follow the processors, so those beyond the memory's threads would take memory, too.
	limitProcessors(defaultThreads(r.Threads, r.MemoryLimit))
	return nil
}

// check checks the values that are set, and completes the directories.
func (r *resources) check() error {
	if r.MemoryLimit != 0 && r.MemoryLimit < minMemory {
		return usagef("--memory-limit %s: want at least %s", r.MemoryLimit, minMemory)
	}
	if r.Threads < 0 || r.Threads > maxThreads {
		return usagef("--threads %d: want 1 to %d", r.Threads, maxThreads)
	}
	if r.Slots < 0 || r.Slots > r.Threads {
		return usagef("--slots %d: want at least 1 and at most the number of threads, %d", r.Slots, r.Threads)
	}
	if r.TempLimit < 0 {
		return usagef("--temp-limit must not be negative")
	}
	var err error
	if r.tempReserve, err = scratch.ParseReserve(r.TempReserve); err != nil {
		return usagef("--temp-reserve %w", err)
	}
	r.TempDir, err = tempDirs(r.TempDir)
	return err
}

// defaultThreads returns the number of threads of a process.
func defaultThreads(cpus int, limit model.Size) int {
	threads, _ := process.Threads(cpus, int64(limit))
	return threads
}

// containerReserve is the least part of a container's memory that Sluice does not use. The program itself, the Go
// runtime and the kernel took up to 60 MiB that Sluice does not account for, in a container of 256 MiB. A job takes
// several times as long when the kernel has to drop pages of the program to stay below the limit.
const containerReserve = 96 << 20

// defaultMemory returns the memory limit of a process on a machine, or in a container, with the given memory.
func defaultMemory(limit memory.Limit) model.Size {
	if limit.Cgroup {
		return max(model.Size(limit.Bytes-max(limit.Bytes/4, containerReserve)), minMemory)
	}
	return max(model.Size(limit.Bytes/2), minMemory)
}

// tempDirs returns absolute paths, and an error for a directory that is given twice, because its space would be counted
// twice.
func tempDirs(dirs []string) ([]string, error) {
	if len(dirs) == 0 {
		return []string{process.DefaultTempDir()}, nil
	}
	var out []string
	for _, d := range dirs {
		if d == "" {
			return nil, usagef("--temp-dir: the path is empty")
		}
		abs, err := filepath.Abs(d)
		if err != nil {
			return nil, usagef("--temp-dir %s: %w", d, err)
		}
		if slices.Contains(out, abs) {
			return nil, usagef("--temp-dir %s is given twice", d)
		}
		out = append(out, abs)
	}
	return out, nil
}

const memoryLimitHelp = "use at most `SIZE` of memory, such as 4GiB (default: half of the machine's memory, or three quarters of a container's limit)"
