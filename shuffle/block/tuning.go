package block

import (
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/page/lz"
	"github.com/sluice-engine/sluice/columns/page/snappy"
	"github.com/sluice-engine/sluice/columns/vector"
)

// Larger pages and a thorough search make some columns a tenth smaller with zstd, and only slow down the others. With
// Snappy, ids need no search at all. An encoder tries these means on a sample, and makes the later pages accordingly.

// LargePageBytes is the size of the pages that gain by being large. It is the default of other writers.
const LargePageBytes = 1 << 20

const (
	// The first sample is the page with which firstSampled bytes are reached, so that small chunks take no time for it.
	// Values can change, so another one follows whenever the bytes have grown sampledGrowth times.
	firstSampled  = 2 * DefaultPageBytes
	sampledGrowth = 16
	// minTuningBytes is the least size of a sample.
	minTuningBytes = 48 << 10
	// maxWholeShare is the size of a sample, relative to that of its halves, up to which pages are large.
	maxWholeShare = 0.98
	// maxThoroughShare is the size of a sample, relative to that of a quick search, up to which the search is thorough.
	maxThoroughShare = 0.95
	// minThoroughValue is the least mean size of texts that are searched thoroughly. Shorter ones have the most matches
	// per byte, and take longest.
	minThoroughValue = 40
	// minDocumentValue is the mean size from which a sample has too few values to speak for the others. Such documents
	// nearly always gain by both means.
	minDocumentValue = 1 << 10
	// maxDocumentRatio excludes long values that are compressed already, such as photos.
	maxDocumentRatio = 0.87
	// maxNeighboursShare is the size of a sample, relative to that of a search, up to which numbers only copy from their
	// neighbours. Above maxNeighboursRatio they have few matches, and the search is as fast.
	maxNeighboursShare = 1.01
	maxNeighboursRatio = 0.7
	// maxIDValue is the largest mean size of texts for which prefixes are tried. Longer ones would copy none.
	maxIDValue = 32
	// maxPrefixedShare is the size of a sample, relative to that of a search, up to which texts only copy prefixes.
	maxPrefixedShare = 1.02
	// maxPrefixedGrowth is how much worse than the sample a page may compress before it is searched, too.
	maxPrefixedGrowth = 1.1
)

// tuning is what an encoder has learned from samples. It depends only on the rows and their order.
type tuning struct {
	method
	large        bool
	sealed, next int64 // the bytes of PLAIN values so far, and at the next sample
}

// method is how PLAIN values are compressed. The zero value suits all.
type method struct {
	thorough   bool    // for zstd
	neighbours bool    // for zstd: numbers need no search, see lz.Neighbours
	tail       uint8   // for page.CompressPrefixed; 0 for a search
	ratio      float32 // of the sample without a search
}

// SetPageBytes changes the size of pages; see Options.PageBytes. It also applies to open pages. Pages that gain by it
// may take large bytes instead.
func (e *Encoder) SetPageBytes(usual, large int) {
	if usual <= 0 {
		usual = DefaultPageBytes
	}
	// A small chunk is one page, so a page must hold it.
	e.usualBytes = min(max(usual, e.o.SmallBytes), page.MaxBytes/2)
	e.largeBytes = max(large, e.usualBytes)
	e.sizePages()
}

func (e *Encoder) sizePages() {
	e.o.PageBytes = e.usualBytes
	if e.tuning.large {
		e.o.PageBytes = e.largeBytes
	}
}

// tune counts a page that is about to be compressed, and learns from it if a sample is due.
func (e *Encoder) tune(r *rawPage, codec page.Codec) {
	t := &e.tuning
	t.sealed += int64(len(r.vals))
	if t.sealed < max(t.next, firstSampled) || len(r.vals) < minTuningBytes || e.boolean || e.usesDelta() {
		return
	}
	t.next = t.sealed * sampledGrowth
	sample, mean := r.vals[:min(len(r.vals), DefaultPageBytes)], len(r.vals)/r.numValues
	switch {
	case codec == page.Zstd:
		e.tuneZstd(sample, mean)
	case codec == page.Snappy && e.width == 0 && mean <= maxIDValue:
		e.tuneSnappy(sample)
	}
}

// tuneSnappy finds the best tail, if one is about as good as a search.
func (e *Encoder) tuneSnappy(sample []byte) {
	s := e.workspace()
	s.stored = page.CompressSnappy(s.stored[:0], nil, sample, false)
	best := int(maxPrefixedShare * float64(len(s.stored)))
	e.tuning.method = method{}
	for tail := 1; tail <= snappy.MaxTail; tail++ {
		s.stored = page.CompressPrefixed(s.stored[:0], nil, sample, tail)
		if len(s.stored) < best {
			best = len(s.stored)
			e.tuning.method = method{tail: uint8(tail), ratio: float32(best) / float32(len(sample))}
		}
	}
}

// compressSnappy appends the block of a page.
func (e *Encoder) compressSnappy(dst []byte, p *Page, b body) []byte {
	if b.tail > 0 && len(b.values) >= minTuningBytes {
		all := page.CompressPrefixed(dst, b.levels, b.values, int(b.tail))
		if b.isLikeSample(len(all) - len(dst)) {
			return all
		}
	}
	return appendSnappy(dst, b.levels, b.values, e.leaf, p.Encoding == parquet.Encodings.Plain)
}

// appendSnappy appends a block with the encoder that suits the leaf, if src has its plain values.
func appendSnappy(dst, head, src []byte, leaf *schema.Column, plain bool) []byte {
	if plain && hasBigEndianWords(leaf) {
		return page.CompressDecimals(dst, head, src)
	}
	return page.CompressSnappy(dst, head, src, plain && vector.Width(leaf) == 8)
}

// hasBigEndianWords reports whether the leaf has decimals in eight bytes, as pyarrow stores 17 or 18 digits.
func hasBigEndianWords(leaf *schema.Column) bool {
	return vector.Width(leaf) == 8 && leaf.PhysicalType() == parquet.Types.FixedLenByteArray &&
		leaf.ConvertedType() == schema.ConvertedTypes.Decimal
}

// tuneZstd decides about large pages and the search. mean is the size of a value.
func (e *Encoder) tuneZstd(sample []byte, mean int) {
	s, t := e.workspace(), &e.tuning
	size := func(b []byte, search lz.Search) float64 {
		s.stored = page.CompressZstd(s.stored[:0], nil, b, page.ZstdOptions{Search: search})
		return float64(len(s.stored))
	}
	search := e.quickSearch()
	whole := size(sample, search)
	switch {
	case mean >= minDocumentValue:
		t.large = whole <= maxDocumentRatio*float64(len(sample))
		t.thorough = t.large
	default:
		half := len(sample) / 2
		t.large = whole <= maxWholeShare*(size(sample[:half], search)+size(sample[half:], search))
		t.thorough = mean >= minThoroughValue && size(sample, lz.Thorough) <= maxThoroughShare*whole
	}
	t.neighbours = false
	if e.width == 8 && e.o.Level <= 1 {
		most := maxNeighboursShare * whole
		if t.large { // a search would gain more in a large page
			most = maxThoroughShare * whole
		}
		copied := size(sample, lz.Neighbours)
		t.ratio = float32(copied) / float32(len(sample))
		t.neighbours = copied <= most && t.ratio <= maxNeighboursRatio
		t.large = t.large && !t.neighbours
	}
	e.sizePages()
}

// compressZstd appends the frame of a page.
func (e *Encoder) compressZstd(dst []byte, p *Page, b body) []byte {
	if b.neighbours && len(b.values) >= minTuningBytes {
		all := page.CompressZstd(dst, b.levels, b.values, page.ZstdOptions{Search: lz.Neighbours})
		if b.isLikeSample(len(all) - len(dst)) {
			return all
		}
	}
	return page.CompressZstd(dst, b.levels, b.values, e.zstdOptions(p, b))
}

// isLikeSample reports whether a body has become small enough without a search.
func (b body) isLikeSample(stored int) bool {
	return float32(stored) <= maxPrefixedGrowth*b.ratio*float32(b.size())
}

// quickSearch is the search for PLAIN values unless a thorough one gains.
func (e *Encoder) quickSearch() lz.Search {
	if e.width > 0 {
		return lz.Short
	}
	return lz.Quick
}

// zstdOptions returns the options for a page.
func (e *Encoder) zstdOptions(p *Page, b body) page.ZstdOptions {
	o := page.ZstdOptions{Level: e.o.Level}
	if p.Encoding != parquet.Encodings.Plain {
		return o
	}
	o.Search = e.quickSearch()
	if b.thorough || (p.Dictionary && len(b.values) >= p.Levels*minDocumentValue) {
		o.Search = lz.Thorough
	}
	if e.width == 0 {
		o.Arrays = p.Levels - p.Nulls
	}
	return o
}
