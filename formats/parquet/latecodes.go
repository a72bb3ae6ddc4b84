package parquet

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet"

	"github.com/sluice-engine/sluice/columns/page"
)

// A column chunk has late codes if a page of dictionary codes follows a page without codes. The format permits that,
// but Spark's vectorized reader then looks up earlier rows of its batch in the dictionary, too. Releases of Sluice
// before 0.6.0 have written such chunks.

// ErrReadLimit reports that HasLateCodes needs more reads than its caller permits.
var ErrReadLimit = errors.New("the limit of reads is reached")

// headerWindow is the size of one read. It contains any header of Sluice, and several if the pages are small.
const headerWindow = 32 << 10

// MayHaveLateCodes reports whether the footer leaves late codes possible.
func (f *File) MayHaveLateCodes() bool {
	return writesLateCodes(f.CreatedBy()) && slices.ContainsFunc(f.meta.groups,
		func(g storedGroup) bool { return slices.ContainsFunc(g.chunks, mayMixPages) })
}

// writesLateCodes reports whether a writer can be a release of Sluice with the fault. A build can have any text as its
// version, such as a date or 1.0.0, so only the numbers of releases are trusted.
func writesLateCodes(createdBy string) bool {
	return strings.HasPrefix(createdBy, "sluice version ") && !repairedRelease.MatchString(createdBy)
}

var repairedRelease = regexp.MustCompile(`^sluice version 0\.([6-9]|[1-9]\d)\.\d+ `)

// mayMixPages reports whether a chunk can have pages with codes and pages without.
func mayMixPages(k storedChunk) bool {
	if k.counts {
		return k.codedPages > 0 && k.otherPages > 0
	}
	return k.start() < k.data
}

// HasLateCodes reads page headers until it finds late codes. It returns ErrReadLimit instead of reading the file more
// than maxReads times. Other errors are like those of Open.
func (f *File) HasLateCodes(maxReads int) (bool, error) {
	w := headerWalk{file: f, reads: maxReads}
	for rg := range f.groups {
		for leaf, k := range f.meta.groups[rg].chunks {
			if !mayMixPages(k) {
				continue
			}
			switch late, err := w.hasLateCodes(&k); {
			case errors.Is(err, ErrReadLimit):
				return false, err
			case late || err != nil:
				return late, inputFailure(f.where(rg, leaf), err)
			}
		}
	}
	return false, nil
}

// headerWalk reads the headers of pages, and skips their bodies.
type headerWalk struct {
	file   *File
	reads  int // that are left
	window []byte
	base   int64 // offset of window in the file
}

// hasLateCodes examines one chunk. If the footer counts its pages of codes, the first other page decides.
func (w *headerWalk) hasLateCodes(k *storedChunk) (bool, error) {
	start, err := w.file.checkRange(k)
	if err != nil {
		return false, err
	}
	coded, afterValues := int32(0), false
	for at, end := k.data, start+k.compressed; at < end && (!k.counts || coded < k.codedPages); {
		h, n, err := w.header(at, end)
		if err != nil {
			return false, fmt.Errorf("the page at byte %d: %w", at, err)
		}
		at += int64(n) + int64(h.Compressed)
		hasCodes := h.Encoding == parquet.Encodings.RLEDict || h.Encoding == parquet.Encodings.PlainDict
		switch {
		case h.Type != page.Data && h.Type != page.DataV2:
		case hasCodes && afterValues, !hasCodes && k.counts:
			return true, nil
		case hasCodes:
			coded++
		default:
			afterValues = true
		}
	}
	return false, nil
}

// header returns the header at an offset, and its size. end is the end of its chunk.
func (w *headerWalk) header(at, end int64) (page.Header, int, error) {
	if from := at - w.base; from >= 0 && from < int64(len(w.window)) {
		if h, n, err := page.ParseHeader(w.window[from:]); err == nil {
			return h, n, nil
		}
	}
	for size := int64(headerWindow); ; size *= 16 { // a page that was copied from an input can have long statistics
		if w.reads <= 0 {
			return page.Header{}, 0, ErrReadLimit
		}
		w.reads--
		most := min(end-at, page.MaxHeaderBytes)
		size = min(size, most)
		w.window, w.base = slices.Grow(w.window[:0], int(size))[:size], at
		if err := w.file.readAt(w.window, at); err != nil {
			return page.Header{}, 0, err
		}
		if h, n, err := page.ParseHeader(w.window); !errors.Is(err, page.ErrShort) || size == most {
			return h, n, err
		}
	}
}
