package block

import (
	"encoding/binary"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/parallel"
)

func TestOrderedValuesMakeTheSamePages(tb *testing.T) {
	filled := 0
	rapid.Check(tb, func(t *rapid.T) {
		names := []string{"required.binary", "optional.string", "required.int64", "optional.float"}
		leaf := leafNamed(tb, rapid.SampledFrom(names).Draw(t, "leaf"))
		rng := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1))
		v := newVectorGen(rng, leaf, rapid.SampledFrom([]int{0, 5}).Draw(t, "different"),
			rapid.SampledFrom([]float64{0, 0.3, 1}).Draw(t, "nulls")).vector(1 + rng.IntN(1500))
		rows := slices.Clone(everything(v.Rows))
		rng.Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
		var ordered Ordered
		if !ordered.Fill(v, rows, rapid.Bool().Draw(t, "long")) {
			return
		}
		filled++
		o := Options{PageBytes: rapid.SampledFrom([]int{10, 300, 0}).Draw(t, "page"), DictionaryBytes: -1}
		var got Chunk
		err := NewEncoder(leaf, o).Encode(nil, func(s Session) error {
			r, err := s.Ordered(&ordered)
			var open Open
			for some := range slices.Chunk(r.All(), 1+rng.IntN(v.Rows)) {
				if err == nil {
					err = r.Append(&open, some)
				}
			}
			if err == nil {
				got, err = s.Finish(&open)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		want := vector.New(leaf)
		for _, row := range rows {
			copyRow(want, v, int(row))
		}
		checkChunk(t, leaf, &got, want)
		if !reflect.DeepEqual(fill(tb, NewEncoder(leaf, o), want), got) {
			t.Fatal("values that are gathered one by one make other pages")
		}
	})
	if filled == 0 {
		tb.Error("no batch was ordered")
	}
}

func TestLongValuesAreOrderedOnlyOnRequest(t *testing.T) {
	for size, want := range map[int][2]bool{20: {true, true}, 200: {false, true}, 2000: {false, false}} {
		v := vector.New(leafNamed(t, "required.binary"))
		for i := range 3 {
			v.Append(0, 0, slices.Repeat([]byte{byte(i)}, size))
		}
		v.Index()
		var o Ordered
		rows := []uint32{2, 0, 1}
		got := [2]bool{o.Fill(v, rows, false), o.Fill(v, rows, true)}
		if got != want || (got[1] && !slices.Equal(o.vec.Values.At(0), v.Values.At(2))) {
			t.Errorf("values of %d bytes are ordered: %v, want %v", size, got, want)
		}
	}
}

// The first chunk makes the trial. The second one waits uncompressed, and is finished by another thread.
func TestPostponedPagesAreCompressedOrCoded(t *testing.T) {
	leaf := leafNamed(t, "required.int64")
	for different, wantCodes := range map[uint64]bool{12_000: true, 20_000: true, 900_000: false} {
		rng := rand.New(rand.NewPCG(1, 1))
		v := vector.New(leaf)
		for i := range 120_000 {
			v.Append(0, 0, binary.LittleEndian.AppendUint64(nil, rng.Uint64N(different)*1009*uint64(min(i%100, 1))))
		}
		e := NewEncoder(leaf, Options{Codec: page.Snappy})
		e.Postpone(true)
		fill(t, e, v)
		var open Open
		var closing *Closing
		err := e.Continue(parallel.NewCrew(4), func(s Session) error {
			rows, err := s.Rows(v)
			if err == nil {
				err = rows.AppendAll(&open)
			}
			if err != nil || open.codec != page.None {
				t.Fatalf("the open chunk has the codec %s: %v", open.codec, err)
			}
			_, closing, err = s.Hand(&open, true)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		c, err := closing.Wait()
		if err != nil || c.Codec != page.Snappy || c.HasDictionary() != wantCodes {
			t.Errorf("%d values: codec %s, dictionary %t, %v", different, c.Codec, c.HasDictionary(), err)
		}
		checkChunk(t, leaf, &c, v)
	}
}
