package block

import (
	"math"
	"slices"
	"sync"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
)

// Revise decides about the dictionary, the compression and the size of pages again, for one finished chunk, and
// completes its bounds. An Encoder decides by the first values of a leaf, for all partitions together, and keeps pages
// small because each partition has an open one. That is fast and usually right, so Revise encodes pages again only
// where an estimate shows a gain. The result depends only on the chunk.
//
// All pages must be in memory. Replaced ones are returned to o.Buffers, unless they are shared.
func Revise(leaf *schema.Column, o Options, c *Chunk) error {
	if err := completeBounds(leaf, c); err != nil || c.Final || c.revised {
		return err
	}
	r := reviser{leaf: leaf, o: o, c: c}
	for _, step := range []func() error{r.addDictionary, r.compress, r.joinPages} {
		if err := step(); err != nil {
			return err
		}
	}
	c.Final = true
	return nil
}

// MarkRevised states that the map task of a decoded piece has revised its chunks, so that Revise does not decode their
// pages to reach the same decisions again.
func (p *Piece) MarkRevised() {
	for i := range p.Chunks {
		p.Chunks[i].revised = !p.Chunks[i].isTooSmallToRevise()
	}
}

// isTooSmallToRevise reports whether a chunk of a map output is left to the sink, which usually joins it with others.
func (c *Chunk) isTooSmallToRevise() bool { return c.UncompressedSize() < DefaultPageBytes/4 }

// reviser has the arguments of Revise.
type reviser struct {
	leaf    *schema.Column
	o       Options
	c       *Chunk
	entries int // expected in the dictionary
}

// addDictionary gives codes to the first pages, or to more of them.
func (r *reviser) addDictionary() error {
	if r.leaf.PhysicalType() == parquet.Types.Boolean || r.c.Rows == 0 || r.c.Pages[len(r.c.Pages)-1].hasCodes() {
		return nil
	}
	n, entries, err := pagesToCode(r.leaf, r.c)
	if err != nil || n == 0 {
		return err
	}
	r.entries = int(min(entries, maxRevisedEntries))
	pages, n, err := r.encode(r.c.Pages[:n], 0, maxRevisedBytes)
	if err == nil && r.replace(0, n, pages) {
		r.c.Varied = !r.c.Pages[len(r.c.Pages)-1].hasCodes()
	}
	return err
}

// compress compresses a chunk that an encoder has left uncompressed because of other values of its leaf.
func (r *reviser) compress() error {
	if r.c.Codec != page.None || r.o.Codec == page.None {
		return nil
	}
	e := NewEncoder(r.leaf, r.o)
	s := e.workspace()
	defer e.free()
	if r.c.postponed == 0 {
		size, err := r.compressedEstimate(s)
		if err != nil || float64(size) > maxStored(r.o.Codec)*float64(r.c.CompressedSize()) {
			return err
		}
	}
	for i := range r.c.Pages {
		p := &r.c.Pages[i]
		old := *p
		h, stored, err := p.open()
		if err != nil {
			return err
		}
		if err := e.seal(s, p, h.Type, r.o.Codec, body{values: stored}); err != nil {
			return err
		}
		p.Shared = false
		r.release(old)
	}
	r.c.Codec, r.c.postponed = r.o.Codec, 0
	return nil
}

// The sample of a page is 1/sampleShare of it, but at least minSampleBytes and sampleValues values. The samples of
// several pages are compressed together, up to about groupedSampleBytes.
const (
	sampleShare        = 16
	minSampleBytes     = 2 << 10
	sampleValues       = 3
	groupedSampleBytes = 64 << 10
)

// compressedEstimate estimates the size of an uncompressed chunk after compression. Pages of codes are compressed
// whole: they shrink if a long sequence repeats, and otherwise take little time.
func (r *reviser) compressedEstimate(s *workspace) (size int64, err error) {
	pages := r.c.Pages
	s.body = s.body[:0]
	sampled := int64(0) // the size of the pages whose samples are in s.body
	for i := range pages {
		p := &pages[i]
		b := p.Bytes[p.HeaderLen:]
		if !p.hasCodes() {
			n := min(len(b), max(len(b)/sampleShare, minSampleBytes, len(b)/max(p.Levels-p.Nulls, 1)*sampleValues))
			from := (len(b) - n) / 2
			if hasBigEndianWords(r.leaf) {
				// Their encoder needs whole values, which end with the page.
				n &^= 7
				from += (len(b) - from) % 8
			}
			b = b[from:][:n]
		}
		s.body = append(s.body, b...)
		sampled += int64(len(p.Bytes))
		if i+1 < len(pages) && pages[i+1].Encoding == p.Encoding && len(s.body) < groupedSampleBytes {
			continue
		}
		if r.o.Codec == page.Snappy {
			s.stored = appendSnappy(s.stored[:0], nil, s.body, r.leaf, !p.hasCodes())
		} else if s.stored, err = r.o.Codec.Compress(s.stored[:0], s.body, r.o.Level); err != nil {
			return 0, err
		}
		size += sampled * int64(len(s.stored)) / int64(max(len(s.body), 1))
		s.body, sampled = s.body[:0], 0
	}
	return size, nil
}

// A codec finds nothing before the first value of a page. So each page stores the parts that all values have in common,
// such as the menu of web pages. Those parts are at most one value.
const (
	// longShare makes values long if one of them is larger than 1/longShare of their compressed page.
	longShare = 6
	// Pages of long values are joined until they have joinedValues values and minJoinedBytes, or maxJoinedBytes.
	joinedValues   = 1024
	minJoinedBytes = 1 << 20
	maxJoinedBytes = 8 << 20
	// The size of two joined pages, relative to their own sizes, decides about their neighbours: above maxJoinedShare
	// they are not joined, and above maxLargeShare only to minJoinedBytes, which gains most and takes less memory.
	maxJoinedShare = 0.97
	maxLargeShare  = 0.9
)

// numJoinable returns how many of the first pages have long values and fit into one page.
func numJoinable(pages []Page) int {
	values, size := 0, 0
	for i := range pages {
		p := &pages[i]
		present := max(min(p.Rows, p.Levels-p.Nulls), 1) // a list counts as one value
		isLong := !p.Dictionary && p.Encoding == parquet.Encodings.Plain && p.Uncompressed/present*longShare > len(p.Bytes)
		isFull := size+p.Uncompressed > maxJoinedBytes || (values >= joinedValues && size >= minJoinedBytes)
		if !isLong || isFull || p.Nulls == p.Levels {
			return i
		}
		values += present
		size += p.Uncompressed
	}
	return len(pages)
}

// areLargeEnough reports whether an encoder has made large pages, whose values are not long on average. The few pages
// that have a giant value are not worth compressing again.
func areLargeEnough(c *Chunk) bool {
	pages, size := int64(len(c.Pages)), c.UncompressedSize()
	return size >= pages*minJoinedBytes/4 && size/max(c.Rows, 1)*longShare*pages <= c.CompressedSize()
}

// joinPages makes larger pages of long values that have parts in common.
func (r *reviser) joinPages() error {
	if areLargeEnough(r.c) {
		return nil
	}
	for i := 0; i < len(r.c.Pages) && r.c.Codec != page.None; {
		n := max(numJoinable(r.c.Pages[i:]), 1)
		after := len(r.c.Pages) - i - n
		if n > 1 {
			if err := r.join(i, i+n); err != nil {
				return err
			}
		}
		i = len(r.c.Pages) - after
	}
	return nil
}

// join joins the pages from to to-1, if a trial with two of them shows a gain.
func (r *reviser) join(from, to int) error {
	joined := func(pages []Page, limit int) ([]Page, error) {
		size := uncompressed(pages)
		for i := range pages {
			size += 2 * pages[i].Levels // an open page has a byte for each level
		}
		pages, _, err := r.encode(pages, min(size, limit), -1)
		return pages, err
	}
	limit := 2 * maxJoinedBytes
	if to-from > 2 {
		two := r.c.Pages[(from+to)/2-1:][:2]
		trial, err := joined(two, limit)
		share := float64(storedSize(trial)) / float64(storedSize(two))
		r.release(trial...)
		if err != nil || share > maxJoinedShare {
			return err
		}
		if share > maxLargeShare {
			limit = max(minJoinedBytes, 2*uncompressed(two))
		}
	}
	pages, err := joined(r.c.Pages[from:to], limit)
	if err == nil {
		r.replace(from, to, pages)
	}
	return err
}

var revisedDictionaries = sync.Pool{New: func() any { return new(dictionary) }}

// encode makes new pages for the rows of the first n of some pages, in the codec of the chunk. The sizes are those of
// Options. A dictionary ends before the page that exceeds it, and n is 0 if its values hardly repeat.
func (r *reviser) encode(pages []Page, pageBytes, dictionaryBytes int) (_ []Page, n int, err error) {
	e := NewEncoder(r.leaf, Options{Codec: r.c.Codec, Level: r.o.Level, PageBytes: pageBytes,
		DictionaryBytes: dictionaryBytes, Delta: r.o.Delta, Buffers: r.o.Buffers})
	e.verdict, e.coded = compress, compress
	e.repeats = true
	e.tuning = tuning{method: method{thorough: pageBytes > 0}, next: math.MaxInt64} // only long values are joined
	var open Open
	if dictionaryBytes > 0 {
		e.dict = revisedDictionaries.Get().(*dictionary) //nolint:errcheck // the pool holds nothing else
		defer revisedDictionaries.Put(e.dict)
		e.dict.renew(e.width, 0)
		if r.c.postponed > 0 && e.codeMany(&open, pages, r.entries) {
			err = e.Encode(nil, func(s Session) error { return s.Close(&open) })
			return open.pages, len(pages), err
		}
		e.dict.renew(e.width, r.entries)
	}
	m := measurers.Get().(*measurer) //nolint:errcheck // the pool holds nothing else
	defer measurers.Put(m)
	m.dec.Reset(r.leaf, r.c.Codec)
	if pageBytes > 0 { // a large page is not moved while it grows
		open.vals = r.o.Buffers.Get(pageBytes + wide)
	}
	err = e.Encode(nil, func(Session) error {
		for i := range pages {
			p, v := &pages[i], &m.vec
			v.SetLeaf(r.leaf)
			if err := decodePage(&m.dec, p, v); err != nil {
				return corruptf("column %s: %w", r.leaf.Path(), err)
			}
			if p.Dictionary {
				continue
			}
			v.Rows = p.Rows
			v.Index()
			if err := e.load(v); err != nil {
				return err
			}
			if dictionaryBytes > 0 && e.plain {
				break
			}
			if err := e.appendAll(&open); err != nil {
				return err
			}
			n = i + 1
		}
		// Codes after the new pages would lose their dictionary.
		if dictionaryBytes > 0 && (n == 0 || (n < len(pages) && pages[n].hasCodes()) || !e.savesBytes(&open)) {
			e.discard(&open)
			n = 0
		}
		return e.close(&open)
	})
	return open.pages, n, err
}

// savesBytes reports whether the dictionary of the only open chunk is clearly smaller than its values.
func (e *Encoder) savesBytes(o *Open) bool {
	least := int(e.dict.bytes() + e.dict.bytes()/16)
	return e.dict.plainSize(o, least) > least
}

// replace puts new pages in the place of the pages from to to-1 if they are smaller, and releases the others.
func (r *reviser) replace(from, to int, pages []Page) bool {
	old := r.c.Pages[from:to]
	if storedSize(pages) >= storedSize(old) {
		r.release(pages...)
		return false
	}
	r.release(old...)
	r.c.Pages = slices.Concat(r.c.Pages[:from], pages, r.c.Pages[to:])
	return true
}

func (r *reviser) release(pages ...Page) { (&Chunk{Pages: pages}).Recycle(r.o.Buffers) }

func storedSize(pages []Page) int64 { return (&Chunk{Pages: pages}).CompressedSize() }
