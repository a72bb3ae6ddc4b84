package partition

import "bytes"

// Joins reports whether all values from lo to hi of the leaf at a position of Leaves seem to lead to one partition. It
// may be called while rows are assigned.
func (a *Assigner) Joins(slot int, lo, hi []byte) bool {
	if bytes.Equal(lo, hi) {
		return true
	}
	if len(a.by) > 0 || a.ranges != nil || len(a.curves) > 0 {
		return false
	}
	for _, d := range a.dirs {
		if d.slot == slot && (d.field == nil || !d.field.SamePeriod(lo, hi)) {
			return false
		}
	}
	return true
}
