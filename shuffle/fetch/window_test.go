package fetch

import "testing"

func TestWindowsAndPiecesShareTheBudget(t *testing.T) {
	const budget = 128 << 20
	for holders, want := range map[int]int{1: 1 << 20, 48: 1 << 20, 100: 256 << 10, 1000: 64 << 10} {
		s := &stream{o: Options{MaxBytesInFlight: budget}, flight: newFlight(0, nil)}
		var used int64
		for _, n := range []int{holders, 200} { // the outputs of a lost holder are made again on many others
			added := make([]*merging, n)
			for i := range added {
				added[i] = new(merging)
			}
			s.divideBudget(added)
			s.holders = append(s.holders, added...)
			used += int64(n) * added[0].window.memory()
			if got := s.holders[0].window.bytes; got != want || s.flight.max <= 0 || used+s.flight.max > budget {
				t.Errorf("%d holders: the first window has %d bytes, all have %d, pieces %d", len(s.holders), got, used,
					s.flight.max)
			}
		}
	}
}
