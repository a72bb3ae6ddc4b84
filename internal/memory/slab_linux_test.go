//go:build !portable

package memory

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// TestSlabsGetNoHugePagesLater reads the flags of a slab's mapping. With "nh" the kernel never joins its small pages to
// a huge one, so the memory that Shrink releases stays released.
func TestSlabsGetNoHugePagesLater(t *testing.T) {
	var b Buffers
	defer b.Close()
	at := address(b.Get(1 << 20))
	maps, err := os.ReadFile("/proc/self/smaps")
	if err != nil {
		t.Fatal(err)
	}
	var flags []string
	inSlab := false
	for line := range strings.Lines(string(maps)) {
		var from, to uintptr
		if n, _ := fmt.Sscanf(line, "%x-%x", &from, &to); n == 2 {
			inSlab = from <= at && at < to
		}
		if inSlab && strings.HasPrefix(line, "VmFlags:") {
			flags = strings.Fields(line)
		}
	}
	_, err = os.Stat("/sys/kernel/mm/transparent_hugepage")
	if hasHugePages := err == nil; flags == nil || (hasHugePages && !slices.Contains(flags, "nh")) {
		t.Errorf("the mapping has the flags %v, want nh", flags)
	}
}
