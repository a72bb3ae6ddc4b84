package block

// slotBytes is the memory of an element of a list in a vector: its code or its position, and its levels.
const slotBytes = 4 + 2

// shortEntry is the size of a dictionary's entry up to which limits on the number of rows cover its copies.
const shortEntry = 12

// ExpandedSize estimates the memory of the rows of a chunk when they are decoded, and each has a copy of its values. It
// can be far above UncompressedSize, because codes and the levels of lists take almost no room in pages.
func (c *Chunk) ExpandedSize() int64 {
	entry, size := int64(0), int64(0)
	if c.HasDictionary() {
		entry = int64(c.Pages[0].Uncompressed / max(c.Pages[0].Levels, 1))
	}
	for i := range c.Pages {
		p := &c.Pages[i]
		n := int64(p.Uncompressed)
		if p.hasCodes() && !p.Dictionary && entry > shortEntry {
			n = max(n, int64(p.Levels-p.Nulls)*entry)
		}
		if !p.Dictionary {
			n = max(n, int64(p.Levels-p.Rows)*slotBytes)
		}
		size += n
	}
	return size
}

// ExpandedSize is the sum of Chunk.ExpandedSize.
func (p *Piece) ExpandedSize() (n int64) {
	for i := range p.Chunks {
		n += p.Chunks[i].ExpandedSize()
	}
	return n
}

// ListCodes returns the most elements that a leaf of lists has as codes. An open chunk keeps all of its codes in
// memory, however few bytes their pages will take.
func (p *Piece) ListCodes() (most int64) {
	for i := range p.Chunks {
		if c := &p.Chunks[i]; c.Levels > c.Rows && c.HasDictionary() && c.Pages[len(c.Pages)-1].hasCodes() {
			most = max(most, c.Levels)
		}
	}
	return most
}

// CodesMemory is the memory of the dictionary and of the codes of the only open chunk. It depends only on the rows.
func (e *Encoder) CodesMemory(o *Open) int64 {
	if !o.coded {
		return e.DictionaryBytes()
	}
	return e.DictionaryBytes() + int64(len(o.vals)+len(o.def)+len(o.rep))
}

// longEntry is the mean size of the entries of a dictionary from which their copies in the chunks are counted early.
const longEntry = 64

// OwedBytes estimates the memory that an open chunk of codes will need for its own copy of long values. It can happen
// to the chunks of all partitions at once, when the encoder gives up its dictionary.
func (e *Encoder) OwedBytes(o *Open) int64 {
	if !o.coded || e.dict.bytes() < longEntry*int64(e.dict.n) {
		return 0
	}
	return min(int64(o.numValues)*e.dict.bytes()/int64(max(e.dict.n, 1)), e.dict.bytes())
}
