//go:build !sluice_noasm

package contenthash

import (
	"unsafe"

	"golang.org/x/sys/cpu"
)

// addVectors adds n cells, a positive multiple of 8, to n sums, and returns the sum of the cells.
//
//go:noescape
func addVectors(sums, cells *uint64, n int) (total uint64)

// addFirst adds the first cells to the sums at the same positions. It returns the sum of these cells and their number.
func addFirst(sums, cells []uint64) (total uint64, n int) {
	n = min(len(sums), len(cells)) &^ 7
	if n == 0 || !cpu.X86.HasAVX2 {
		return 0, 0
	}
	return addVectors(unsafe.SliceData(sums), unsafe.SliceData(cells), n), n
}
