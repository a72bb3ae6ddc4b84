package parquet

import "github.com/sluice-engine/sluice/columns/page"

// headerWindowBytes is how much is read with one call to get the header of a page.
const headerWindowBytes = 256

// openHeaders is open for a caller that skips most pages.
func (s *pageSource) openHeaders(f *File, rg, leaf int) error {
	err := s.open(f, rg, leaf)
	s.headersOnly = true
	return err
}

// skipPage advances past the next page, whose header has n bytes.
func (s *pageSource) skipPage(h *page.Header, n int) {
	s.pages++
	if h.Type != page.Dictionary {
		s.seen += int64(h.NumValues)
	}
	n += h.Compressed
	if s.to-s.from >= n {
		s.from += n
		return
	}
	s.base += int64(s.from + n)
	s.from, s.to = 0, 0
}
