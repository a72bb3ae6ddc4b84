package layout

import "math"

// The sizes of files are between these multiples of the target, except for one remainder per partition. The promised
// range is 0.75 to 1.25; the limits are narrower because estimates and the places of cuts are not exact.
const (
	leastFile = 0.82
	mostFile  = 1.18
	// largestFile is the size that a file never exceeds if its pieces allow that: the promised limit less a footer.
	largestFile = 1.24
)

// LargestFile is the largest size to which another piece may extend a file.
func LargestFile(target int64) int64 { return int64(largestFile * float64(target)) }

// FillsFile reports whether some bytes are enough for a file that is no remainder.
func FillsFile(bytes, target int64) bool { return float64(bytes) >= leastFile*float64(target) }

// FileBytes returns the size at which a file should end if its partition has left bytes, including those in the file.
// The rest is divided evenly. There is no limit if one file can hold all. If even files would be too small, files are
// filled to the target and the last one is a remainder.
func FileBytes(left, target int64) int64 {
	files := max(math.Round(float64(left)/float64(target)), math.Ceil(float64(left)/(mostFile*float64(target))))
	each := float64(left) / max(files, 1)
	switch {
	case files <= 1:
		return math.MaxInt64
	case each < leastFile*float64(target):
		return target
	}
	return int64(each)
}

// NumFiles is the number of files that result from FileBytes for a partition.
func NumFiles(bytes, target int64) int64 {
	each := FileBytes(bytes, target)
	if each == math.MaxInt64 {
		return 1
	}
	return int64(math.Ceil(float64(bytes)/float64(each) - 0.01))
}
