//go:build !amd64 || sluice_noasm

package page

// extremes processes no numbers: only amd64 has vector instructions here.
func extremes[T uint16 | uint32 | uint64]([]T, T, T) (kmin, kmax T, n int) { return 0, 0, 0 }

// minMaxArrays is minMaxBytes for byte arrays.
func minMaxArrays(vals []byte) (lo, hi []byte) { return minMaxBytes(0, vals) }
