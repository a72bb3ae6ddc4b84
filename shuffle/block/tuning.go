package block

import (
	"github.com/apache/arrow-go/v18/parquet"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/page/lz"
)

// Larger pages and a thorough search make some columns a tenth smaller with zstd, and only slow down the others. An
// encoder tries both on a sample, and makes the later pages accordingly.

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
)

// tuning is what an encoder has learned from samples. It depends only on the rows and their order.
type tuning struct {
	large, thorough bool
	sealed, next    int64 // the bytes of PLAIN values so far, and at the next sample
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
func (e *Encoder) tune(r *rawPage) {
	t := &e.tuning
	t.sealed += int64(len(r.vals))
	if t.sealed < max(t.next, firstSampled) || len(r.vals) < minTuningBytes || e.boolean || e.usesDelta() {
		return
	}
	t.next = t.sealed * sampledGrowth
	s, mean := e.workspace(), len(r.vals)/r.numValues
	size := func(b []byte, search lz.Search) float64 {
		s.stored = page.CompressZstd(s.stored[:0], nil, b, page.ZstdOptions{Search: search})
		return float64(len(s.stored))
	}
	sample, search := r.vals[:min(len(r.vals), DefaultPageBytes)], e.quickSearch()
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
	e.sizePages()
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
