package ui

import (
	"time"

	"github.com/sluice-engine/sluice/model/units"
)

// Count formats a number with separated thousands.
func Count(n int64) string { return units.Count(n) }

// counted formats a number with its noun: "1 file", "200 files".
func counted(n int64, noun string) string { return units.Counted(n, noun) }

// Size formats a number of bytes with an IEC unit.
func Size(n int64) string { return units.Size(n) }

// perSecond returns a rate, or 0 for less than a millisecond, in which a rate has no meaning.
func perSecond(n int64, d time.Duration) int64 {
	if d < time.Millisecond {
		return 0
	}
	return int64(float64(n) / d.Seconds())
}
