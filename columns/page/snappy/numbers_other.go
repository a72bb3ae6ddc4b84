//go:build !amd64 || sluice_noasm

package snappy

// hasNumbers reports that copyWindowsWide is not available.
const hasNumbers = false

func copyWindowsWide(*windows, *byte, *byte, int, uint, uint, *[2*numberBytes + 2]form) int {
	panic("snappy: no assembly")
}
