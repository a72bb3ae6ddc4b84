//go:build !amd64 || sluice_noasm

package snappy

// fast reports that decodeMany is not available.
const fast = false

func decodeMany(_, _ []byte, d, s int) (int, int) { return d, s }
