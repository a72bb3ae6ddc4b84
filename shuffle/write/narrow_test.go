package write

import (
	"bytes"
	"testing"
)

// An attempt with little memory has smaller batches and dictionaries, unless it has the usual amount in WholeBytes.
func TestANarrowAttemptWritesTheSameBytes(t *testing.T) {
	j := landing(t, 12_000, 1, 5)
	j.Threads, j.MemoryBytes = 8, 1<<30
	want, _ := mapped(t, j)
	j.Threads, j.MemoryBytes = 1, 20<<20
	if got, _ := mapped(t, j); bytes.Equal(got, want) {
		t.Fatal("the map output does not depend on this memory: want an input for which it does")
	}
	j.WholeBytes = 1 << 30
	if got, _ := mapped(t, j); !bytes.Equal(got, want) {
		t.Errorf("the map output has %d bytes, want the same %d bytes as with all memory", len(got), len(want))
	}
}
