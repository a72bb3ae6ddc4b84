package block

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/apache/arrow-go/v18/parquet"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/internal/parallel"
)

// maxStored returns the compression ratio above which a page is stored uncompressed. People choose zstd for its size,
// and its entropy coding quickly saves 4 to 8 % even of random floats.
func maxStored(codec page.Codec) float64 {
	if codec == page.Zstd {
		return 0.97
	}
	return 0.87
}

// judgeBytes is the least size of a page whose ratio decides about later pages.
const judgeBytes = 4 << 10

// minSketchedBytes is the least size of a page that gets a sketch at once. Smaller pages can be many, and are usually
// encoded again with their neighbours.
const minSketchedBytes = DefaultSmallBytes

// rawPage is the open page of a chunk in PLAIN form, before it is closed.
type rawPage struct {
	rows, levels, numValues int
	def, rep, vals          []byte
	sketched                bool // the page gets a sketch
	method
}

func (r *rawPage) size() int { return len(r.vals) + len(r.def) + len(r.rep) }

// levelRange adds levels from to to-1 in the form that a page has. present of them have a value. If levels are bits,
// from is a multiple of eight.
func (e *Encoder) levelRange(body []byte, r *rawPage, from, to, present int) []byte {
	if e.maxRep > 0 {
		body = page.AppendLevels(body, r.rep[from:to], e.maxRep)
	}
	switch {
	case e.bitLevels && present == to-from:
		return page.AppendBitLevels(body, nil, present, present)
	case e.bitLevels:
		return page.AppendBitLevels(body, r.def[from/8:], to-from, present)
	case e.maxDef > 0:
		return page.AppendLevels(body, r.def[from:to], e.maxDef)
	}
	return body
}

// sealPlain makes a page of the open rows, which are in PLAIN form, and empties the open page. If a goroutine of the
// crew is idle, it does the work; then the page is complete after join.
func (e *Encoder) sealPlain(o *Open, codec page.Codec) error {
	r := rawPage{rows: o.pageRows, levels: o.levels, numValues: o.numValues, def: o.def, rep: o.rep, vals: o.vals}
	if raw := r.size(); raw > page.MaxBytes || r.levels > page.MaxLevels {
		return fmt.Errorf("column %s: a row has %d bytes and %d entries, more than a page may hold (%d and %d)",
			e.leaf.Path(), raw, r.levels, page.MaxBytes, page.MaxLevels)
	}
	// Numbers take little time, and often have a repeated bound. Those of embeddings are too many, and all differ.
	isAlwaysSketched := e.width > 0 && (e.maxRep == 0 || e.repeated >= minRepeats)
	r.sketched = len(r.vals) >= minSketchedBytes && !e.boolean && !e.uncompressed && !e.o.NoStatistics &&
		(isAlwaysSketched || isSketched(len(o.pages)))
	if codec != page.None {
		e.tune(&r, codec)
		r.method = e.tuning.method
	}
	isTrial := codec != page.None && (e.verdict == untried || e.trial.again)
	if len(r.vals) >= minHandedBytes && e.crew.Idle() && !isTrial && e.sealLater(o, r, codec) {
		return nil
	}
	p, b, err := e.plainPage(e.workspace(), &r, codec)
	if err != nil {
		return err
	}
	if isTrial {
		e.trial.record(&p, b.size())
	}
	if codec != page.None && e.verdict == untried && b.size() >= judgeBytes {
		e.verdict = compress
		if float64(len(p.Bytes)) > maxStored(codec)*float64(b.size()) {
			e.verdict = store
			if len(o.pages) == 0 && !o.settled { // this page too
				e.o.Buffers.Put(p.Bytes)
				o.codec = page.None
				if err := e.seal(e.s, &p, page.Data, page.None, b); err != nil {
					return err
				}
			}
		}
	}
	e.count(r.size(), &p)
	o.long = o.long.take(e.order, &p)
	o.pages = append(o.pages, p)
	o.size += int64(len(p.Bytes))
	e.o.Buffers.Put(o.vals) // the chunk may end soon, and there are many chunks
	o.vals = nil
	o.def = o.def[:0]
	o.rep = o.rep[:0]
	o.pageRows = 0
	o.levels = 0
	o.numValues = 0
	return nil
}

// count adds a closed page to the figures for estimates.
func (e *Encoder) count(raw int, p *Page) {
	e.raw += int64(raw)
	e.stored += int64(len(p.Bytes))
}

// body is the uncompressed body of a page: levels, then values. The levels of a PLAIN page are short, and its values
// are in the open page. With two parts, the values need not be copied for a codec that accepts both.
type body struct {
	levels, values []byte
	method
}

func (b body) size() int { return len(b.levels) + len(b.values) }

// plainPage makes a page. It also returns the body, which is valid until the workspace is used again.
func (e *Encoder) plainPage(s *workspace, r *rawPage, codec page.Codec) (Page, body, error) {
	p := Page{Rows: r.rows, Levels: r.levels, Nulls: r.levels - r.numValues, Encoding: parquet.Encodings.Plain}
	p.NaNs.Counted = e.order.Floating()
	p.Min, p.Max, p.NaNs.Count = page.MinMax(e.order, e.width, r.vals)
	if r.sketched {
		p.Sketch = page.SketchOf(e.width, r.vals)
	}
	levels := e.levelRange(s.body[:0], r, 0, r.levels, r.numValues)
	b := body{levels: levels, values: r.vals, method: r.method}
	switch {
	case e.boolean:
		b = body{values: page.AppendBools(levels, r.vals)}
		s.body = b.values[:0]
	case e.usesDelta():
		packed := page.AppendDelta(levels, r.vals, e.width)
		s.body = packed[:0]
		if len(packed) < b.size() {
			b, p.Encoding = body{values: packed}, parquet.Encodings.DeltaBinaryPacked
		}
	}
	err := e.seal(s, &p, page.Data, codec, b)
	return p, b, err
}

// seal compresses a body and puts the header with its CRC before it. The levels must be in the workspace.
func (e *Encoder) seal(s *workspace, p *Page, typ page.Type, codec page.Codec, b body) error {
	first, stored := b.levels, b.values // uncompressed, the two parts are only copied into the page
	if codec != page.None {
		first = nil
	}
	takesParts := codec == page.None || codec == page.Snappy ||
		(codec == page.Zstd && page.ZstdTakesHead(len(b.levels), len(b.values), e.o.Level))
	if len(b.levels) > 0 && !takesParts {
		stored = append(b.levels, b.values...)
		s.body = stored[:0]
		b.levels, b.values = nil, stored
		b.neighbours = false // the body no longer begins with a value
	}
	switch codec {
	case page.None:
	case page.Snappy:
		stored = e.compressSnappy(s.stored[:0], p, b)
		s.stored = stored[:0]
	case page.Zstd:
		stored = e.compressZstd(s.stored[:0], p, b)
		s.stored = stored[:0]
	default:
		var err error
		stored, err = codec.Compress(s.stored[:0], b.values, e.o.Level)
		if err != nil {
			return fmt.Errorf("column %s: compressing a page with %s: %w", e.leaf.Path(), codec, err)
		}
		s.stored = stored[:0]
	}
	size, compressed := b.size(), len(first)+len(stored)
	if compressed > page.MaxBytes || size > page.MaxBytes {
		return fmt.Errorf("column %s: a page of %d bytes is larger than %d", e.leaf.Path(), max(compressed, size),
			page.MaxBytes)
	}
	var head [64]byte
	var lo, hi []byte
	if e.statesBounds(p, size) {
		lo, hi = p.Min, p.Max
	}
	h := page.AppendBoundedHeader(head[:0], &page.Header{
		Type: typ, Uncompressed: size, Compressed: compressed,
		CRC:       crc32.Update(crc32.ChecksumIEEE(first), crc32.IEEETable, stored),
		NumValues: p.Levels, Encoding: p.Encoding, NaNs: p.NaNs,
	}, lo, hi)
	p.HeaderLen = len(h)
	p.Uncompressed = len(h) + size
	p.Bytes = append(append(append(e.o.Buffers.Get(len(h)+compressed), h...), first...), stored...)
	return nil
}

// later is a page that another goroutine makes.
type later struct {
	o     *Open
	index int // index among the pages of o
	raw   int // size before it was encoded
	page  Page
	task  *parallel.Task
}

// share lets a crew make full pages while rows are gathered; nil ends that. Before anything but appending is done with
// the open chunks, join must be called.
func (e *Encoder) share(crew *parallel.Crew) { e.crew = crew }

// sealLater passes the open page to another goroutine, if one is idle.
func (e *Encoder) sealLater(o *Open, r rawPage, codec page.Codec) bool {
	l := &later{o: o, index: len(o.pages), raw: r.size()}
	l.task = e.crew.Offer(func() (err error) {
		s := workspaces.Get().(*workspace) //nolint:errcheck // the pool holds nothing else
		defer workspaces.Put(s)
		l.page, _, err = e.plainPage(s, &r, codec)
		e.o.Buffers.Put(r.vals)
		e.o.Buffers.Put(r.def)
		e.o.Buffers.Put(r.rep)
		return err
	})
	if l.task == nil {
		return false
	}
	e.pending = append(e.pending, l)
	o.pages = append(o.pages, Page{Rows: r.rows}) // join adds the rest
	o.vals = nil
	o.def = nil
	o.rep = nil
	o.pageRows = 0
	o.levels = 0
	o.numValues = 0
	return true
}

// join waits for the pages that other goroutines make.
func (e *Encoder) join() error {
	for _, l := range e.pending {
		l.task.Help()
	}
	return e.takePages(true)
}

// takePages puts the pages that other goroutines have made into their chunks. With wait it waits for all.
func (e *Encoder) takePages(wait bool) (first error) {
	e.pending = slices.DeleteFunc(e.pending, func(l *later) bool {
		if !wait && !l.task.Ended() {
			return false
		}
		first = cmp.Or(first, l.task.Wait())
		e.count(l.raw, &l.page)
		l.o.long = l.o.long.take(e.order, &l.page)
		l.o.pages[l.index] = l.page
		l.o.size += int64(len(l.page.Bytes))
		return true
	})
	return first
}
