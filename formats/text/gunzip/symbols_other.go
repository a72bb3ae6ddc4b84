//go:build !amd64 || sluice_noasm

package gunzip

func (z *Reader) fastSymbols() bool { return true }
