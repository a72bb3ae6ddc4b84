package block

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/parquettest"
	"github.com/sluice-engine/sluice/columns/vector"
)

// soleChunk appends v in batches, and checks the rows and bounds of the chunk. It does not revise it.
func soleChunk(t *testing.T, e *Encoder, v *vector.Vector, sole Sole) (c Chunk) {
	t.Helper()
	const batchRows = 30_001
	var open Open
	var part vector.Vector
	err := e.Encode(nil, func(s Session) (err error) {
		for from := 0; from < v.Rows; from += batchRows {
			v.Slice(&part, from, min(from+batchRows, v.Rows))
			rows, err := s.SoleRows(&part, sole)
			if err != nil {
				return err
			}
			if err := rows.AppendAll(&open); err != nil {
				return err
			}
		}
		c, _, err = s.Hand(&open, false)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	checkChunk(t, v.Leaf, &c, v)
	return c
}

func allCoded(c *Chunk) bool { return c.Pages[len(c.Pages)-1].hasCodes() }

func longOf(n int) []byte { return binary.LittleEndian.AppendUint64(nil, uint64(n)) }

func TestSoleChunksKeepADictionaryThatPays(t *testing.T) {
	const rows = minOwnValues + 3
	roomy := Sole{Rows: rows, Memory: 8 << 20}
	rng := rand.New(rand.NewPCG(1, 2))
	drawn := func(int) []byte { return noiseOf(rng.IntN(25_000), 8) }
	for _, c := range []struct {
		name, leaf string
		sole       Sole
		value      func(row int) []byte
		coded      bool
	}{
		{"many numbers", "int64", roomy, drawn, true},
		{"other texts in each chunk", "string", roomy, func(row int) []byte {
			return noiseOf(row/rows*rows+rng.IntN(25_000), 9)
		}, true},
		{"several partitions", "int64", Sole{}, drawn, false},
		{"little memory", "int64", Sole{Rows: rows, Memory: 100_000}, drawn, false},
		{"unique numbers", "int64", roomy, func(row int) []byte { return noiseOf(row, 8) }, false},
		{"short runs", "int64", roomy, func(row int) []byte { return longOf(row / 10) }, false},
		{"close neighbours", "int64", roomy, func(row int) []byte { return longOf(row/5 + rng.IntN(50)) }, false},
	} {
		leaf := leafNamed(t, "required."+c.leaf)
		chunks := 1
		if c.coded { // the second one begins a new dictionary
			chunks = 2
		}
		all := parquettest.Coded(vectorOf(leaf, chunks*rows, c.value))
		e := NewEncoder(leaf, Options{Codec: page.Zstd})
		for i := range chunks {
			var v vector.Vector
			all.Slice(&v, i*rows, (i+1)*rows)
			if chunk := soleChunk(t, e, &v, c.sole); allCoded(&chunk) != c.coded {
				t.Errorf("%s, chunk %d: coded is %t", c.name, i, !c.coded)
			}
		}
	}
}

func TestJoinedChunksKeepTheirDictionary(t *testing.T) {
	leaf := leafNamed(t, "required.int64")
	rng := rand.New(rand.NewPCG(1, 2))
	v := vectorOf(leaf, 100_000, func(int) []byte { return noiseOf(rng.IntN(25_000), 8) })
	o := Options{Codec: page.Zstd}
	first := soleChunk(t, NewEncoder(leaf, o), v, Sole{Rows: 1 << 20, Memory: 8 << 20})
	e := NewEncoder(leaf, o)
	e.Follow(&first, 8<<20)
	if joined := fill(t, e, v); !allCoded(&joined) {
		t.Error("the dictionary was given up")
	}
}

func TestARevisedPieceIsNotDecodedAgain(t *testing.T) {
	leaf := leafNamed(t, "required.int64")
	o := Options{Codec: page.Zstd}
	c := fill(t, NewEncoder(leaf, o), vectorOf(leaf, 20_000, longOf))
	p := Piece{Chunks: []Chunk{throughPiece(t, leaf, c)}}
	for _, stored := range p.Chunks[0].Pages {
		clear(stored.Bytes[stored.HeaderLen:])
	}
	if err := Revise(leaf, o, &p.Chunks[0]); err == nil {
		t.Fatal("the pages are not decoded without the mark either")
	}
	p.MarkRevised()
	if err := Revise(leaf, o, &p.Chunks[0]); err != nil {
		t.Error(err)
	}
}

func TestNarrowedCodesAndTheirPlainSize(t *testing.T) {
	for _, entries := range []int{1, 256, 1 << 16, 70_000} {
		d := newDictionary(0)
		for i := range entries {
			d.code(longOf(i)[:3+i%5])
		}
		codes, size := make([]uint32, 77), 0
		for i := range codes {
			codes[i] = uint32(entries - 1 - i*991%entries)
			size += len(d.entry(codes[i]))
		}
		o := Open{numValues: len(codes), codeWidth: d.codeWidth(), vals: make([]byte, 4*len(codes))}
		narrow(o.vals, codes, int(o.codeWidth))
		if got := (&workspace{inPlace: true}).codesAt(&o, 3, 74); !slices.Equal(got, codes[3:]) {
			t.Errorf("%d entries: the codes are %v, want %v", entries, got, codes[3:])
		}
		if got := d.view().plainSize(&o, size); got != size || d.plainSize(&o, size/2) <= size/2 {
			t.Errorf("%d entries: %d bytes, want %d", entries, got, size)
		}
	}
}
