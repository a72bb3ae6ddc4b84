//go:build !amd64 || sluice_noasm

package contenthash

// addFirst adds no cells: only amd64 has vector instructions here.
func addFirst([]uint64, []uint64) (total uint64, n int) { return 0, 0 }
