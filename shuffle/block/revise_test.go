package block

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"
	"pgregory.net/rapid"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/parquettest"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/memory"
)

// noiseOf returns random bytes that depend only on an id.
func noiseOf(id, n int) (b []byte) {
	for rng := rand.New(rand.NewPCG(uint64(id), 7)); len(b) < n; {
		b = binary.LittleEndian.AppendUint64(b, rng.Uint64())
	}
	return b[:n]
}

func vectorOf(leaf *schema.Column, rows int, value func(row int) []byte) *vector.Vector {
	v := vector.New(leaf)
	for row := range rows {
		v.Append(0, 0, value(row))
	}
	v.Index()
	return v
}

// throughPiece returns a chunk as a reduce task receives it.
func throughPiece(t rapid.TB, leaf *schema.Column, c Chunk) Chunk {
	b, err := AppendPiece(nil, &Piece{Rows: c.Rows, Chunks: []Chunk{c}})
	if err != nil {
		t.Fatal(err)
	}
	p, err := DecodePiece([]*schema.Column{leaf}, b)
	if err != nil {
		t.Fatal(err)
	}
	return p.Chunks[0].Borrow()
}

func TestReviseCorrectsTheFirstDecisions(t *testing.T) {
	menu := fmt.Appendf(nil, "%x", noiseOf(-1, 25_000))
	for _, c := range []struct {
		name, leaf string
		rows       int
		value      func(row int) []byte
		most       float64 // of the size before; 1 requires the same pages
	}{
		{"ids in turn", "string", 60_000, func(row int) []byte { return noiseOf(row%5000, 36) }, 0.15},
		{"numbers in turn", "int64", 120_000, func(row int) []byte { return noiseOf(row%20_000, 8) }, 0.45},
		{"few ids after many", "string", 60_000, func(row int) []byte { return noiseOf(min(row, 6000+row%9), 36) }, 0.15},
		{"many ids after few", "string", 30_000, func(row int) []byte {
			return noiseOf(max(row%3000, row*(row/15_000)), 400)
		}, 0.65},
		{"text after noise", "string", 20_000, func(row int) []byte {
			if row < 1000 {
				return noiseOf(row, 200)
			}
			return fmt.Appendf(nil, "%0200d", row)
		}, 0.15},
		{"pages with one menu", "string", 60, func(row int) []byte { return slices.Concat(menu, noiseOf(row, 500)) }, 0.2},
		{"unrelated texts", "string", 20, func(row int) []byte { return fmt.Appendf(nil, "%x", noiseOf(row, 25_000)) }, 1},
		{"unique ids", "string", 30_000, func(row int) []byte { return noiseOf(row, 36) }, 1},
		{"texts that differ between the hashed words", "string", 5000, func(row int) []byte {
			return slices.Concat(menu[:10], noiseOf(row, 8), menu[:100])
		}, 1},
	} {
		leaf := leafNamed(t, "required."+c.leaf)
		v := vectorOf(leaf, c.rows, c.value)
		o := Options{Codec: page.Zstd}
		before := fill(t, NewEncoder(leaf, o), v)
		for _, after := range []Chunk{before.Borrow(), throughPiece(t, leaf, before)} {
			if err := Revise(leaf, o, &after); err != nil {
				t.Fatal(err)
			}
			share := float64(after.CompressedSize()) / float64(before.CompressedSize())
			if share > c.most || (c.most == 1 && share != 1) || !after.CodesFirst() {
				t.Errorf("%s: %.2f of the size, codes first: %t", c.name, share, after.CodesFirst())
			}
			got := vector.New(leaf)
			if err := decodeChunk(leaf, &after, got); err != nil {
				t.Fatal(err)
			}
			if err := diff(got, v); err != nil {
				t.Errorf("%s: %v", c.name, err)
			}
		}
	}
}

// To give codes to further pages, Revise makes the dictionary and all codes again.
func TestFewPagesAreNotWorthNewCodes(t *testing.T) {
	ids := vectorOf(leafNamed(t, "required.int64"), 1000, func(row int) []byte { return noiseOf(row, 8) })
	sketch := page.SketchOf(8, ids.Values.Data)
	for codedBytes, want := range map[int]int{10_000: 3, 1_000_000: 0} {
		f := forecast{ratio: 1}
		f.add(0, &Page{Dictionary: true, Levels: 1000, Uncompressed: 8000, Bytes: make([]byte, 8000), Sketch: sketch})
		f.add(1, &Page{Encoding: parquet.Encodings.RLEDict, Levels: codedBytes, Bytes: make([]byte, codedBytes)})
		f.add(2, &Page{Levels: 1000, Uncompressed: 8000, Bytes: make([]byte, 8000), Sketch: sketch})
		if f.pages != want {
			t.Errorf("after %d bytes of codes, %d pages get codes instead of %d", codedBytes, f.pages, want)
		}
	}
}

func TestReviseKeepsRowsAndBounds(t *testing.T) {
	leaves := testLeaves(testSchema())
	buffers := new(memory.Buffers)
	rapid.Check(t, func(rt *rapid.T) {
		leaf := rapid.SampledFrom(leaves).Draw(rt, "leaf")
		rng := rand.New(rand.NewPCG(rapid.Uint64().Draw(rt, "seed"), 1))
		v := newVectorGen(rng, leaf, rapid.SampledFrom([]int{0, 3, 200}).Draw(rt, "values"),
			rapid.SampledFrom([]float64{0, 0.5, 1}).Draw(rt, "nulls")).vector(1 + rng.IntN(1500))
		o := drawOptions(rt)
		o.Buffers = buffers
		used := buffers.InUse()
		e := NewEncoder(leaf, o)
		e.verdict = rapid.SampledFrom([]verdict{untried, store}).Draw(rt, "verdict")
		own := fill(t, e, v)
		for _, c := range []Chunk{throughPiece(rt, leaf, own), own} {
			if err := Revise(leaf, o, &c); err != nil {
				rt.Fatal(err)
			}
			if err := c.TrimHeaders(); err != nil || !c.CodesFirst() {
				rt.Fatalf("codes first: %t, %v", c.CodesFirst(), err)
			}
			checkChunk(rt, leaf, &c, v)
			c.Recycle(buffers)
		}
		if buffers.InUse() != used {
			rt.Fatalf("%d bytes were not returned", buffers.InUse()-used)
		}
	})
}

func TestTheFooterOfTheSourceKeepsTheDictionary(t *testing.T) {
	leaf := leafNamed(t, "required.string")
	v := parquettest.Coded(vectorOf(leaf, 40_000, func(row int) []byte { return noiseOf(row%5000, 36) }))
	for _, uses := range []int64{0, 40_000} {
		v.Values.Dict.Uses = uses
		if c := fill(t, NewEncoder(leaf, Options{}), v); c.HasDictionary() != (uses > 0) {
			t.Errorf("%d uses: dictionary %t", uses, c.HasDictionary())
		}
	}
}

func TestLongBoundsOfAPieceNeedNoDecoding(t *testing.T) {
	leaf := leafNamed(t, "required.string")
	text := func(row int) []byte { return fmt.Appendf(nil, "%0200d", row) }
	e := NewEncoder(leaf, Options{Codec: page.Snappy, SmallBytes: DefaultSmallBytes})
	c := throughPiece(t, leaf, fill(t, e, vectorOf(leaf, 3000, text)))
	for _, p := range c.Pages {
		clear(p.Bytes[p.HeaderLen:])
	}
	if err := completeBounds(leaf, &c); err != nil || !bytes.Equal(c.Min, text(0)) || !bytes.Equal(c.Max, text(2999)) {
		t.Fatalf("from %s to %s, %v", c.Min, c.Max, err)
	}
	if err := c.TrimHeaders(); err != nil || c.Pages[0].HeaderLen > 32 {
		t.Errorf("a header of %d bytes, %v", c.Pages[0].HeaderLen, err)
	}
}
