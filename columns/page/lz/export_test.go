package lz

import "iter"

// BlocksInGo is Blocks without assembly.
func (f *Finder) BlocksInGo(src []byte, s Search) iter.Seq2[[]byte, []Match] {
	return f.blocks(src, s, false)
}
