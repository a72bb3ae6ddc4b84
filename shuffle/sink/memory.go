package sink

import "github.com/sluice-engine/sluice/shuffle/resources"

// Codes and their dictionaries become pages only at the end of their row group, and take many times more memory until
// then. So a row group of repeated values can run out of memory long before it has its size in the file.

// leafCodesBytes is what each leaf may take in addition to the limit, so that many columns do not make row groups tiny.
const leafCodesBytes = 32 << 10

// lacksMemoryFor reports whether the open row group has to end before a piece.
func (a *assembler) lacksMemoryFor(p Piece) bool {
	c := &a.w.cfg
	if c.MemoryBytes == 0 {
		return false
	}
	if n := p.ListCodes(); n > 0 && a.listCodes+n > resources.MaxListCodes(c.MemoryBytes) {
		return true
	}
	if a.enc == nil || a.w.encodesAll() {
		return false
	}
	used := int64(0)
	for i := range a.enc.leaves {
		l := &a.enc.leaves[i]
		used += l.enc.CodesMemory(&l.open) - leafCodesBytes
	}
	return used > max(c.Conf.RowGroupBytes, resources.Codes.Of(c.MemoryBytes), leastCodesBytes)
}

// leastCodesBytes keeps the limit from ending row groups whose target size is small.
const leastCodesBytes = 16 << 20

// dictionaryMemory returns what each leaf may take for a large dictionary that it keeps from its pieces.
func (w *Writer) dictionaryMemory() int64 {
	return max(resources.Codes.Of(w.cfg.MemoryBytes), leastCodesBytes) / int64(len(w.leaves))
}
