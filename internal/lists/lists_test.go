package lists

import (
	"slices"
	"testing"
)

func TestWithoutKeepsTheOrderAndItsArgument(t *testing.T) {
	in := []int{3, 1, 2, 1, 3}
	if got := Without(in, []int{1, 4}); !slices.Equal(got, []int{3, 2, 3}) || in[1] != 1 {
		t.Errorf("got %v, and the argument is %v", got, in)
	}
	if got := Without(in, in); got != nil {
		t.Errorf("got %#v, want nil", got)
	}
}

func TestAppendNewAddsAnItemOnce(t *testing.T) {
	var got []int
	for _, v := range []int{2, 0, 2, 1, 0} {
		got = AppendNew(got, v)
	}
	if want := []int{2, 0, 1}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
