package block

import (
	"cmp"
	"math/bits"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
)

// Limits of a dictionary that Revise adds. Its hash table takes up to 48 bytes for each entry.
const (
	maxRevisedBytes   = 4 << 20
	maxRevisedEntries = 256 << 10
)

// maxSearchedBytes is the size of the different values up to which pages are decoded although no gain has shown yet.
// Other writers end a dictionary at 1 MiB.
const maxSearchedBytes = 5 << 18

// maxCodedShare is the estimated size with a dictionary, relative to the size without one, up to which a dictionary is
// tried. The difference is three times the error of a sketch.
const maxCodedShare = 0.86

// recodedShare is how many times the saved bytes the existing dictionary and its codes may take. They are made again
// when more pages get codes, which is not worth a few pages after a dictionary that was nearly full.
const recodedShare = 50

// forecast estimates from sketches what a dictionary would save in the first pages of a chunk.
type forecast struct {
	all             page.Sketch
	entries, values int64
	entryBytes      int64 // before compression
	stored, coded   int64 // the size of the pages now, and with the dictionary
	recoded         int64 // the size of the dictionary and the codes that the chunk has already
	// saved is the greatest gain so far, and pages the number of first pages with which it is reached.
	saved int64
	pages int
	ratio float64 // by which the pages will still be compressed
}

// add adds page i of the chunk, if it has a sketch. It returns false if the dictionary is full.
func (f *forecast) add(i int, p *Page) bool {
	present, size := int64(p.Levels-p.Nulls), int64(f.ratio*float64(len(p.Bytes)))
	if p.Dictionary || p.hasCodes() {
		f.recoded += size
	}
	if p.Sketch == nil || present == 0 {
		return true
	}
	f.all.Add(p.Sketch)
	added := f.all.Distinct() - f.entries
	addedBytes := int64(p.Uncompressed) * added / present
	f.entries += added
	f.values += present
	f.entryBytes += addedBytes
	fits := f.entryBytes <= maxRevisedBytes && f.entries <= maxRevisedEntries
	if !fits || p.Dictionary {
		return fits
	}
	width := int64(bits.Len64(uint64(f.entries)))
	codes := min(present*width/8, int64(p.Sketch.Runs)*(width+2)) // a run of eight codes or more is stored once
	if f.entries*8 <= f.values {
		codes = min(codes, size/2) // a codec that finds repeated sequences of values also finds those of codes
	}
	f.stored += size
	// A value that repeats within its page takes about half the bytes of its first occurrence, and much less in a run.
	distinct := min(p.Sketch.Distinct(), present)
	runs := min(max(int64(p.Sketch.Runs), distinct), present)
	f.coded += codes + min(2*size*added/max(runs+(present-runs)/16+distinct, 1), addedBytes)
	saved := f.stored - f.coded - dictionaryOverhead
	if saved > max(f.saved, f.recoded/recodedShare) && float64(f.coded) <= maxCodedShare*float64(f.stored) {
		f.saved, f.pages = saved, i+1
	}
	return true
}

// pagesToCode returns the number of first pages with which a dictionary saves the most bytes by an estimate; 0 if it
// saves too few. entries is about the size of that dictionary.
func pagesToCode(leaf *schema.Column, c *Chunk) (pages int, entries int64, _ error) {
	sample := forecast{ratio: float64(cmp.Or(c.postponed, 1))}
	whole := sample
	complete := true
	for i := range c.Pages {
		p := &c.Pages[i]
		complete = complete && p.Sketch != nil
		if !sample.add(i, p) {
			break
		}
	}
	if complete || (sample.pages == 0 && seemUnique(c, vector.Width(leaf) == 0)) {
		return sample.pages, sample.entries, nil
	}
	s := survey{leaf: leaf, c: c}
	defer s.close()
	for i := range c.Pages {
		p := &c.Pages[i]
		if p.Sketch == nil && sample.pages+whole.pages == 0 && whole.entryBytes > maxSearchedBytes {
			break
		}
		if err := s.sketch(p); err != nil || !whole.add(i, p) {
			return whole.pages, whole.entries, err
		}
	}
	return whole.pages, whole.entries, nil
}

// minUniquePages is the least number of pages whose bounds are a sufficient sample.
const minUniquePages = 4

// isSketched reports whether a page of texts or embeddings gets its sketch when it is made, by its index in the chunk.
// The others are decoded for that only if these sketches or the bounds show repeated values.
func isSketched(index int) bool { return index < minUniquePages-1 || index%4 == 0 }

// seemUnique reports whether the pages of a chunk seem to have few values in common. Their bounds are the sample, as in
// MinHash: two pages have the same least value with about the probability with which any of their values is in both.
// Texts must repeat at both ends, because the empty one is often their only repeated value.
func seemUnique(c *Chunk, texts bool) bool {
	if len(c.Pages) < minUniquePages {
		return false
	}
	seen := make(map[string]bool, 2*len(c.Pages))
	low, high := false, false
	for i := range c.Pages {
		switch p := &c.Pages[i]; {
		case p.Dictionary || p.Nulls == p.Levels:
		case p.Min == nil:
			return false
		default:
			low, high = low || seen[string(p.Min)], high || seen[string(p.Max)]
			seen[string(p.Min)], seen[string(p.Max)] = true, true
		}
	}
	if texts {
		return !low || !high
	}
	return !low && !high
}
