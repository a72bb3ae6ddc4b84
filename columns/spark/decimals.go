package spark

import (
	"encoding/binary"
	"math/bits"

	"github.com/sluice-engine/sluice/columns/kernel"
)

// Spark hashes a wide decimal as the fewest big-endian bytes that hold it. Most are *small*: they need at most seven.

// isSmall reports whether seven bytes hold a number.
func isSmall(n int64) bool { return n<<8>>8 == n }

// xxHashDecimals hashes decimals of 9 to 16 bytes, or unsigned numbers of 8.
func (l *Leaf) xxHashDecimals(data []byte, width int, h []uint64) {
	var numbers [128]int64
	for len(h) > 0 {
		most := min(len(h), len(numbers))
		n := smallNumbers(numbers[:most], data, width)
		for i := foldSmall(numbers[:n], h); i < n; i++ {
			size := (72 - bits.LeadingZeros64(uint64(numbers[i]^numbers[i]>>63))) / 8
			word := bits.ReverseBytes64(uint64(numbers[i])) >> ((64 - 8*size) & 63)
			h[i] = xxFinish(xxTail(h[i]+prime5+uint64(size), word, size))
		}
		for end := min(n+8, most); n < end; n++ { // large numbers are seldom alone
			h[n] = l.xxHash64(data[n*width:][:width], h[n])
		}
		data, h = data[n*width:], h[n:]
	}
}

// smallNumbers fills dst with values of xxHashDecimals as long as they are small, and returns their number.
func smallNumbers(dst []int64, data []byte, width int) int {
	switch width {
	case 8:
		for i, n := range kernel.Values[int64](data)[:len(dst)] {
			if n < 0 || !isSmall(n) {
				return i
			}
			dst[i] = n
		}
	case 16:
		for i, v := range kernel.Values[kernel.Wide](data)[:len(dst)] {
			n := int64(bits.ReverseBytes64(v.Second))
			if !isSmall(n) || int64(v.First) != n>>63 {
				return i
			}
			dst[i] = n
		}
	default:
		for i := range dst {
			b := data[i*width:][:width]
			n := int64(binary.BigEndian.Uint64(b[width-8:]))
			if !isSmall(n) || int64(binary.BigEndian.Uint64(b))>>((128-8*width)&63) != n>>63 {
				return i
			}
			dst[i] = n
		}
	}
	return len(dst)
}
