//go:build !amd64 || sluice_noasm

package fastzstd

import "github.com/sluice-engine/sluice/columns/page/lz"

// fast reports that the assembly is not available.
const fast = false

func putWide(*stream, []sequence, *[numFields]table) { panic("fastzstd: no assembly") }

func putCodesWide(*stream, []byte, *[256]code) { panic("fastzstd: no assembly") }

const hasLanes = false

func putCodesInLanes(*stream, []byte, *[256]uint16) {}

func codeWide(*sequence, []lz.Match, *[numFields][maxSymbols]uint32) {}

func copyLiteralsWide(_, _ *byte, _ []lz.Match) (written, read int) { return 0, 0 }
