//go:build !amd64

package fastzstd

// fast reports that the assembly is not available.
const fast = false

func putWide(*stream, []sequence, *[numFields]table) { panic("fastzstd: no assembly") }

func putCodesWide(*stream, []byte, *[256]code) { panic("fastzstd: no assembly") }
