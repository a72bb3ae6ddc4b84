package block

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"reflect"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/parquet/schema"
	"pgregory.net/rapid"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/shuffle/order"
)

// randomPiece encodes random rows of every leaf, and returns the piece and the values.
func randomPiece(t testing.TB, rng *rand.Rand, leaves []*schema.Column, rows int,
	o Options) (*Piece, []*vector.Vector) {
	t.Helper()
	p := &Piece{Rows: int64(rows)}
	if rng.IntN(2) == 0 {
		p.Span = &order.Span{Min: []byte{0}}
		if rng.IntN(2) == 0 {
			p.Span.Max = []byte{1, byte(rng.IntN(5))}
		}
	}
	var vecs []*vector.Vector
	for _, leaf := range leaves {
		v := newVectorGen(rng, leaf, []int{0, 3, 30}[rng.IntN(3)], []float64{0, 0.3, 1}[rng.IntN(3)]).vector(rows)
		c := fill(t, NewEncoder(leaf, o), v)
		c.Varied = rng.IntN(2) == 0
		p.Chunks = append(p.Chunks, c)
		vecs = append(vecs, v)
	}
	return p, vecs
}

func mustFrame(t testing.TB, p *Piece) []byte {
	t.Helper()
	b, err := AppendPiece(nil, p)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// TestAPieceComesBack frames pieces of all types, and expects the same chunks and values after decoding.
func TestAPieceComesBack(t *testing.T) {
	leaves := testLeaves(testSchema())
	rapid.Check(t, func(rt *rapid.T) {
		rng := rand.New(rand.NewPCG(rapid.Uint64().Draw(rt, "seed"), 1))
		some := slices.Clone(leaves)
		rng.Shuffle(len(some), func(i, j int) { some[i], some[j] = some[j], some[i] })
		some = some[:1+rng.IntN(8)]
		p, vecs := randomPiece(t, rng, some, rapid.SampledFrom([]int{1, 2, 100, 1500}).Draw(rt, "rows"), drawOptions(rt))
		b, err := AppendPiece([]byte("before"), p)
		if err != nil {
			rt.Fatal(err)
		}
		b = b[len("before"):]
		got, err := DecodePiece(some, b)
		if err != nil {
			rt.Fatal(err)
		}
		keepStored(p)
		if !reflect.DeepEqual(got, p) {
			rt.Fatal("the decoded piece has other chunks")
		}
		clone := got.Clone()
		clear(b)
		for i, leaf := range some {
			v := vector.New(leaf)
			if err := decodeChunk(leaf, &clone.Chunks[i], v); err != nil {
				rt.Fatal(err)
			}
			if err := diff(v, vecs[i]); err != nil {
				rt.Fatalf("%s: %v", leaf.Path(), err)
			}
		}
	})
}

// keepStored removes the sketches and the long bounds of a piece, which its bytes do not have.
func keepStored(p *Piece) {
	for i := range p.Chunks {
		c := &p.Chunks[i]
		if !isShort(c.Min, c.Max) {
			c.Min, c.Max = nil, nil
		}
		for k := range c.Pages {
			pg := &c.Pages[k]
			if pg.Loose {
				pg.Min, pg.Max = nil, nil
			}
			pg.Sketch, pg.Loose = nil, false
		}
	}
}

// smallPiece has a chunk of every kind: codes, several pages, nulls, a small one.
func smallPiece(t testing.TB) ([]*schema.Column, []byte) {
	leaves := []*schema.Column{
		leafNamed(t, "required.int64"), leafNamed(t, "optional.string"), leafNamed(t, "repeated.int32"),
		leafNamed(t, "required.bool"),
	}
	rng := rand.New(rand.NewPCG(1, 1))
	p := &Piece{Rows: 70}
	for i, o := range []Options{{Codec: page.Snappy}, {Codec: page.Zstd, PageBytes: 300},
		{PageBytes: 150, DictionaryBytes: -1}, {Codec: page.Gzip, SmallBytes: 1000}} {
		v := newVectorGen(rng, leaves[i], 3, 0.2).vector(int(p.Rows))
		p.Chunks = append(p.Chunks, fill(t, NewEncoder(leaves[i], o), v))
	}
	if !p.Chunks[0].HasDictionary() || len(p.Chunks[1].Pages) < 2 || len(p.Chunks[2].Pages) < 2 ||
		p.Chunks[3].Codec != page.None {
		t.Fatal("the small piece lacks a case that it should have")
	}
	return leaves, mustFrame(t, p)
}

func TestEveryPrefixAndFlipOfAPieceIsRefused(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	leaves, piece := smallPiece(t)
	if _, err := DecodePiece(leaves, piece); err != nil {
		t.Fatal(err)
	}
	refused := func(what string, leaves []*schema.Column, b []byte) {
		t.Helper()
		if p, err := DecodePiece(leaves, b); !errors.Is(err, ErrCorrupt) || p != nil {
			t.Fatalf("%s: got %v, want ErrCorrupt and no piece", what, err)
		}
	}
	for n := range piece {
		refused(fmt.Sprintf("%d bytes", n), leaves, piece[:n:n])
	}
	b := slices.Clone(piece)
	for i := range piece {
		for x := 1; x < 256; x++ {
			b[i] = piece[i] ^ byte(x)
			refused(fmt.Sprintf("byte %d ^ %d", i, x), leaves, b)
		}
		b[i] = piece[i]
	}
	refused("a byte more", leaves, append(slices.Clone(piece), 0))
	refused("a leaf less", leaves[1:], piece)
	refused("a leaf more", append(slices.Clone(leaves), leaves[0]), piece)
}

// reframe corrects the length and the CRC32C, so that a test reaches the checks after them.
func reframe(b []byte) []byte {
	if len(b) < minPieceSize {
		return b
	}
	end := len(b) - trailerSize
	copy(b, pieceMagic)
	binary.LittleEndian.PutUint32(b[4:], FormatVersion)
	binary.LittleEndian.PutUint64(b[8:], uint64(len(b)))
	binary.LittleEndian.PutUint32(b[end:], crc32.Checksum(b[:end], castagnoli))
	copy(b[end+4:], pieceEnd)
	return b
}

// TestALyingPieceIsRefusedOrRead flips bytes and corrects the CRC32C. Most pieces are refused when the frame, the page
// CRC or the values are read. No piece may cause a panic, or a vector that contradicts itself.
func TestALyingPieceIsRefusedOrRead(t *testing.T) {
	leaves, piece := smallPiece(t)
	refusals := 0
	for i := headerSize; i < len(piece)-trailerSize; i++ {
		for _, x := range []byte{1, 2, 4, 8, 16, 32, 64, 128, 255} {
			b := slices.Clone(piece)
			b[i] ^= x
			if !decodeAll(t, leaves, reframe(b)) {
				refusals++
			}
		}
	}
	// The remaining flips only change statistics, or the division of nulls and rows into pages, which is not decoded.
	if all := 9 * (len(piece) - minPieceSize); refusals < all*9/10 {
		t.Errorf("%d of %d changes were refused", refusals, all)
	}
}

// decodeAll decodes a piece as far as possible, and reports whether it was accepted.
func decodeAll(t *testing.T, leaves []*schema.Column, b []byte) bool {
	t.Helper()
	p, err := DecodePiece(leaves, b)
	if err != nil {
		if !errors.Is(err, ErrCorrupt) {
			t.Fatalf("an error of another kind: %v", err)
		}
		return false
	}
	for i, leaf := range leaves {
		v := vector.New(leaf)
		if err := decodeChunk(leaf, &p.Chunks[i], v); err != nil {
			if !errors.Is(err, ErrCorrupt) {
				t.Fatalf("an error of another kind: %v", err)
			}
			return false
		}
		if err := v.Check(); err != nil {
			t.Fatalf("a vector that contradicts itself: %v", err)
		}
	}
	again, err := AppendPiece(nil, p)
	if err != nil {
		t.Fatalf("an accepted piece cannot be written again: %v", err)
	}
	if back, err := DecodePiece(leaves, again); err != nil || !reflect.DeepEqual(back, p) {
		t.Fatalf("an accepted piece changes when it is written again: %v", err)
	}
	return true
}

func TestPiecesThatCannotBeWrittenAreRefused(t *testing.T) {
	leaf := leafNamed(t, "required.int64")
	v := newVectorGen(rand.New(rand.NewPCG(2, 2)), leaf, 0, 0).vector(10)
	c := fill(t, NewEncoder(leaf, Options{}), v)
	for what, p := range map[string]*Piece{
		"no rows":        {Chunks: []Chunk{{}}},
		"no columns":     {Rows: 10},
		"other rows":     {Rows: 11, Chunks: []Chunk{c}},
		"no pages":       {Rows: 10, Chunks: []Chunk{{Rows: 10}}},
		"a strange code": {Rows: 10, Chunks: []Chunk{{Codec: 9, Rows: 10, Pages: c.Pages}}},
	} {
		if _, err := AppendPiece(nil, p); err == nil {
			t.Errorf("%s: written", what)
		}
	}
}

func TestChunksThatContradictThemselvesAreRefused(t *testing.T) {
	leaf := leafNamed(t, "optional.string")
	v := newVectorGen(rand.New(rand.NewPCG(3, 3)), leaf, 4, 0.3).vector(70_000)
	good := fill(t, NewEncoder(leaf, Options{Codec: page.Snappy}), v)
	if !good.HasDictionary() || len(good.Pages) < 3 {
		t.Fatal("want a dictionary and two pages")
	}
	for what, change := range map[string]func(c *Chunk){
		"rows":              func(c *Chunk) { c.Rows++ },
		"levels":            func(c *Chunk) { c.Levels++ },
		"nulls":             func(c *Chunk) { c.Nulls-- },
		"codec":             func(c *Chunk) { c.Codec = page.Zstd },
		"no dictionary":     func(c *Chunk) { c.Pages = c.Pages[1:] },
		"two dictionaries":  func(c *Chunk) { c.Pages = append(c.Pages[:1:1], c.Pages...) },
		"a page less":       func(c *Chunk) { c.Pages = c.Pages[:2] },
		"a page's rows":     func(c *Chunk) { c.Pages[1].Rows-- },
		"a page's nulls":    func(c *Chunk) { c.Pages[1].Nulls-- },
		"a page's levels":   func(c *Chunk) { c.Pages[1].Levels-- },
		"data for dict":     func(c *Chunk) { c.Pages[0].Bytes = c.Pages[1].Bytes },
		"a cut page":        func(c *Chunk) { c.Pages[1].Bytes = c.Pages[1].Bytes[:len(c.Pages[1].Bytes)-1] },
		"a flipped byte":    func(c *Chunk) { c.Pages[1].Bytes = bytes.Clone(c.Pages[1].Bytes); c.Pages[1].Bytes[40] ^= 1 },
		"an unknown header": func(c *Chunk) { c.Pages[1].Bytes = []byte{0xff} },
	} {
		c := good
		c.Pages = slices.Clone(good.Pages)
		change(&c)
		if err := decodeChunk(leaf, &c, vector.New(leaf)); !errors.Is(err, ErrCorrupt) {
			t.Errorf("%s: got %v, want ErrCorrupt", what, err)
		}
	}
	if err := decodeChunk(leaf, &good, vector.New(leafNamed(t, "required.int64"))); err == nil ||
		errors.Is(err, ErrCorrupt) {
		t.Errorf("a vector of another type: got %v", err)
	}
}

// TestTheBytesOfAPieceStay compares a piece with the bytes in testdata/piece.hex. If it fails, the format
// has changed, and FormatVersion must change too.
func TestTheBytesOfAPieceStay(t *testing.T) {
	leaves := []*schema.Column{leafNamed(t, "required.int32"), leafNamed(t, "optional.string")}
	numbers, texts := vector.New(leaves[0]), vector.New(leaves[1])
	for _, b := range [][]byte{{7, 0, 0, 0}, {0xff, 0xff, 0xff, 0xff}, {1, 0, 0, 0}} {
		numbers.Append(0, 0, b)
	}
	texts.Append(0, 1, []byte("b"))
	texts.Append(0, 0, nil)
	texts.Append(0, 1, []byte("a"))
	p := &Piece{Rows: 3, Span: &order.Span{Min: []byte{1, 0x41}, Max: []byte{1, 0x42, 0x43}}}
	for i, v := range []*vector.Vector{numbers, texts} {
		v.Index()
		p.Chunks = append(p.Chunks, fill(t, NewEncoder(leaves[i], Options{Codec: page.Zstd, SmallBytes: 100}), v))
	}
	want, err := os.ReadFile("testdata/piece.hex")
	if err != nil {
		t.Fatal(err)
	}
	if got := hex.Dump(mustFrame(t, p)); got != string(want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// FuzzPieceDecode checks that no input causes a panic, is accepted although it contradicts itself, or takes more memory
// than its size justifies. Coverage differs between runs because of pools and the goroutines of the codecs, which
// confuses Go's minimizer: use -fuzzminimizetime=10x.
func FuzzPieceDecode(f *testing.F) {
	leaves, piece := smallPiece(f)
	f.Add(piece)
	rng := rand.New(rand.NewPCG(4, 4))
	for _, o := range []Options{{Codec: page.LZ4}, {SmallBytes: 4000}, {Codec: page.Snappy, PageBytes: 1}} {
		p, _ := randomPiece(f, rng, leaves, 30, o)
		f.Add(mustFrame(f, p))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if _, err := DecodePiece(leaves, b); err != nil && !errors.Is(err, ErrCorrupt) {
			t.Fatalf("an error of another kind: %v", err)
		}
		b = reframe(slices.Clone(b)) // the fuzzer cannot find checksums
		if p, err := DecodePiece(leaves, b); err == nil && claimed(p) > 1<<24 {
			t.Skip("a run of levels may stand for any number of rows")
		}
		decodeAll(t, leaves, b)
	})
}

// claimed is the number of levels that a piece states.
func claimed(p *Piece) (n int64) {
	for i := range p.Chunks {
		n += p.Chunks[i].Levels
	}
	return n
}
