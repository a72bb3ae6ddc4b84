package main

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/memory"
	"github.com/sluice-engine/sluice/model"
)

// TestDefaultResources has containers and machines of several sizes.
func TestDefaultResources(t *testing.T) {
	const mib = 1 << 20
	for _, c := range []struct {
		limit   memory.Limit
		cpus    int
		memory  model.Size
		threads int
	}{
		{memory.Limit{Bytes: 128 * mib, Cgroup: true}, 2, 128 * mib, 2},
		{memory.Limit{Bytes: 256 * mib, Cgroup: true}, 16, 160 * mib, 4},
		{memory.Limit{Bytes: 1024 * mib, Cgroup: true}, 16, 768 * mib, 16},
		{memory.Limit{Bytes: 8192 * mib, Cgroup: true}, 1, 6144 * mib, 1},
		{memory.Limit{Bytes: 8192 * mib}, 4, 4096 * mib, 4},
	} {
		got := defaultMemory(c.limit)
		if threads := defaultThreads(c.cpus, got); got != c.memory || threads != c.threads {
			t.Errorf("%+v with %d CPUs: %s and %d threads, want %s and %d", c.limit, c.cpus, got, threads, c.memory, c.threads)
		}
	}
}
