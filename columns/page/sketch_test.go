package page

import (
	"encoding/binary"
	"fmt"
	"testing"
)

func TestSketchesCountDifferentValues(t *testing.T) {
	le := binary.LittleEndian
	text := func(format string) func([]byte, int) []byte {
		return func(b []byte, i int) []byte {
			v := fmt.Sprintf(format, i)
			return append(le.AppendUint32(b, uint32(len(v))), v...)
		}
	}
	for kind, c := range []struct {
		width int
		add   func(b []byte, i int) []byte
	}{
		{4, func(b []byte, i int) []byte { return le.AppendUint32(b, uint32(i)) }},
		{8, func(b []byte, i int) []byte { return le.AppendUint64(b, uint64(i)*1_000_000) }},
		{8, func(b []byte, i int) []byte { return le.AppendUint64(b, uint64(i)<<44) }},
		{16, func(b []byte, i int) []byte { return fmt.Appendf(b, "%016d", i) }},
		{0, text("%d")}, {0, text("customer-%07d@shop.example")},
	} {
		for _, n := range []int{1, 100, 3000, 100_000} {
			var halves [2][]byte // they overlap
			for i := range n {
				halves[i%2] = c.add(halves[i%2], i)
				halves[0] = c.add(halves[0], i/2)
			}
			s := SketchOf(c.width, halves[0])
			s.Add(SketchOf(c.width, halves[1]))
			if off := int(s.Distinct()) - n; max(off, -off) > n*14/100+2<<s.shift {
				t.Errorf("kind %d: %d values are estimated as %d", kind, n, s.Distinct())
			}
		}
	}
}
