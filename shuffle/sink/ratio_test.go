package sink

import "testing"

// A large leaf whose pages were copied into one row group can be in an open page of the next.
func TestTheRatioOfSmallPagesDoesNotShrinkLargeOnes(t *testing.T) {
	a := assembler{guess: 480_000, closed: 460_000}
	a.learnRatio(465_000)
	for open, want := range map[int64]int64{20_000: 5000, 40_000: 10_000, 1_000_000: 970_000} {
		if got := a.shrunk(open); got != want {
			t.Errorf("open pages of %d bytes count as %d, want %d", open, got, want)
		}
	}
}
