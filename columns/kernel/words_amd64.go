//go:build !sluice_noasm

package kernel

// gatheredAhead is how many values before its turn a value is prefetched. In a sort each is in another cache line.
const gatheredAhead = 128

// gatherWide reads gatheredAhead more indices than n.
//
//go:noescape
func gatherWide(dst, src *Wide, indices *uint32, n int)

func gatherWideFirst(dst, src []Wide, indices []uint32) int {
	n := first(len(indices) - gatheredAhead)
	if n <= 0 || len(dst) < n || int(Max(indices)) >= len(src) {
		return 0
	}
	gatherWide(&dst[0], &src[0], &indices[0], n)
	return n
}

// setAbsent64 is SetAbsent for a positive multiple of 16.
//
//go:noescape
func setAbsent64(words *uint64, def *uint8, n int, to uint64, maxDef uint8)

func setAbsentFirst(words []uint64, def []uint8, maxDef uint8, to uint64) int {
	n := first(len(words))
	if n > 0 {
		setAbsent64(&words[0], &def[0], n, to, maxDef)
	}
	return n
}
