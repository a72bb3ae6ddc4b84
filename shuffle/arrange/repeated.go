package arrange

import (
	"slices"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/shuffle/block"
)

// If the sort key is one text, the sort has found the rows with equal values. If there are many, the leaf of the key is
// made from the different keys and their codes: it is not decoded again, and each value is copied and hashed once.
const (
	// minRepeats is the mean number of rows with one key from which codes are used.
	minRepeats = 4
	// codedRows is the number of rows that get their codes at a time.
	codedRows = 64 << 10
)

// repeatedKeys returns order.Sorter.Repeats if a leaf is made from the keys, and otherwise nil.
func (a *Arranger) repeatedKeys(leaf int) []bool {
	if a.shuffled != nil || a.separates || !a.keyer.OneText() || a.keyer.Leaves()[0] != leaf {
		return nil
	}
	if a.leaves[leaf].enc.Leaf().MaxDefinitionLevel() > 1 { // a key does not store the level of a null
		return nil
	}
	repeats := a.sorter.Repeats(&a.keys, a.rows)
	different := 0
	for _, repeated := range repeats {
		if !repeated {
			different++
		}
	}
	if different*minRepeats > len(repeats) {
		return nil
	}
	return repeats
}

// appendKeys appends the keys of sorted rows to the open chunk of their leaf.
func (a *Arranger) appendKeys(s block.Session, l *leaf, rows []uint32, repeats []bool) error {
	v := vector.New(l.enc.Leaf())
	var dict vector.Dictionary
	for some := range slices.Chunk(rows, codedRows) {
		a.code(v, &dict, some, repeats)
		repeats = repeats[len(some):]
		batch, err := s.Rows(v)
		if err != nil {
			return err
		}
		if err := batch.AppendAll(&l.open); err != nil {
			return err
		}
	}
	return nil
}

// code sets v to the keys of sorted rows, as codes of dict.
func (a *Arranger) code(v *vector.Vector, dict *vector.Dictionary, rows []uint32, repeats []bool) {
	n := len(rows)
	dict.Values.Reset()
	codes, def := slices.Grow(v.Values.Codes[:0], n)[:n], slices.Grow(v.Def[:0], n)[:n]
	code, level := uint32(0), uint8(0)
	for i, row := range rows {
		if i == 0 || !repeats[i] {
			text, present := a.keys.Text(row)
			code, level = uint32(dict.Values.Len()), 0
			if present {
				level = 1
			}
			dict.Values.Append(text)
		}
		codes[i], def[i] = code, level
	}
	*dict = vector.Dictionary{Values: dict.Values, N: dict.Values.Len(), Uses: int64(n), ID: vector.NewID()}
	v.Values.Codes, v.Values.Dict = codes, dict
	v.Rows, v.Def = n, def[:n*int(v.Leaf.MaxDefinitionLevel())]
}
