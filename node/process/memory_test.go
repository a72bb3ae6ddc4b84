package process

import (
	"math"
	"runtime"
	"runtime/debug"
	"testing"
)

// TestBuffersCountAgainstTheLimit looks at what the collector is told while buffers grow.
func TestBuffersCountAgainstTheLimit(t *testing.T) {
	t.Setenv("GOMEMLIMIT", "")
	defer debug.SetMemoryLimit(math.MaxInt64)
	const limit = 256 << 20
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	const whole = limit - programBytes - marginBytes - 2*overshootBytes
	b := LimitedBuffers(2, limit)
	limitMemory(limit, 0)
	if got := debug.SetMemoryLimit(-1); got != whole {
		t.Errorf("the heap may have %d bytes at first", got)
	}
	for range 5 {
		b.Get(4 << 20)
	}
	if got := debug.SetMemoryLimit(-1); got != whole-b.Taken() {
		t.Errorf("the heap may have %d bytes in addition to %d of buffers", got, b.Taken())
	}
	for range 40 {
		b.Get(4 << 20)
	}
	if got := debug.SetMemoryLimit(-1); got != limit/4 {
		t.Errorf("the heap may have %d bytes at last", got)
	}
	if err := b.Close(); err != nil {
		t.Error(err)
	}
}

// TestSmallLimitsAreEnough has the smallest memory limit that the program accepts, and others below 512 MiB.
func TestSmallLimitsAreEnough(t *testing.T) {
	for mib, want := range map[int64]int64{128: 64, 160: 64, 256: 64, 384: 160, 512: 256, 1024: 512} {
		if got := AttemptMemory(mib << 20); got>>20 < want || got>>20 > want+2 {
			t.Errorf("a limit of %d MiB: attempts have %d MiB, want %d", mib, got>>20, want)
		}
	}
}

func TestThreadsFitIntoTheLimit(t *testing.T) {
	for mib, want := range map[int64]int{16: 1, 128: 4, 256: 4, 384: 9, 512: 14, 640: 20, 1024: 32, 4096: 32} {
		if got, _ := Threads(32, mib<<20); got != want {
			t.Errorf("a limit of %d MiB: %d threads, want %d", mib, got, want)
		}
		if _, note := Threads(want, memoryFor(want)); note != "" {
			t.Errorf("the recommended limit is not enough: %s", note)
		}
	}
}

func TestOneOfManyAttemptsLeavesTheBuffersOfALargeMachine(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	for _, c := range []struct {
		threads int
		most    int64
		shrinks bool
	}{{8, 1, true}, {32, 1, false}, {32, 0, true}} {
		b := LimitedBuffers(c.threads, 12<<30)
		b.Put(b.Get(4 << 20))
		before := b.Taken()
		b.Shrink(c.most)
		if after := b.Taken(); (after < before) != c.shrinks {
			t.Errorf("%+v: %d bytes have become %d", c, before, after)
		}
		if err := b.Close(); err != nil {
			t.Error(err)
		}
	}
}

func TestEachThreadThatWorksLeavesRoomAboveTheHeap(t *testing.T) {
	for _, c := range []struct{ limit, threads, heap int64 }{{1024, 2, 926}, {1024, 32, 896}, {256, 32, 156}, {16384, 32, 15360}} {
		if got := heapLimit(c.limit<<20, 0, int(c.threads)) >> 20; got != c.heap {
			t.Errorf("%+v: the heap may have %d MiB", c, got)
		}
	}
}
