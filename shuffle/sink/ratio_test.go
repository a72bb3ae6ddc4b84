package sink

import "testing"

// A large leaf whose pages were copied into one row group can be in an open page of the next.
func TestTheRatioOfOneLeafDoesNotShrinkAnother(t *testing.T) {
	a := assembler{guess: 480_000, closed: 460_000, open: []int64{20_000, 0}}
	a.learnRatio(465_000)
	for open, want := range map[[2]int64]int64{
		{20_000, 0}: 5000, {40_000, 0}: 10_000, {1_000_000, 0}: 970_000, {4000, 30_000}: 31_000,
	} {
		a.guess, a.closed, a.open = open[0]+open[1], 0, open[:]
		if got := a.shrunk(); got != want {
			t.Errorf("open pages of %d bytes count as %d, want %d", open, got, want)
		}
	}
}
