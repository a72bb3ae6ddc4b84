//go:build !amd64 || sluice_noasm

package snappy

// hasPrefixes reports that copyPrefixesWide is not available.
const hasPrefixes = false

func copyPrefixesWide(*prefixes, *byte, *byte, int, int, int) (written, next int) {
	panic("snappy: no assembly")
}
