package block

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"
	"math/big"
	"math/rand/v2"
	"strings"
	"testing"
	"unsafe"

	"github.com/apache/arrow-go/v18/arrow/float16"
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"
	"pgregory.net/rapid"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/parquettest"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/memory"
	"github.com/sluice-engine/sluice/internal/parallel"
	_ "github.com/sluice-engine/sluice/internal/propertyseed"
	"github.com/sluice-engine/sluice/internal/testpart"
)

var allCodecs = []page.Codec{page.None, page.Snappy, page.Gzip, page.Zstd, page.LZ4}

// drawOptions draws all options that affect a chunk.
func drawOptions(t *rapid.T) Options {
	return Options{
		Codec:           rapid.SampledFrom(allCodecs).Draw(t, "codec"),
		Level:           rapid.IntRange(0, page.MaxLevel).Draw(t, "level"),
		PageBytes:       rapid.SampledFrom([]int{1, 100, 1000, 10_000, 0}).Draw(t, "pageBytes"),
		SmallBytes:      rapid.SampledFrom([]int{0, 500, 5000}).Draw(t, "smallBytes"),
		DictionaryBytes: rapid.SampledFrom([]int{0, -1, 200}).Draw(t, "dictionaryBytes"),
		Delta:           rapid.Bool().Draw(t, "delta"),
	}
}

// TestWhatWasEncodedIsDecoded appends batches to several chunks in different ways, and expects the same rows after
// decoding, with the statistics that a simple comparison finds.
func TestWhatWasEncodedIsDecoded(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	leaves := testLeaves(testSchema())
	rapid.Check(t, func(t *rapid.T) {
		leaf := rapid.SampledFrom(leaves).Draw(t, "leaf")
		if rapid.IntRange(0, 7).Draw(t, "fixed width") == 0 {
			leaf = fixedLeaf(rapid.SampledFrom([]parquet.Repetition{parquet.Repetitions.Required,
				parquet.Repetitions.Optional}).Draw(t, "repetition"),
				rapid.IntRange(1, 4096).Draw(t, "width"))
		}
		o := drawOptions(t)
		buffers := new(memory.Buffers)
		defer buffers.Close()
		o.Buffers = buffers
		rng := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1))
		gen := newVectorGen(rng, leaf, rapid.SampledFrom([]int{0, 1, 3, 40, 400}).Draw(t, "card"),
			rapid.SampledFrom([]float64{0, 0.3, 0.97}).Draw(t, "nulls"))
		e := NewEncoder(leaf, o)
		if rapid.Bool().Draw(t, "spawn") { // sometimes another goroutine is idle
			e.share(parallel.NewCrew(2))
		}
		var evicted shelf
		for range rapid.IntRange(1, 3).Draw(t, "rounds") {
			open := make([]Open, rapid.IntRange(1, 3).Draw(t, "chunks"))
			want := make([]*vector.Vector, len(open))
			for i := range want {
				want[i] = vector.New(leaf)
			}
			for range rapid.IntRange(0, 4).Draw(t, "batches") {
				if rapid.IntRange(0, 3).Draw(t, "other data") == 0 { // the data of a leaf may change its character
					gen = newVectorGen(rng, leaf, rapid.SampledFrom([]int{0, 2}).Draw(t, "card"), 0.1)
				}
				v := gen.vector(rng.IntN(rapid.SampledFrom([]int{2, 100, 3000}).Draw(t, "rows")))
				if rapid.Bool().Draw(t, "coded") {
					v = parquettest.Coded(v)
				}
				appendSomehow(t, rng, e, open, v, want)
				if rapid.IntRange(0, 3).Draw(t, "evict") == 0 {
					for i := range open {
						if err := e.closeFrom(&open[i], rng.IntN(2000)); err != nil {
							t.Fatal(err)
						}
					}
					if err := e.join(); err != nil {
						t.Fatal(err)
					}
					for i := range open {
						evicted.take(t, buffers, &open[i])
					}
				}
			}
			if rapid.Bool().Draw(t, "close first") {
				for i := range open {
					if err := e.close(&open[i]); err != nil {
						t.Fatal(err)
					}
				}
			}
			if err := e.join(); err != nil {
				t.Fatal(err)
			}
			for i := range open {
				if open[i].Rows() != int64(want[i].Rows) {
					t.Fatalf("%d rows in the chunk, want %d", open[i].Rows(), want[i].Rows)
				}
				if rapid.IntRange(0, 9).Draw(t, "discard") == 0 {
					e.discard(&open[i])
					continue
				}
				c, err := e.finish(&open[i])
				if err != nil {
					t.Fatal(err)
				}
				evicted.giveBack(buffers, &c)
				checkChunk(t, leaf, &c, want[i])
				if open[i].Rows() != 0 || open[i].Bytes() != 0 {
					t.Fatal("the chunk is not empty after Finish")
				}
				c.Recycle(buffers)
			}
			if rapid.Bool().Draw(t, "reset") {
				e.reset()
			}
		}
		if n := buffers.InUse(); n != 0 {
			t.Fatalf("%d bytes were not given back", n)
		}
	})
}

// shelf has the bytes of evicted pages, by position.
type shelf [][]byte

func (s *shelf) take(t *rapid.T, buffers *memory.Buffers, o *Open) {
	before := o.Bytes()
	err := o.Evict(func(pages []Page) (n int64, err error) {
		for i := range pages {
			if p := &pages[i]; p.Bytes != nil {
				p.At, p.Away = int64(len(*s)), len(p.Bytes)
				*s = append(*s, bytes.Clone(p.Bytes))
				buffers.Put(p.Bytes)
				p.Bytes = nil
				n += int64(p.Size())
			}
		}
		return n, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	nothingMoved := len(o.pages) > 0 && o.Away() == 0
	if o.Bytes() > before || o.Bytes() < 0 || nothingMoved {
		t.Fatalf("%d bytes in memory before, %d after %d bytes were moved", before, o.Bytes(), o.Away())
	}
}

func (s *shelf) giveBack(buffers *memory.Buffers, c *Chunk) {
	for i := range c.Pages {
		if p := &c.Pages[i]; p.Away > 0 {
			p.Bytes = append(buffers.Get(p.Away), (*s)[p.At]...)
			p.Away, p.At = 0, 0
		}
	}
}

// appendSomehow appends each row of v to one of the open chunks or to none, or all rows to the first chunk.
func appendSomehow(t *rapid.T, rng *rand.Rand, e *Encoder, open []Open, v *vector.Vector, want []*vector.Vector) {
	if rng.IntN(2) == 0 { // Expect only affects the memory
		e.Expect(rng.Int64N(1<<20), rng.Int64N(1<<21), rng.IntN(2) == 0)
	}
	if err := e.load(v); err != nil {
		t.Fatal(err)
	}
	if rng.IntN(3) == 0 {
		for i := range v.Rows {
			copyRow(want[0], v, i)
		}
		if err := e.appendAll(&open[0]); err != nil {
			t.Fatal(err)
		}
		return
	}
	rows := make([][]uint32, len(open)+1)
	for i := range v.Rows {
		k := rng.IntN(len(rows))
		rows[k] = append(rows[k], uint32(i))
		if k < len(open) {
			copyRow(want[k], v, i)
		}
	}
	for k := range open {
		cut := rng.IntN(len(rows[k]) + 1)
		for _, part := range [][]uint32{rows[k][:cut], rows[k][cut:]} {
			if err := e.appendRows(&open[k], part); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func checkChunk(t rapid.TB, leaf *schema.Column, c *Chunk, want *vector.Vector) {
	got := vector.New(leaf)
	if err := decodeChunk(leaf, c, got); err != nil {
		t.Fatal(err)
	}
	if err := diff(got, want); err != nil {
		t.Fatal(err)
	}
	if c.Rows != int64(want.Rows) || c.Levels != int64(want.NumLevels()) || c.Levels-c.Nulls != int64(want.NumPresent()) {
		t.Fatalf("chunk counts %d rows, %d levels, %d nulls", c.Rows, c.Levels, c.Nulls)
	}
	nans := page.NaNs{Count: countNaNs(leaf, want), Counted: page.OrderOf(leaf).Floating()}
	if c.NaNs() != nans && (nans.Counted || c.Nulls < c.Levels) {
		t.Fatalf("%s: %+v NaN, want %+v", leaf.Path(), c.NaNs(), nans)
	}
	if leaf.Name() == "decbytes" { // two values may be equal with different lengths; the statistics may have either
		return
	}
	lo, hi, ok := slowMinMax(leaf, want)
	lo, hi = lo[:min(len(lo), page.MaxExactBytes+1)], hi[:min(len(hi), page.MaxExactBytes+1)]
	if c.Min != nil && (!ok || !bytes.Equal(lo, c.Min) || !bytes.Equal(hi, c.Max)) {
		t.Fatalf("%s: statistics %x to %x, want %x to %x", leaf.Path(), c.Min, c.Max, lo, hi)
	}
	if c.Min == nil && ok && vector.Width(leaf) <= page.MaxBoundBytes {
		t.Fatalf("%s: no statistics, want %x to %x", leaf.Path(), lo, hi)
	}
}

func countNaNs(leaf *schema.Column, v *vector.Vector) (n int) {
	for i := range v.NumLevels() {
		if v.Present(i) && isNaN(leaf, v.Values.At(i)) {
			n++
		}
	}
	return n
}

// slowMinMax compares values as numbers of their own type.
func slowMinMax(leaf *schema.Column, v *vector.Vector) (lo, hi []byte, ok bool) {
	less := slowLess(leaf)
	if less == nil {
		return nil, nil, false
	}
	for i := range v.NumLevels() {
		x := v.Values.At(i)
		switch {
		case !v.Present(i):
			continue
		case isNaN(leaf, x):
			return nil, nil, false
		}
		if !ok || less(x, lo) {
			lo = x
		}
		if !ok || less(hi, x) {
			hi = x
		}
		ok = true
	}
	if ok && page.OrderOf(leaf).Floating() {
		sign := len(lo) - 1
		lo, hi = bytes.Clone(lo), bytes.Clone(hi)
		if magnitudeZero(lo) {
			lo[sign] = 0x80
		}
		if magnitudeZero(hi) {
			hi[sign] = 0
		}
	}
	return lo, hi, ok
}

func magnitudeZero(b []byte) bool {
	for i, x := range b {
		if x != 0 && (i < len(b)-1 || x != 0x80) {
			return false
		}
	}
	return true
}

func slowFloat(leaf *schema.Column, b []byte) float64 {
	switch len(b) {
	case 2:
		return float64(float16.FromLEBytes(b).Float32())
	case 4:
		return float64(math.Float32frombits(binary.LittleEndian.Uint32(b)))
	}
	return math.Float64frombits(binary.LittleEndian.Uint64(b))
}

func isNaN(leaf *schema.Column, b []byte) bool {
	name := leaf.Name()
	return (name == "float" || name == "double" || name == "float16") && math.IsNaN(slowFloat(leaf, b))
}

func slowLess(leaf *schema.Column) func(a, b []byte) bool {
	le := func(b []byte) uint64 {
		if len(b) == 4 {
			return uint64(binary.LittleEndian.Uint32(b))
		}
		return binary.LittleEndian.Uint64(b)
	}
	signed := func(b []byte) int64 {
		if len(b) == 4 {
			return int64(int32(le(b)))
		}
		return int64(le(b))
	}
	number := func(b []byte) *big.Int {
		x := new(big.Int).SetBytes(b)
		if len(b) > 0 && b[0] >= 0x80 {
			x.Sub(x, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
		}
		return x
	}
	switch leaf.Name() {
	case "int32", "date", "int64", "timestamp", "dec32":
		return func(a, b []byte) bool { return signed(a) < signed(b) }
	case "uint32", "uint64":
		return func(a, b []byte) bool { return le(a) < le(b) }
	case "float", "double", "float16":
		return func(a, b []byte) bool { return slowFloat(leaf, a) < slowFloat(leaf, b) }
	case "bool", "binary", "string", "uuid", "flba1", "fixed":
		return func(a, b []byte) bool { return string(a) < string(b) }
	case "decfixed":
		return func(a, b []byte) bool { return number(a).Cmp(number(b)) < 0 }
	}
	// INT96 and INTERVAL have no statistics.
	return nil
}

// fill returns a chunk with all rows of a vector.
func fill(t testing.TB, e *Encoder, v *vector.Vector) Chunk {
	t.Helper()
	var o Open
	if err := e.load(v); err != nil {
		t.Fatal(err)
	}
	if err := e.appendAll(&o); err != nil {
		t.Fatal(err)
	}
	c, err := e.finish(&o)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// TestEveryWidthFitsInAPage fills pages with values of every fixed width. Buffers end soon after the last value.
func TestEveryWidthFitsInAPage(t *testing.T) {
	rng := rand.New(rand.NewPCG(4, 4))
	for width := 1; width <= 4096; width += 1 + width/3 {
		for _, rep := range []parquet.Repetition{parquet.Repetitions.Required, parquet.Repetitions.Optional} {
			leaf := fixedLeaf(rep, width)
			v := newVectorGen(rng, leaf, 0, 0.1).vector(100)
			for _, o := range []Options{{DictionaryBytes: -1, PageBytes: 10_000}, {PageBytes: 32 * width}} {
				c := fill(t, NewEncoder(leaf, o), v)
				got := vector.New(leaf)
				if err := errors.Join(decodeChunk(leaf, &c, got), diff(got, v)); err != nil {
					t.Errorf("%d bytes: %v", width, err)
				}
			}
		}
	}
}

func TestEncodingsFollowFromTheData(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	for _, c := range []struct {
		leaf       string
		card, rows int
		dictionary bool
	}{
		{"required.string", 20, 5000, true},
		{"required.int64", 20, 5000, true},
		{"optional.uuid", 20, 5000, true},
		{"required.string", 0, 5000, false},  // all differ
		{"required.int64", 9000, 420, false}, // most differ
		{"required.bool", 2, 5000, false},
		{"required.flba1", 250, 1000, false}, // codes would be as long as the values
	} {
		leaf := leafNamed(t, c.leaf)
		v := newVectorGen(rng, leaf, c.card, 0).vector(c.rows)
		for _, v := range []*vector.Vector{v, parquettest.Coded(v)} {
			ch := fill(t, NewEncoder(leaf, Options{PageBytes: 10_000}), v)
			if ch.HasDictionary() != c.dictionary {
				t.Errorf("%s, %d of %d values differ: dictionary %v", c.leaf, c.card, c.rows, ch.HasDictionary())
			}
			if ch.HasDictionary() && ch.Pages[0].Levels > c.card {
				t.Errorf("%s: %d entries for %d values", c.leaf, ch.Pages[0].Levels, c.card)
			}
		}
	}
}

// TestAChunkHasItsOwnDictionary checks that the dictionary of a chunk only has the values that the chunk uses.
func TestAChunkHasItsOwnDictionary(t *testing.T) {
	leaf := leafNamed(t, "required.string")
	v := newVectorGen(rand.New(rand.NewPCG(2, 2)), leaf, 300, 0).vector(20_000)
	e := NewEncoder(leaf, Options{})
	first := fill(t, e, v)
	second := fill(t, e, newVectorGen(rand.New(rand.NewPCG(2, 2)), leaf, 5, 0).vector(20_000))
	if first.Pages[0].Levels < 250 || second.Pages[0].Levels > 5 || !second.HasDictionary() {
		t.Errorf("%d and %d entries", first.Pages[0].Levels, second.Pages[0].Levels)
	}
}

// TestADictionaryThatStopsPayingIsLeft has few values first, and then only different ones. The chunk keeps its codes
// and continues with PLAIN pages; all further chunks have PLAIN pages.
func TestADictionaryThatStopsPayingIsLeft(t *testing.T) {
	leaf := leafNamed(t, "required.int64")
	rng := rand.New(rand.NewPCG(2, 2))
	e := NewEncoder(leaf, Options{PageBytes: 8 << 10, DictionaryBytes: 4096})
	var o Open
	for _, v := range []*vector.Vector{newVectorGen(rng, leaf, 10, 0).vector(4096),
		newVectorGen(rng, leaf, 0, 0).vector(4096)} {
		if err := e.load(v); err != nil {
			t.Fatal(err)
		}
		if err := e.appendAll(&o); err != nil {
			t.Fatal(err)
		}
	}
	c, err := e.finish(&o)
	if err != nil {
		t.Fatal(err)
	}
	var codes, plain int
	for _, p := range c.DataPages() {
		switch {
		case p.Encoding == parquet.Encodings.RLEDict && plain == 0:
			codes++
		case p.Encoding == parquet.Encodings.Plain:
			plain++
		default:
			t.Errorf("a page in %s after %d PLAIN pages", p.Encoding, plain)
		}
	}
	if codes != 1 || plain < 3 || c.Pages[0].Levels != 10 {
		t.Errorf("%d pages of codes, %d PLAIN, %d entries", codes, plain, c.Pages[0].Levels)
	}
	few := newVectorGen(rng, leaf, 5, 0).vector(3000)
	if c := fill(t, e, few); c.HasDictionary() || !c.Varied {
		t.Error("the leaf did not stay PLAIN, or its chunks do not report Varied")
	}
	e.reset()
	if c := fill(t, e, few); !c.HasDictionary() || c.Varied {
		t.Error("Reset has not reset the decision about compression")
	}
	e.reset()
	e.GiveUp()
	if c := fill(t, e, few); c.HasDictionary() {
		t.Error("a leaf that was given up has a dictionary")
	}
}

// TestValuesThatRepeatLateKeepTheirDictionary uses a Zipf distribution, where most of the first values are new.
func TestValuesThatRepeatLateKeepTheirDictionary(t *testing.T) {
	leaf := leafNamed(t, "required.string")
	rng := rand.New(rand.NewPCG(3, 3))
	z := rand.NewZipf(rng, 1.1, 10, 100_000)
	e := NewEncoder(leaf, Options{})
	var o Open
	for range 20 {
		v := vector.New(leaf)
		for range 10_000 {
			v.Append(0, 0, binary.LittleEndian.AppendUint64([]byte("value "), z.Uint64()*0x9e3779b97f4a7c15))
		}
		if err := e.load(v); err != nil {
			t.Fatal(err)
		}
		if err := e.appendAll(&o); err != nil {
			t.Fatal(err)
		}
	}
	if c, err := e.finish(&o); err != nil || !c.HasDictionary() || len(c.Pages) != 1+(200_000+maxPageRows-1)/maxPageRows {
		t.Errorf("%d pages, dictionary %v, %v", len(c.Pages), c.HasDictionary(), err)
	}
}

// TestAPageMovesIntoTheMemoryItNeeds checks that the buffer of a page is not copied any more after the second run,
// which shows how fast the page grows.
func TestAPageMovesIntoTheMemoryItNeeds(t *testing.T) {
	const runs, rows = 10, 4 * begunRows
	rng := rand.New(rand.NewPCG(5, 5))
	for _, card := range []int{0, 100} { // values and codes
		leaf := leafNamed(t, "optional.int64")
		e := NewEncoder(leaf, Options{Buffers: new(memory.Buffers)})
		var o Open
		var rowsOfPart []uint32
		for i := uint32(0); i < rows; i += 10 {
			rowsOfPart = append(rowsOfPart, i)
		}
		size := 0
		for run := range int64(runs) {
			e.Expect(run*rows, runs*rows, run%2 > 0)
			if err := e.load(newVectorGen(rng, leaf, card, 0.1).vector(rows)); err != nil {
				t.Fatal(err)
			}
			if err := e.appendRows(&o, rowsOfPart); err != nil {
				t.Fatal(err)
			}
			if run == 1 {
				size = cap(o.vals)
			}
		}
		if cap(o.vals) != size || len(o.vals) < size/2 {
			t.Errorf("%d different values: %d bytes in memory for %d, %d after the second run", card, len(o.vals), cap(o.vals),
				size)
		}
	}
}

// TestWhatDoesNotShrinkIsStored checks that random bytes are not compressed after the first page, nor codes of random
// values.
func TestWhatDoesNotShrinkIsStored(t *testing.T) {
	rng := rand.New(rand.NewPCG(4, 4))
	for _, c := range []struct {
		leaf string
		card int
	}{{"required.uuid", 0}, {"required.int64", 200}} {
		leaf := leafNamed(t, c.leaf)
		ch := fill(t, NewEncoder(leaf, Options{Codec: page.Snappy, PageBytes: 16 << 10}),
			newVectorGen(rng, leaf, c.card, 0).vector(20_000))
		if ch.Codec != page.None || ch.HasDictionary() != (c.card > 0) {
			t.Errorf("%s: %s, dictionary %v", c.leaf, ch.Codec, ch.HasDictionary())
		}
	}
	leaf := leafNamed(t, "required.string")
	v := vector.New(leaf)
	for range 5000 {
		v.Append(0, 0, []byte(strings.Repeat("abc", 20)+string(rune('a'+rng.IntN(26)))+string(randomBytes(rng, 4))))
	}
	if ch := fill(t, NewEncoder(leaf, Options{Codec: page.Snappy}), v); ch.Codec != page.Snappy ||
		ch.CompressedSize() > ch.UncompressedSize()/2 {
		t.Errorf("text: %s, %d of %d bytes", ch.Codec, ch.CompressedSize(), ch.UncompressedSize())
	}
}

func TestASmallChunkIsOnePlainPage(t *testing.T) {
	leaf := leafNamed(t, "optional.string")
	rng := rand.New(rand.NewPCG(4, 4))
	v := newVectorGen(rng, leaf, 3, 0.1).vector(150)
	c := fill(t, NewEncoder(leaf, Options{Codec: page.Zstd, PageBytes: 100, SmallBytes: 4096}), v)
	if len(c.Pages) != 1 || c.Codec != page.None || c.Pages[0].Encoding != parquet.Encodings.Plain || c.Nulls == 0 {
		t.Errorf("%d pages, codec %s, %s", len(c.Pages), c.Codec, c.Pages[0].Encoding)
	}
}

func TestPagesFollowTheirSize(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 5))
	for _, name := range []string{"required.int64", "optional.string", "repeated.int32", "required.bool"} {
		leaf := leafNamed(t, name)
		v := newVectorGen(rng, leaf, 0, 0.2).vector(20_000)
		const pageBytes = 8 << 10
		c := fill(t, NewEncoder(leaf, Options{PageBytes: pageBytes, DictionaryBytes: -1}), v)
		for i, p := range c.Pages[:len(c.Pages)-1] {
			tooSmall := name != "required.bool" && p.Uncompressed < pageBytes/2
			if p.Uncompressed > pageBytes+400 || tooSmall {
				t.Errorf("%s: page %d has %d bytes", name, i, p.Uncompressed)
			}
		}
		if len(c.Pages) < 2 {
			t.Errorf("%s: %d pages", name, len(c.Pages))
		}
	}
}

// TestARowLargerThanAPageIsCopiedOnce checks that the buffer of its page doubles, instead of growing with every value.
func TestARowLargerThanAPageIsCopiedOnce(t *testing.T) {
	leaf := leafNamed(t, "repeated.int32")
	v := vector.New(leaf)
	const values = 20_000
	for i := range values {
		v.Append(min(i, 1), int(leaf.MaxDefinitionLevel()), binary.LittleEndian.AppendUint32(nil, uint32(i)))
	}
	v.Index()
	e := NewEncoder(leaf, Options{PageBytes: 1 << 10, DictionaryBytes: -1})
	if n := testing.AllocsPerRun(1, func() {
		if c := fill(t, e, v); c.Rows != 1 || c.Levels != values {
			t.Errorf("%d rows, %d levels", c.Rows, c.Levels)
		}
	}); n > 500 {
		t.Errorf("%.0f allocations for a row of %d values", n, values)
	}
}

func TestDeltasAreUsedWhereTheyAreSmaller(t *testing.T) {
	leaf := leafNamed(t, "required.int64")
	rng := rand.New(rand.NewPCG(5, 5))
	v := vector.New(leaf)
	for i := range 5000 {
		v.Append(0, 0, binary.LittleEndian.AppendUint64(nil, uint64(1_700_000_000_000_000+i*1000+rng.IntN(1000))))
	}
	c := fill(t, NewEncoder(leaf, Options{Delta: true}), v)
	if c.Pages[0].Encoding != parquet.Encodings.DeltaBinaryPacked || c.CompressedSize() > 5000*2 {
		t.Errorf("%s, %d bytes", c.Pages[0].Encoding, c.CompressedSize())
	}
	random := newVectorGen(rng, leaf, 0, 0).vector(5000)
	if c := fill(t, NewEncoder(leaf, Options{Delta: true}), random); c.Pages[0].Encoding != parquet.Encodings.Plain {
		t.Errorf("random numbers are in %s", c.Pages[0].Encoding)
	}
}

// TestPagesBeforeVerbatimOnesHaveTheirCodec appends rows that compress badly before pages that are compressed.
func TestPagesBeforeVerbatimOnesHaveTheirCodec(t *testing.T) {
	leaf := leafNamed(t, "required.int64")
	noise := vector.New(leaf)
	zeros := vector.New(leaf)
	want := vector.New(leaf)
	rng := rand.New(rand.NewPCG(8, 8))
	for range 4000 {
		noise.Append(0, 0, binary.LittleEndian.AppendUint64(nil, rng.Uint64()))
		zeros.Append(0, 0, make([]byte, 8))
	}
	for _, v := range []*vector.Vector{noise, zeros} {
		v.Index()
		for r := range v.Rows {
			copyRow(want, v, r)
		}
	}
	o := Options{Codec: page.Snappy, PageBytes: 1 << 20, DictionaryBytes: -1}
	c := fill(t, NewEncoder(leaf, o), zeros)
	out := NewEncoder(leaf, o)
	var open Open
	if err := out.load(noise); err != nil {
		t.Fatal(err)
	}
	if err := out.appendAll(&open); err != nil {
		t.Fatal(err)
	}
	if !out.takesVerbatim(&open, &c) {
		t.Fatal("the pages are not taken")
	}
	if err := out.appendVerbatim(&open, &c); err != nil {
		t.Fatal(err)
	}
	all, err := out.finish(&open)
	if err != nil {
		t.Fatal(err)
	}
	got := vector.New(leaf)
	if err := decodeChunk(leaf, &all, got); err != nil {
		t.Fatal(err)
	}
	if err := diff(got, want); err != nil {
		t.Error(err)
	}
}

func TestVerbatimPagesAreTaken(t *testing.T) {
	leaf := leafNamed(t, "optional.string")
	rng := rand.New(rand.NewPCG(6, 6))
	o := Options{Codec: page.Snappy, PageBytes: 2000, DictionaryBytes: -1}
	want := vector.New(leaf)
	out := NewEncoder(leaf, Options{Codec: page.Snappy, PageBytes: 3000, DictionaryBytes: -1})
	var open Open
	for i := range 6 {
		v := newVectorGen(rng, leaf, 5*i, 0.2).vector(1000)
		for r := range v.Rows {
			copyRow(want, v, r)
		}
		if i%2 == 1 {
			if c := fill(t, NewEncoder(leaf, o), v); out.takesVerbatim(&open, &c) {
				if err := out.appendVerbatim(&open, &c); err != nil {
					t.Fatal(err)
				}
				continue
			}
		}
		if err := out.load(v); err != nil {
			t.Fatal(err)
		}
		if err := out.appendAll(&open); err != nil {
			t.Fatal(err)
		}
	}
	c, err := out.finish(&open)
	if err != nil {
		t.Fatal(err)
	}
	got := vector.New(leaf)
	if err := decodeChunk(leaf, &c, got); err != nil {
		t.Fatal(err)
	}
	if err := diff(got, want); err != nil {
		t.Fatal(err)
	}
	coded := fill(t, NewEncoder(leaf, Options{Codec: page.Snappy}), newVectorGen(rng, leaf, 2, 0).vector(1000))
	if out.appendVerbatim(&open, &coded) == nil {
		t.Error("pages with a dictionary were copied")
	}
	first := fill(t, NewEncoder(leaf, o), newVectorGen(rng, leaf, 2, 0).vector(1000))
	other := fill(t, NewEncoder(leaf, Options{Codec: page.Zstd, DictionaryBytes: -1}),
		newVectorGen(rng, leaf, 2, 0).vector(1000))
	if out.appendVerbatim(&open, &first) != nil || out.appendVerbatim(&open, &other) == nil {
		t.Error("pages of another codec were copied")
	}
}

func TestMemoryIsCounted(t *testing.T) {
	leaf := leafNamed(t, "required.string")
	if size := unsafe.Sizeof(Open{}); size > 200 {
		t.Errorf("an empty chunk takes %d bytes", size)
	}
	e := NewEncoder(leaf, Options{Codec: page.Snappy, DictionaryBytes: -1})
	var o Open
	if o.Bytes() != 0 || e.DictionaryBytes() != 0 {
		t.Errorf("an empty encoder holds %d bytes", o.Bytes()+e.DictionaryBytes())
	}
	v := newVectorGen(rand.New(rand.NewPCG(7, 7)), leaf, 0, 0).vector(50_000)
	if err := e.load(v); err != nil {
		t.Fatal(err)
	}
	if err := e.appendAll(&o); err != nil {
		t.Fatal(err)
	}
	if n, least := o.Bytes(), int64(len(v.Values.Data))/2; n < least || n > 4*least {
		t.Errorf("%d bytes for %d bytes of values", n, len(v.Values.Data))
	}
	est, _ := e.EncodedEstimate(&o, 0)
	c, err := e.finish(&o)
	if err != nil {
		t.Fatal(err)
	}
	if size := c.CompressedSize(); est < size*9/10 || est > size*11/10 {
		t.Errorf("estimate %d for %d bytes", est, size)
	}
}

func TestWrongVectorsAreRefused(t *testing.T) {
	e := NewEncoder(leafNamed(t, "required.int64"), Options{})
	v := newVectorGen(rand.New(rand.NewPCG(8, 8)), leafNamed(t, "optional.int64"), 0, 0).vector(3)
	if err := e.load(v); err == nil || !strings.Contains(err.Error(), "optional.int64") {
		t.Errorf("got %v, want an error that names the column optional.int64", err)
	}
	v = newVectorGen(rand.New(rand.NewPCG(8, 8)), leafNamed(t, "required.int64"), 0, 0).vector(3)
	if err := e.load(v); err != nil {
		t.Fatal(err)
	}
	if e.appendRows(new(Open), []uint32{0, 3}) == nil {
		t.Error("rows that do not exist were appended")
	}
}
