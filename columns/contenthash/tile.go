package contenthash

import (
	"slices"

	"github.com/sluice-engine/sluice/columns/kernel"
	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/columns/vector"
)

// In the middle of a long list, such as an embedding, all elements have the same levels. A tile holds the next elements
// of several such lists, ordered by step, so that a step only hashes. It also reads each cache line once: embeddings
// are a multiple of 1 KiB apart, and one element of each would evict the others from the cache.
const (
	tileSteps = kernel.Steps
	tileLists = 64
)

type tile struct {
	chains  [tileLists]uint16 // the index of each list in the chains
	levels  [tileLists]uint32
	ends    [tileLists]uint32 // of the whole tiles
	cells   [tileLists]uint64
	entries [tileLists]uint32 // all are equal
	slots   [tileSteps * tileLists]uint32
	fixed   []byte
}

// hashMiddles advances the first n chains by whole tiles, as far as their elements have the highest levels. Each keeps
// at least one entry.
func (t *tile) hashMiddles(l *leaf, v *vector.Vector, c *chains, n int) {
	maxRep, maxDef := uint8(v.Leaf.MaxRepetitionLevel()), uint8(v.Leaf.MaxDefinitionLevel())
	for i := range t.entries {
		t.entries[i] = uint32(maxRep)<<16 | uint32(maxDef)
	}
	for lists, next := 0, 0; ; {
		for ; lists < tileLists && next < n; next++ {
			at, last := c.levels[next], c.ends[next]-1
			if last-at < tileSteps || v.Rep[at] != maxRep || v.Def[at] != maxDef {
				continue
			}
			if run := min(kernel.RunLength(v.Rep[at:last]), kernel.RunLength(v.Def[at:last])); run >= tileSteps {
				t.chains[lists], t.cells[lists] = uint16(next), c.cells[next]
				t.levels[lists], t.ends[lists] = at, at+uint32(run-run%tileSteps)
				lists++
			}
		}
		if lists == 0 {
			return
		}
		values := t.load(&v.Values, lists)
		for step := range tileSteps {
			spark.XXHashInts(t.entries[:lists], t.cells[:lists])
			l.eval.XXHash64(&values, step*lists, t.cells[:lists])
		}
		kept := 0
		for i, chain := range t.chains[:lists] {
			at := t.levels[i] + tileSteps
			if at == t.ends[i] {
				c.levels[chain], c.cells[chain] = at, t.cells[i]
				continue
			}
			t.levels[kept] = at
			if kept < i {
				t.chains[kept], t.cells[kept] = chain, t.cells[i]
				t.ends[kept] = t.ends[i]
			}
			kept++
		}
		lists = kept
	}
}

// load returns the next elements of some lists: the first one of each list, then the second one, and so on.
func (t *tile) load(vals *vector.Values, lists int) vector.Values {
	levels, slots := t.levels[:lists], t.slots[:lists*tileSteps]
	w := vals.Width
	t.fixed = slices.Grow(t.fixed[:0], len(slots)*w)[:len(slots)*w]
	switch {
	case vals.Dict != nil:
		kernel.Transpose(slots, vals.Codes, levels)
		vals = &vals.Dict.Values
		if w == 0 {
			kernel.Gather(slots, vals.Pos, slots)
		} else {
			kernel.GatherFixed(t.fixed, vals.Data, w, slots)
		}
	case w == 0:
		kernel.Transpose(slots, vals.Pos, levels)
	case w == 4:
		kernel.Transpose(kernel.Values[uint32](t.fixed), kernel.Values[uint32](vals.Data), levels)
	case w == 8:
		kernel.Transpose(kernel.Values[uint64](t.fixed), kernel.Values[uint64](vals.Data), levels)
	default:
		for i := range slots {
			slots[i] = levels[i%lists] + uint32(i/lists)
		}
		kernel.GatherFixed(t.fixed, vals.Data, w, slots)
	}
	if w == 0 {
		return vector.Values{Data: vals.Data, Pos: slots}
	}
	return vector.Values{Width: w, Data: t.fixed}
}
