//go:build !portable

package memory

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// Find returns the smallest limit that applies to this process: the memory of the machine, and the limits of its
// control group and of the groups above it. Version 2 of control groups hides those outside a container's namespace.
func Find() (Limit, error) { return find("/proc/meminfo", memlimit.FromCgroup) }

// find is Find for other sources, which tests use.
func find(meminfoPath string, ofGroups memlimit.Provider) (Limit, error) {
	total, err := meminfo(meminfoPath, "MemTotal")
	if err != nil {
		return Limit{}, err
	}
	// An error means that there is no limit, or that the groups are not mounted, as in a chroot or a sandbox.
	if group, err := ofGroups(); err == nil && group > 0 && group < uint64(total) {
		return Limit{Bytes: int64(group), Cgroup: true}, nil
	}
	return Limit{Bytes: total}, nil
}

// Unwritten returns the size of file data in memory that was not written to the disks of this machine yet.
func Unwritten() (int64, error) { return meminfo("/proc/meminfo", "Dirty", "Writeback") }

// meminfo returns the sum of fields of a file like /proc/meminfo (proc_meminfo(5)), in bytes.
func meminfo(path string, fields ...string) (sum int64, err error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	found := 0
	for line := range strings.Lines(string(b)) {
		field, rest, _ := strings.Cut(line, ":")
		if !slices.Contains(fields, field) {
			continue
		}
		kib, err := strconv.ParseInt(strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(rest), "kB")), 10, 53)
		if err != nil {
			return 0, fmt.Errorf("%s: %s: %w", path, field, err)
		}
		sum += kib << 10
		found++
	}
	if found < len(fields) {
		return 0, fmt.Errorf("%s: some of the fields %s are missing", path, strings.Join(fields, ", "))
	}
	return sum, nil
}
