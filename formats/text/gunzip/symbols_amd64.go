//go:build !sluice_noasm

package gunzip

import "golang.org/x/sys/cpu"

// decodeSymbols is portableSymbols up to inSpare bytes before the end of the input. It stops before the end of a block
// and before an invalid literal. It returns false after an invalid distance.
//
//go:noescape
func decodeSymbols(z *Reader, b *buffers) (ok bool)

func (z *Reader) fastSymbols() bool {
	return !cpu.X86.HasBMI2 || z.end-z.pos/8 < 2*inSpare || decodeSymbols(z, z.buffers)
}
