package page

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"
	"github.com/klauspost/compress/s2"

	"github.com/sluice-engine/sluice/columns/vector"
)

// rawPage is a page of the input before compression.
type rawPage struct {
	h    Header
	body []byte
}

// different returns rows whose values all differ. In an optional leaf a fifth of them is null.
func different(leaf *schema.Column, rows int) *vector.Vector {
	rng := rand.New(rand.NewPCG(7, uint64(rows)))
	v := vector.New(leaf)
	for i := range rows {
		value := fmt.Appendf(nil, "https://example.com/%d", i)
		if w := vector.Width(leaf); w > 0 {
			value = append(binary.LittleEndian.AppendUint32(nil, uint32(i)), make([]byte, w-4)...)
		}
		def := int(leaf.MaxDefinitionLevel())
		if def > 0 && rng.IntN(5) == 0 {
			def--
		}
		v.Append(0, def, value)
	}
	return v
}

func part(v *vector.Vector, from, to int) *vector.Vector {
	view := new(vector.Vector)
	v.Slice(view, from, to)
	return view
}

func plainPage(v *vector.Vector) rawPage {
	h, body := encode(v, parquet.Encodings.Plain, 1, None, nil)
	return rawPage{h, body}
}

func dictionaryPage(v *vector.Vector) rawPage {
	values, n := present(v)
	return rawPage{Header{Type: Dictionary, NumValues: n, Encoding: parquet.Encodings.PlainDict}, values}
}

// codesPage has the levels of v, and the codes that code returns for the numbers of its values.
func codesPage(v *vector.Vector, code func(i int) int) rawPage {
	var body []byte
	if maxDef := uint8(v.Leaf.MaxDefinitionLevel()); maxDef > 0 {
		body = AppendLevels(nil, v.Def, maxDef)
	}
	codes := make([]uint32, v.NumPresent())
	for i := range codes {
		codes[i] = uint32(code(i))
	}
	h := Header{Type: Data, NumValues: v.Rows, Encoding: parquet.Encodings.RLEDict, DefEncoding: parquet.Encodings.RLE}
	return rawPage{h, AppendHybrid(append(body, 16), codes, 16)}
}

func from(first int) func(int) int { return func(i int) int { return first + i } }

func copierOf(leaf *schema.Column, codec Codec) *Copier {
	return &Copier{CopyRules: &CopyRules{Codec: codec, MaxStored: 0.87, Order: OrderOf(leaf)}, To: math.MaxInt64}
}

// copyChunk decodes pages through a copier. It compares each copied page with the decoded rows, and returns the ranges
// of their rows. store compresses a body.
func copyChunk(t *testing.T, c *Copier, leaf *schema.Column, codec Codec, store func([]byte) []byte,
	pages ...rawPage) (ranges []string, err error) {
	t.Helper()
	var d Decoder
	d.Reset(leaf, codec)
	v := vector.New(leaf)
	for _, p := range pages {
		stored := slices.Concat(p.body[:p.h.DefBytes], store(p.body[p.h.DefBytes:]))
		p.h.Uncompressed, p.h.Compressed = len(p.body), len(stored)
		if p.h.Type == Dictionary {
			err = c.Dictionary(&d, &p.h, stored, false)
		} else {
			err = c.Begin(&d, &p.h, stored, v, p.h.NumValues, int64(v.NumLevels()))
		}
		if err != nil {
			return nil, err
		}
		clear(stored) // a reader uses its buffer again
	}
	c.Close()
	for i := range c.Pages {
		p := &c.Pages[i]
		checkCopied(t, p, part(v, int(p.First), int(p.First)+p.Rows))
		ranges = append(ranges, fmt.Sprintf("%d+%d", p.First, p.Rows))
	}
	return ranges, nil
}

func checkCopied(t *testing.T, p *Copied, want *vector.Vector) {
	t.Helper()
	h, n, err := ParseHeader(p.Bytes)
	if err != nil || n != p.HeaderLen || !h.HasCRC || h.Uncompressed != p.BodyBytes || h.NaNs != p.NaNs {
		t.Fatalf("the header is %+v: %v", h, err)
	}
	stored := p.Bytes[n:]
	if _, err := strictly(p.Codec, stored, h.Uncompressed); err != nil || CheckCRC(&h, stored) != nil {
		t.Fatalf("the body or its CRC is wrong: %v", err)
	}
	var d Decoder
	d.Reset(want.Leaf, p.Codec)
	got := vector.New(want.Leaf)
	if err := d.Page(&h, stored, got); err != nil {
		t.Fatal(err)
	}
	got.Rows = p.Rows
	if err := same(got, want); err != nil {
		t.Fatal(err)
	}
	values, count := present(want)
	lo, hi, nans := MinMax(OrderOf(want.Leaf), want.Values.Width, values)
	if !bytes.Equal(p.Min, lo) || !bytes.Equal(p.Max, hi) || p.NaNs.Count != nans || p.Nulls != want.Rows-count {
		t.Fatalf("bounds %q and %q, %d NaN, %d nulls; want %q, %q, %d and %d", p.Min, p.Max, p.NaNs.Count, p.Nulls, lo, hi,
			nans, want.Rows-count)
	}
}

func in(t testing.TB, codec Codec) func([]byte) []byte {
	return func(b []byte) []byte { return compressed(t, codec, b) }
}

func TestWhichPagesAreCopied(t *testing.T) {
	for _, leaf := range []*schema.Column{
		leafOf(parquet.Types.ByteArray, -1, "optional"), leafOf(parquet.Types.ByteArray, -1, "required"),
		leafOf(parquet.Types.Int64, -1, "optional"), leafOf(parquet.Types.FixedLenByteArray, 9, "required"),
	} {
		v := different(leaf, 3000)
		a, b := part(v, 0, 1500), part(v, 1500, 3000)
		dict, n := dictionaryPage(v), a.NumPresent()
		padded := func(p rawPage) rawPage { return rawPage{p.h, append(slices.Clone(p.body), make([]byte, 8)...)} }
		second := func(p rawPage) rawPage {
			p.h.Type, p.h.ValuesCompressed = DataV2, true
			if leaf.MaxDefinitionLevel() > 0 {
				p.h.DefBytes, p.body = int(binary.LittleEndian.Uint32(p.body)), p.body[4:]
			}
			return p
		}
		swapped := func(i int) int { return i ^ 1&^min(i/2, 1) }
		for name, c := range map[string]struct {
			pages []rawPage
			want  []string
		}{
			"PLAIN pages":        {[]rawPage{plainPage(a), plainPage(b)}, []string{"0+1500", "1500+1500"}},
			"a tiny page":        {[]rawPage{plainPage(part(v, 0, 100)), plainPage(b)}, []string{"100+1500"}},
			"a padded page":      {[]rawPage{padded(plainPage(a))}, nil},
			"codes in one page":  {[]rawPage{dict, codesPage(v, from(0))}, []string{"0+3000"}},
			"codes in two pages": {[]rawPage{dict, codesPage(a, from(0)), codesPage(b, from(n))}, []string{"0+3000"}},
			"codes, then PLAIN": {[]rawPage{dictionaryPage(a), codesPage(a, from(0)), plainPage(b)},
				[]string{"0+1500", "1500+1500"}},
			"codes after the last entry": {[]rawPage{dictionaryPage(a), codesPage(a, from(0)), codesPage(a, from(0))},
				[]string{"0+1500"}},
			"codes that begin again": {[]rawPage{dict, codesPage(a, from(0)), codesPage(b, from(0))}, nil},
			"two swapped codes":      {[]rawPage{dict, codesPage(v, swapped)}, nil},
			"unused entries":         {[]rawPage{dict, codesPage(a, from(0)), plainPage(b)}, []string{"1500+1500"}},
			"PLAIN between codes": {[]rawPage{dict, codesPage(a, from(0)), plainPage(a), codesPage(b, from(n))},
				[]string{"1500+1500"}},
			"version 2":           {[]rawPage{second(plainPage(a)), second(plainPage(b))}, []string{"0+1500", "1500+1500"}},
			"codes in version 2":  {[]rawPage{dict, second(codesPage(v, from(0)))}, []string{"0+3000"}},
			"a padded dictionary": {[]rawPage{padded(dict), codesPage(v, from(0))}, nil},
		} {
			for _, codec := range []Codec{None, Snappy, Zstd} {
				got, err := copyChunk(t, copierOf(leaf, codec), leaf, codec, in(t, codec), c.pages...)
				if err != nil || !slices.Equal(got, c.want) {
					t.Errorf("%s, %s, %s: copied %v, want %v: %v", leaf.PhysicalType(), codec, name, got, c.want, err)
				}
			}
		}
	}
}

func TestCopiedPagesFollowTheRules(t *testing.T) {
	leaf := leafOf(parquet.Types.ByteArray, -1, "optional")
	v := different(leaf, 3000)
	pages := []rawPage{dictionaryPage(part(v, 0, 1000)), codesPage(part(v, 0, 1000), from(0)),
		plainPage(part(v, 1000, 2000)), plainPage(part(v, 2000, 3000))}
	check := func(name string, c *Copier, codec Codec, store func([]byte) []byte, want ...string) {
		t.Helper()
		if got, err := copyChunk(t, c, leaf, codec, store, pages...); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: copied %v, want %v: %v", name, got, want, err)
		}
	}
	check("another codec", copierOf(leaf, Zstd), Snappy, in(t, Snappy))
	check("a codec without splices", copierOf(leaf, Gzip), Gzip, in(t, Gzip), "1000+1000", "2000+1000")
	check("an extension of Snappy", copierOf(leaf, Snappy), Snappy, func(b []byte) []byte { return s2.Encode(nil, b) })

	c := copierOf(leaf, Zstd)
	c.From, c.To = 1, 2999
	check("a range of rows", c, Zstd, in(t, Zstd), "1000+1000")

	c = copierOf(leaf, Zstd)
	c.MaxStored = 0.001
	check("pages that do not shrink", c, Zstd, in(t, Zstd), "0+1000", "1000+1000", "2000+1000")
	if slices.ContainsFunc(c.Pages, func(p Copied) bool { return p.Codec != None }) {
		t.Error("a page that does not shrink enough is compressed")
	}
}

func TestBoundsOfCopiedPagesFollowFromTheValues(t *testing.T) {
	leaf := leafOf(parquet.Types.Double, -1, "required")
	for _, last := range []float64{math.NaN(), 0} {
		v := vector.New(leaf)
		for i := range 2000 {
			v.Append(0, 0, double(float64(i+1)))
		}
		v.Append(0, 0, double(last))
		c := copierOf(leaf, Zstd)
		if _, err := copyChunk(t, c, leaf, Zstd, in(t, Zstd), dictionaryPage(v), codesPage(v, from(0))); err != nil {
			t.Fatal(err)
		}
		nans, least := 1, []byte(nil)
		if last == 0 {
			nans, least = 0, double(math.Copysign(0, -1))
		}
		if p := c.Pages[0]; p.NaNs != (NaNs{Count: nans, Counted: true}) || !bytes.Equal(p.Min, least) {
			t.Errorf("with %v: %+v, minimum %x", last, p.NaNs, p.Min)
		}
	}

	leaf = leafOf(parquet.Types.ByteArray, -1, "required")
	v := vector.New(leaf)
	long := func(i int) []byte { return fmt.Appendf(nil, "%0100d%0100d", i, 0) }
	for i := range 100 {
		v.Append(0, 0, long((i+50)%100))
	}
	c := copierOf(leaf, Snappy)
	if _, err := copyChunk(t, c, leaf, Snappy, in(t, Snappy), plainPage(v)); err != nil {
		t.Fatal(err)
	}
	p := c.Pages[0]
	if !bytes.Equal(p.Min, long(0)) || !bytes.Equal(p.Max, long(99)) {
		t.Errorf("the bounds are %s and %s", p.Min, p.Max)
	}
}

// FuzzCopier changes bytes of a chunk, before or after compression. A page that is copied must have the decoded rows.
func FuzzCopier(f *testing.F) {
	for kind := range uint8(16) {
		f.Add(kind, kind%3, uint16(kind)*997, []byte{kind})
	}
	f.Fuzz(func(t *testing.T, kind, which uint8, at uint16, change []byte) {
		leaf := leafOf([]parquet.Type{parquet.Types.ByteArray, parquet.Types.Double}[kind&1], -1,
			[]string{"required", "optional"}[kind>>1&1])
		codec := []Codec{Snappy, Zstd}[kind>>2&1]
		v := different(leaf, 1400)
		number := uint8(0)
		store := func(b []byte) []byte {
			changes, before := number == which%3, kind&8 == 0
			number++
			if changes && before {
				copy(b[int(at)%len(b):], change)
			}
			b = compressed(t, codec, b)
			if changes && !before {
				copy(b[int(at)%len(b):], change)
			}
			return b
		}
		_, err := copyChunk(t, copierOf(leaf, codec), leaf, codec, store, dictionaryPage(v), codesPage(v, from(0)),
			plainPage(v))
		if err != nil && len(change) == 0 {
			t.Fatal(err)
		}
	})
}
