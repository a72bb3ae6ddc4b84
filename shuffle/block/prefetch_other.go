//go:build !amd64 || sluice_noasm

package block

// prefetch does nothing: the assembly exists only for amd64.
func prefetch(*byte, int) {}

// fetch reads the first byte of the arrays of some rows. The result has no meaning.
func fetch(data []byte, pos, rows []uint32, _ int) (sum byte) {
	for _, r := range rows {
		sum += data[pos[r]]
	}
	return sum
}
