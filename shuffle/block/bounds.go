package block

import "github.com/sluice-engine/sluice/columns/page"

// extremes are the least and the greatest of some values, as page.MinMax returns them. A chunk keeps long ones only
// once, because the descriptions of its pages stay in memory while the pages are spilled.
type extremes struct{ lo, hi []byte }

// with returns the extremes that include two more values. x may be nil, and is changed otherwise.
func (x *extremes) with(order page.Order, lo, hi []byte) *extremes {
	if x == nil {
		return &extremes{lo, hi}
	}
	if order.Compare(lo, x.lo) < 0 {
		x.lo = lo
	}
	if order.Compare(hi, x.hi) > 0 {
		x.hi = hi
	}
	return x
}

// take includes the results of page.MinMax in a page if they are long, and gives the page shortened bounds instead.
func (x *extremes) take(order page.Order, p *Page) *extremes {
	if isShort(p.Min, p.Max) {
		return x
	}
	x = x.with(order, p.Min, p.Max)
	p.Min, p.Max = page.Shortened(p.Min, p.Max)
	p.Loose = true
	return x
}

// bytes is the memory of the extremes. Each of them can share its memory with another value.
func (x *extremes) bytes() int {
	if x == nil {
		return 0
	}
	return 2 * (len(x.lo) + len(x.hi))
}

// isShort reports whether a piece can store two bounds.
func isShort(lo, hi []byte) bool { return max(len(lo), len(hi)) <= page.MaxBoundBytes }

// boundsOf returns the minimum and the maximum of all pages. long has those of the loose pages. If another page has
// values but no minimum, there is none for the chunk.
func boundsOf(order page.Order, pages []Page, long *extremes) (lo, hi []byte) {
	for i := range pages {
		switch p := &pages[i]; {
		case p.Dictionary || p.Levels == p.Nulls || p.Loose:
		case p.Min == nil:
			return nil, nil
		default:
			long = long.with(order, p.Min, p.Max)
		}
	}
	if long == nil {
		return nil, nil
	}
	return long.lo, long.hi
}
