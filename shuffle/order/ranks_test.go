package order

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/model"
)

// awkwardTexts are prefixes of each other, contain the bytes of terminators, and have every length near shortText.
func awkwardTexts(n int) (all [][]byte) {
	r := rand.New(rand.NewPCG(1, 1))
	for i := range n {
		text := strings.Repeat("a", i%20) + []string{"", "", "\x00", "\xff", "\x00\x00b", "\x01", "é\x80"}[r.IntN(7)]
		if i >= 100 {
			text = fmt.Sprint(i, text)
		}
		all = append(all, []byte(text))
	}
	return all
}

// textTable returns the vectors of the columns "text", "number" and "coded", which all have nulls.
func textTable(rows int, texts [][]byte) (*schema.Schema, map[string]*vector.Vector) {
	optional := parquet.Repetitions.Optional
	sc := schema.NewSchema(schema.MustGroup(schema.NewGroupNode("schema", parquet.Repetitions.Required, schema.FieldList{
		schema.NewByteArrayNode("text", optional, -1), schema.NewInt64Node("number", optional, -1),
		schema.NewByteArrayNode("coded", optional, -1),
	}, -1)))
	text, number, coded := vector.New(sc.Column(0)), vector.New(sc.Column(1)), vector.New(sc.Column(2))
	coded.Rows, coded.Values.Dict = rows, &vector.Dictionary{N: len(texts)}
	for _, entry := range texts {
		coded.Values.Dict.Values.Append(entry)
	}
	r := rand.New(rand.NewPCG(1, 2))
	for row := range rows {
		level := func() int { return min(r.IntN(10)+row/stepRows%2, 1) } // every second step has no nulls
		text.Append(0, level(), texts[r.IntN(1+r.IntN(len(texts)))])
		number.Append(0, level(), le64(r.Uint64N(300)<<(8*r.IntN(8))))
		coded.Def, coded.Values.Codes = append(coded.Def, uint8(level())), append(coded.Values.Codes, r.Uint32N(100))
	}
	return sc, map[string]*vector.Vector{"text": text, "number": number, "coded": coded}
}

// eachKeyer calls do for several lists of the columns of a textTable, in all orders.
func eachKeyer(t *testing.T, rows int, do func(name string, k *Keyer, vecs []*vector.Vector)) {
	sc, columns := textTable(rows, awkwardTexts(300))
	orders := []model.SortOrder{{}, {Descending: true}, {NullsLast: true}, {Descending: true, NullsLast: true}}
	for _, names := range [][]string{{"text"}, {"coded"}, {"text", "number"}, {"coded", "number", "text"}} {
		for _, o := range orders {
			k, err := NewKeyer(sc, names, slices.Repeat([]model.SortOrder{o}, len(names))...)
			if err != nil {
				t.Fatal(err)
			}
			var vecs []*vector.Vector
			for _, name := range names {
				vecs = append(vecs, columns[name])
			}
			do(fmt.Sprint(names, o), k, vecs)
		}
	}
}

func TestStepsMakeTheKeysOfSingleValues(t *testing.T) {
	const from, to = 3, 3*stepRows + 9
	eachKeyer(t, to, func(name string, k *Keyer, vecs []*vector.Vector) {
		var keys Keys
		k.AppendRows(&keys, vecs, from, to)
		for row := from; row < to; row++ {
			var want []byte
			for i, v := range vecs {
				c := column{leaf: k.leaves[i], order: k.orders[i], vec: v, last: i == len(vecs)-1}
				want = c.appendKey(want, row)
			}
			if got := keys.full(uint32(row - from)); !bytes.Equal(got, want) || keys.number[row-from] != head(want) {
				t.Fatalf("%s: row %d has the key %q, want %q", name, row, got, want)
			}
		}
	})
}

// isRanked reports whether the rows are sorted by the ranks of their leads.
func isRanked(keys *Keys, rows []uint32) bool {
	n := len(rows)
	s := Sorter{keys: keys, rows: slices.Clone(rows), movedRows: make([]uint32, n), words: make([]uint64, n),
		movedWords: make([]uint64, n), repeats: make([]bool, n)}
	return s.sortRanked()
}

func TestRanksMakeAStableSort(t *testing.T) {
	eachKeyer(t, 2*minRankedRows, func(name string, k *Keyer, vecs []*vector.Vector) {
		var keys Keys
		k.Append(&keys, vecs)
		rows := slices.DeleteFunc(keys.Indices(nil), func(row uint32) bool { return row%5 == 0 })
		if !isRanked(&keys, rows) {
			t.Errorf("%s: the leads have no ranks", name)
		}
		checkSort(t, name, 1, &keys, rows)
	})
}

func TestThreadsRankStripes(t *testing.T) {
	sc, columns := textTable(2*rankedStripeRows+1, awkwardTexts(2*cachedLeads))
	k, err := NewKeyer(sc, []string{"text", "number"})
	if err != nil {
		t.Fatal(err)
	}
	var keys Keys
	k.Append(&keys, []*vector.Vector{columns["text"], columns["number"]})
	rows := keys.Indices(nil)
	if different, most := keys.differentLeads(rows); different > most || 2*leadUses*different > rankedStripeRows {
		t.Fatalf("%d leads are too many for two stripes", different)
	}
	checkSort(t, "two stripes", 2, &keys, rows)
}

func TestLeadsThatTheSampleMissesGetNoRanks(t *testing.T) {
	row := 0
	keys, rows := randomTexts(minRankedRows, func(r *rand.Rand) string {
		if row++; row%16 == 1 {
			return fmt.Sprint("sampled ", r.IntN(5))
		}
		return fmt.Sprint(r.Uint64())
	})
	if different, _ := keys.differentLeads(rows); different != 5 || isRanked(keys, rows) {
		t.Errorf("the sample has %d leads, or all have ranks", different)
	}
	checkSort(t, "missed", 1, keys, rows)
}

func TestManyShortIDsGetNoRanks(t *testing.T) {
	for format, want := range map[string]bool{"user%d": false, "%d is the number of a user": true} {
		keys, rows := randomTexts(200_000, func(r *rand.Rand) string { return fmt.Sprintf(format, r.IntN(10_000)) })
		if got := isRanked(keys, rows); got != want {
			t.Errorf("%s: ranked is %t", format, got)
		}
	}
}
