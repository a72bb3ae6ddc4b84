package block

import (
	"encoding/binary"
	"maps"
	"math/bits"
	"slices"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
)

// Recoder gives finished chunks of a leaf a dictionary that begins with given entries, and codes for all values. Pages
// keep their rows and their statistics. It may be used concurrently.
type Recoder struct {
	leaf    *schema.Column
	o       Options
	entries [][]byte
	codes   map[string]uint32
}

// NewRecoder returns a recoder for entries in PLAIN form, byte arrays without their length. The leaf must not be
// boolean.
func NewRecoder(leaf *schema.Column, o Options, entries [][]byte) *Recoder {
	r := &Recoder{leaf: leaf, o: o, entries: slices.Clip(entries), codes: make(map[string]uint32, len(entries))}
	for i, v := range slices.Backward(entries) {
		r.codes[string(v)] = uint32(i)
	}
	return r
}

// recoding is the state of Recode.
type recoding struct {
	*Recoder
	e     *Encoder
	dec   page.Decoder
	v     *vector.Vector
	added [][]byte
	known map[string]uint32 // of entries and added
	// translated has the new code + 1 by the old one; 0 if it is not known yet.
	translated []uint32
	page       []uint32 // the codes of the values of v
}

// Recode returns a new chunk with the rows of c, and the values that its dictionary has after the given entries. The
// bounds of the result refer to those of c.
func (r *Recoder) Recode(c *Chunk) (_ Chunk, added [][]byte, err error) {
	s := &recoding{Recoder: r, e: NewEncoder(r.leaf, r.o), v: vector.New(r.leaf), known: r.codes}
	s.e.workspace()
	defer s.e.free()
	s.dec.Reset(r.leaf, c.Codec)
	out := Chunk{Codec: r.o.Codec, Pages: make([]Page, 1, len(c.Pages)+1), Rows: c.Rows, Levels: c.Levels,
		Nulls: c.Nulls, Min: c.Min, Max: c.Max, Loose: c.Loose}
	for i := range c.Pages {
		p := &c.Pages[i]
		s.v.Reset()
		if err := decodePage(&s.dec, p, s.v); err != nil {
			return Chunk{}, nil, corruptf("column %s: page %d: %w", r.leaf.Path(), i, err)
		}
		if p.Dictionary || p.Levels == 0 {
			continue
		}
		s.translate()
		coded, err := s.dataPage(p)
		if err != nil {
			return Chunk{}, nil, err
		}
		out.Pages = append(out.Pages, coded)
	}
	out.Pages[0], err = s.dictionaryPage()
	return out, s.added, err
}

// translate finds the codes of the values of v.
func (s *recoding) translate() {
	s.page = s.page[:0]
	values := &s.v.Values
	if values.Dict != nil && s.translated == nil {
		s.translated = make([]uint32, values.Dict.N)
	}
	for i := range s.v.NumLevels() {
		switch {
		case !s.v.Present(i):
		case values.Dict == nil:
			s.page = append(s.page, s.code(values.At(i)))
		default:
			to := &s.translated[values.Codes[i]]
			if *to == 0 {
				*to = s.code(values.At(i)) + 1
			}
			s.page = append(s.page, *to-1)
		}
	}
}

func (s *recoding) code(value []byte) uint32 {
	code, ok := s.known[string(value)]
	if ok {
		return code
	}
	if s.added == nil {
		s.known = maps.Clone(s.codes)
	}
	code = uint32(len(s.entries) + len(s.added))
	s.known[string(value)] = code
	s.added = append(s.added, slices.Clone(value))
	return code
}

// dataPage makes a page of the levels and the codes of v, which has the rows of old.
func (s *recoding) dataPage(old *Page) (Page, error) {
	e := s.e
	b := e.s.body[:0]
	if e.maxRep > 0 {
		b = page.AppendLevels(b, s.v.Rep, e.maxRep)
	}
	if e.maxDef > 0 {
		b = page.AppendLevels(b, s.v.Def, e.maxDef)
	}
	width := max(1, bits.Len(uint(max(len(s.entries)+len(s.added)-1, 0))))
	b = page.AppendHybrid(append(b, byte(width)), s.page, width)
	e.s.body = b[:0]
	p := Page{Encoding: parquet.Encodings.RLEDict, Rows: old.Rows, Levels: old.Levels, Nulls: old.Nulls, Min: old.Min,
		Max: old.Max, Loose: old.Loose, NaNs: old.NaNs}
	err := e.seal(e.s, &p, page.Data, s.o.Codec, body{values: b})
	return p, err
}

func (s *recoding) dictionaryPage() (Page, error) {
	var values []byte
	for _, v := range slices.Concat(s.entries, s.added) {
		if s.e.width == 0 {
			values = binary.LittleEndian.AppendUint32(values, uint32(len(v)))
		}
		values = append(values, v...)
	}
	p := Page{Dictionary: true, Encoding: parquet.Encodings.Plain, Levels: len(s.entries) + len(s.added)}
	err := s.e.seal(s.e.s, &p, page.Dictionary, s.o.Codec, body{values: values})
	return p, err
}
