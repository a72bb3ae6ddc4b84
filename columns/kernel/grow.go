package kernel

import "unsafe"

// doubledBytes is the size up to which a buffer doubles. Larger ones grow by a quarter, to keep the memory limit.
const doubledBytes = 8 << 20

// Grow is slices.Grow for buffers that are filled page by page. That function grows them by a quarter, and clears the
// rest: it touches five times their final size, and the first write to memory takes longer than decoding into it.
func Grow[T any](s []T, n int) []T {
	if cap(s)-len(s) >= n {
		return s
	}
	return grow(s, n)
}

func grow[T any](s []T, n int) []T {
	more := cap(s)
	if more*int(unsafe.Sizeof(s[0])) > doubledBytes {
		more /= 4
	}
	return append(make([]T, 0, max(len(s)+n, cap(s)+more)), s...)
}
