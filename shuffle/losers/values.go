package losers

import (
	"context"
	"errors"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/shuffle/input/files"
)

var errHasValue = errors.New("a lost row has a value")

// LoseValues reports whether a lost row of some Parquet files has a value in one of some leaves. results has an element
// for each chunk. It reads in this process: it ends at the first value, and columns without values are tiny.
func LoseValues(ctx context.Context, o Options, stored Rows, results []Chunk, leaves []int) (bool, error) {
	o = o.withDefaults()
	err := parallel.Each(ctx, o.Threads, len(results), func(i int) error {
		if _, lost := results[i].Count(); lost == 0 {
			return nil
		}
		units := results[i].Units
		r := reader{fs: o.FS, conf: stored.Conf, memoryBytes: o.MemoryBytes / 4 / int64(o.Threads), leaves: leaves,
			fetched: leaves}
		r.skips = func(unit int, _ files.Footer) bool { return units[unit].NumLost() == 0 }
		r.visit = func(unit int, position int64, vecs []*vector.Vector) error {
			for _, v := range vecs {
				if units[unit].losesValue(position, v) {
					return errHasValue
				}
			}
			return nil
		}
		return r.read(ctx, stored.Chunks[i:i+1])
	})
	if errors.Is(err, errHasValue) {
		return true, nil
	}
	return false, err
}

// losesValue reports whether a lost row has a value in a vector that begins at a position.
func (u Unit) losesValue(position int64, v *vector.Vector) bool {
	position--
	for slot := range v.NumLevels() {
		if len(v.Rep) == 0 || v.Rep[slot] == 0 {
			position++
		}
		if v.Present(slot) && u.loses(position) {
			return true
		}
	}
	return false
}
