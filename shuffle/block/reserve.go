package block

import (
	"slices"

	"github.com/sluice-engine/sluice/internal/parallel"
)

// The first write to a page of memory takes several times as long as a copy into it. One thread collects the values of
// a leaf, which can be a gigabyte, so idle threads write to the pages ahead of it.

const (
	// minTouchedBytes is the size of collected values from which that is worth tasks.
	minTouchedBytes = 16 << 20
	// Pages are touched up to 1/touchedShare beyond the values, so that little memory is taken in vain.
	touchedShare = 4
	// touchedPart is the size of a task, and memoryPage the least size of a page.
	touchedPart = 1 << 20
	memoryPage  = 4 << 10
)

// outgrows reports whether a large buffer of earlier values will be too small: by what the source states, and by the
// bytes that the rows so far need.
func (c *Collected) outgrows(need int) bool {
	size := cap(c.vec.Values.Data)
	return size >= minTouchedBytes && size < min(c.stated, need/c.vec.Rows*c.expected)
}

// roomForValues is room for the bytes of the values.
func (c *Collected) roomForValues(crew *parallel.Crew, n int) []byte {
	old := c.vec.Values.Data
	data, need := old, len(old)+n
	if len(old) < n && c.outgrows(need) { // now there is little to copy
		data = slices.Clip(old)
	}
	data = roomUpTo(c, data, n, max(maxRoom, c.stated+c.stated/8))
	if cap(data) != cap(old) {
		c.touched = 0
	}
	if need <= c.touched || need < minTouchedBytes || !crew.Idle() {
		return data
	}
	c.touched = min(need+need/touchedShare, cap(data))
	fresh := data[len(data):c.touched]
	_ = crew.Each((len(fresh)+touchedPart-1)/touchedPart, func(part int) error { // no part fails
		for i := part * touchedPart; i < min((part+1)*touchedPart, len(fresh)); i += memoryPage {
			fresh[i] = 0
		}
		return nil
	})
	return data
}
