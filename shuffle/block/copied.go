package block

import (
	"math/bits"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
)

// An encoder accepts copied pages in the place of PLAIN pages that it would make itself: after it has found that a
// dictionary does not pay, and has compressed one page as a trial. So a column whose values repeat only across files
// still gets a dictionary, or pages that are large enough for the codec to find the repeats.

// maxCopiedExcess limits the size of copied pages in relation to the size that the trial predicts for them.
const maxCopiedExcess = 1.04

// trial compares copied pages with a page that the encoder has compressed.
type trial struct {
	ratio       float64 // of the encoder's page
	raw, stored int64   // sizes of the pages that were offered since then
	refused     uint    // pages that were too large
	// again makes the next page a trial, too: the values may have changed since the last one.
	again bool
}

// record makes a page of the encoder the trial, if one is needed.
func (t *trial) record(p *Page, raw int) {
	if (t.ratio == 0 || t.again) && raw >= judgeBytes {
		*t = trial{ratio: float64(len(p.Bytes)) / float64(raw), refused: t.refused}
	}
}

// accepts reports whether the offered pages, including p, are small enough. Trials become rarer with the number of
// refusals, because no other goroutine can make their pages.
func (t *trial) accepts(p *page.Copied) bool {
	t.raw += int64(p.BodyBytes)
	t.stored += int64(len(p.Bytes))
	if float64(t.stored) <= maxCopiedExcess*t.ratio*float64(t.raw) {
		return true
	}
	t.refused++
	t.again = t.again || bits.OnesCount(t.refused) == 1
	return false
}

// CopyRules returns the rules for the pages of AppendCopied; nil if the leaf or the options permit none.
func (e *Encoder) CopyRules() *page.CopyRules {
	if e.maxRep > 0 || e.boolean || e.o.Level != 0 || e.usesDelta() {
		return nil
	}
	e.rules = &page.CopyRules{Codec: e.o.Codec, MaxStored: maxStored(e.o.Codec), Order: e.order, Buffers: e.o.Buffers}
	return e.rules
}

func (e *Encoder) usesDelta() bool { return e.o.UsesDelta(e.leaf) }

// UsesDelta reports whether the pages of a leaf may have the encoding DELTA_BINARY_PACKED.
func (o *Options) UsesDelta(leaf *schema.Column) bool {
	t := leaf.PhysicalType()
	return o.Delta && (t == parquet.Types.Int32 || t == parquet.Types.Int64)
}

// AppendCopied closes the open page and adds a page that was made by CopyRules. The chunk then owns its bytes. If the
// result is false, the caller must append the values instead.
func (s Session) AppendCopied(o *Open, p *page.Copied) (bool, error) {
	e := s.e
	codec := e.plainCodec()
	if len(o.pages) > 0 || o.settled {
		codec = o.codec
	}
	decided := e.verdict != untried || e.o.Codec == page.None
	if !e.plain || !decided || p.Codec != codec || (codec != page.None && !e.trial.accepts(p)) {
		return false, nil
	}
	if o.coded { // a dictionary for a few first rows is not worth its page
		if err := e.uncode(o); err != nil {
			return false, err
		}
	}
	if err := e.closeOpen(o); err != nil {
		return false, err
	}
	added := Page{
		Bytes: p.Bytes, HeaderLen: p.HeaderLen, Encoding: parquet.Encodings.Plain, Rows: p.Rows, Levels: p.Rows,
		Nulls: p.Nulls, Uncompressed: p.HeaderLen + p.BodyBytes, Min: p.Min, Max: p.Max, Sketch: p.Sketch, NaNs: p.NaNs,
	}
	if err := e.sketchCopied(&added, codec); err != nil {
		return false, err
	}
	e.count(p.BodyBytes, &added)
	e.at += int64(p.Rows)
	o.codec = codec
	o.long = o.long.take(e.order, &added)
	o.pages = append(o.pages, added)
	o.rows += int64(p.Rows)
	o.size += int64(len(p.Bytes))
	return true, nil
}

// sketchCopied gives a sketch to a page that was copied before the first one was accepted, so that the output does not
// depend on how far other goroutines have read ahead. The bounds of byte arrays show well enough whether they repeat.
func (e *Encoder) sketchCopied(p *Page, codec page.Codec) error {
	if e.width == 0 || p.Sketch != nil {
		return nil
	}
	e.rules.Sketches.Store(true)
	s := survey{leaf: e.leaf, c: &Chunk{Codec: codec}}
	defer s.close()
	return s.sketch(p)
}
