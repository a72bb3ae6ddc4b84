package parallel

import (
	"slices"
	"testing"
)

func TestSparesAreHandedOutLargestFirst(t *testing.T) {
	var s Spares[int64]
	for _, size := range []int64{2, 9, 4} {
		s.Put(&size, 0)
	}
	var got []int64
	for _, v := range s.LargestFirst(func(v *int64) int64 { return *v }) {
		got = append(got, *v)
	}
	if !slices.Equal(got, []int64{9, 4, 2}) || s.Get() != nil {
		t.Errorf("got %v, want 9, 4 and 2, and none left", got)
	}
}
