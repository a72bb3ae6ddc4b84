package block

import (
	"encoding/binary"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/internal/testpart"
)

// wholeChunks stores the rows of v in a chunk, and makes whole chunks from it.
func wholeChunks(t *testing.T, v *vector.Vector, uncompressed bool, threads int, wholes []Whole) (chunks []Chunk) {
	t.Helper()
	o := Options{Codec: page.Snappy}
	e := NewEncoder(v.Leaf, o)
	e.SetUncompressed(uncompressed)
	stored := fill(t, e, v)
	if uncompressed && stored.Codec != page.None {
		t.Fatalf("column %s is compressed", v.Leaf.Path())
	}
	err := NewEncoder(v.Leaf, o).Encode(parallel.NewCrew(threads), func(s Session) (err error) {
		var all Collected
		if err := s.CollectChunks(&all, new(page.Decoder), []*Chunk{&stored}); err != nil {
			return err
		}
		chunks, err = s.Collected(&all).Chunks(wholes)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return chunks
}

func checkWholeChunks(t *testing.T, leaf *schema.Column, different int, nulls float64) {
	rng := rand.New(rand.NewPCG(1, 1))
	v := newVectorGen(rng, leaf, different, nulls).vector(2 * lookedUpRows)
	rows := slices.Clone(everything(v.Rows))
	rng.Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
	// The first values of the last chunk repeat, so it begins with codes.
	wholes := []Whole{{Rows: rows[:1]}, {Rows: rows[1:]}, {Rows: append(slices.Repeat(rows[:8], lookedUpRows/8), rows...)}}
	chunks := wholeChunks(t, v, true, 4, wholes)
	if !reflect.DeepEqual(chunks, wholeChunks(t, v, false, 1, wholes)) {
		t.Errorf("column %s: the chunks depend on the threads or on the codec of their source", leaf.Path())
	}
	for i, w := range wholes {
		want := vector.New(leaf)
		for _, row := range w.Rows {
			copyRow(want, v, int(row))
		}
		got := vector.New(leaf)
		if err := decodeChunk(leaf, &chunks[i], got); err != nil {
			t.Fatal(err)
		}
		if err := diff(got, want); err != nil || !chunks[i].CodesFirst() {
			t.Errorf("column %s, chunk %d: codes after values, or other rows: %v", leaf.Path(), i, err)
		}
	}
}

func TestZstdGetsNoDictionaryForValuesThatRepeatOnlyInShortRuns(t *testing.T) {
	node := schema.NewFixedLenByteArrayNode("amount", parquet.Repetitions.Required, 16, -1)
	leaf := schema.NewColumn(node, 0, 0)
	for _, c := range []struct {
		codec page.Codec
		run   int
		coded bool
	}{{page.Zstd, 12, false}, {page.Zstd, 500, true}, {page.Snappy, 12, true}} {
		v := vector.New(leaf)
		for i := range 4 * lookedUpRows {
			v.Append(0, 0, binary.BigEndian.AppendUint64(make([]byte, 8), mix(uint64(i/c.run))))
		}
		e := NewEncoder(leaf, Options{Codec: c.codec})
		e.GiveUp()
		var chunks []Chunk
		err := e.Encode(nil, func(s Session) error {
			rows, err := s.Rows(v)
			if err == nil {
				chunks, err = rows.Chunks([]Whole{{Rows: rows.All(), Revise: true}})
			}
			return err
		})
		if err != nil || chunks[0].HasDictionary() != c.coded {
			t.Errorf("%+v: wrong encoding, or the error %v", c, err)
		}
	}
}

func TestWholeChunksHaveTheirRows(t *testing.T) {
	testpart.Only(t, "slow", "race")
	sc := testSchema()
	for i := range sc.NumColumns() {
		leaf := sc.Column(i)
		checkWholeChunks(t, leaf, 0, 0)
		checkWholeChunks(t, leaf, 0, 0.3)
		checkWholeChunks(t, leaf, 20, 0.3)
	}
}
