package kernel

// Steps is the number of elements that Transpose takes from each list.
const Steps = 16

// Transpose copies Steps elements from each start in src. Those of one step become adjacent.
func Transpose[T uint32 | uint64](dst, src []T, starts []uint32) {
	lists, i := len(starts), 0
	if codes, ok := any(src).([]uint32); ok {
		i = transposeFirst(Values[uint32](Bytes(dst)), codes, starts)
	}
	for ; i+4 <= lists; i += 4 {
		a, b := (*[Steps]T)(src[starts[i]:]), (*[Steps]T)(src[starts[i+1]:])
		c, d := (*[Steps]T)(src[starts[i+2]:]), (*[Steps]T)(src[starts[i+3]:])
		for step, at := 0, i; step < Steps; step, at = step+1, at+lists {
			to := (*[4]T)(dst[at : at+4])
			to[0], to[1] = a[step], b[step]
			to[2], to[3] = c[step], d[step]
		}
	}
	for ; i < lists; i++ {
		for step, element := range src[starts[i]:][:Steps] {
			dst[step*lists+i] = element
		}
	}
}
