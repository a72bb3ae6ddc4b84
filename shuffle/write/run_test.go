package write

import "testing"

func TestManyThreadsOfAFusedTaskHoldMoreRemoteRowGroups(t *testing.T) {
	for _, c := range []struct {
		threads         int
		memory, wantMiB int64
		files           outputFiles
	}{
		{8, 6 << 30, 64, new(fused)},
		{32, 6 << 30, 512, new(fused)},
		{32, 1 << 30, 128, new(fused)},
		{32, 6 << 30, 64, nil},
	} {
		m := &mapper{attempt: new(attempt), files: c.files}
		m.Threads, m.MemoryBytes, m.WholeBytes = c.threads, c.memory, c.memory
		if got := m.heldLimit() >> 20; got != c.wantMiB {
			t.Errorf("%d threads with %d bytes hold %d MiB, want %d", c.threads, c.memory, got, c.wantMiB)
		}
	}
}
