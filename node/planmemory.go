package node

import (
	"cmp"
	"os"
	"runtime/debug"

	"github.com/sluice-engine/sluice/internal/collector"
	"github.com/sluice-engine/sluice/internal/memory"
)

// assumedMemory is the memory of a coordinator that has neither a container nor a stated limit. It is the least that
// the manual recommends, because the other programs on the machine are not known.
const assumedMemory = 512 << 20

// garbagePercent is the value of GOGC without a known limit. With it, one plan may take 300 MiB of assumedMemory.
const garbagePercent = 50

// settleMemory returns the memory of the process, and makes the garbage collector keep to it. stated is 0 for none. An
// assumed limit is not given to the collector, which would run all the time if the state were larger.
//
// Plans wait for each other to stay within planned, and jobs fail to stay within most. The two differ only without a
// known limit: a cautious assumption must not fail a job for which the machine has room.
func settleMemory(stated int64) (planned, most int64) {
	limit, unlimited := stated, int64(assumedMemory)
	if found, err := memory.Find(); limit == 0 && err == nil {
		unlimited = max(unlimited, found.Bytes/2)
		if found.Cgroup {
			limit = found.Bytes
		}
	}
	if limit > 0 && os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(limit / 4 * 3) // the rest is for the program, the pages of the journal, and DuckDB
	}
	if limit == 0 {
		collector.SetPercent(garbagePercent, 0)
	}
	return cmp.Or(limit, assumedMemory), cmp.Or(limit, unlimited)
}

// planMemory returns the size of the heap up to which several plans run at a time. Garbage can double it.
func planMemory(limit int64) int64 { return limit / 8 * 3 }
