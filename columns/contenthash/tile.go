package contenthash

import (
	"encoding/binary"
	"slices"

	"github.com/sluice-engine/sluice/columns/kernel"
	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/columns/vector"
)

// In the middle of a long list, such as an embedding, all elements have the same levels. A tile holds the next elements
// of several such lists, ordered by step, so that a step only hashes. It also reads each cache line once: embeddings
// are a multiple of 1 KiB apart, and one element of each would evict the others from the cache.
const (
	tileSteps = 16
	tileLists = 64
)

type tile struct {
	chains  [tileLists]uint16 // the index of each list in the chains
	levels  [tileLists]uint32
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
	fits := func(chain int) bool {
		at := c.levels[chain]
		return c.ends[chain]-at > tileSteps && areAll(v.Rep[at:], maxRep) && areAll(v.Def[at:], maxDef)
	}
	for lists, next := 0, 0; ; {
		for ; lists < tileLists && next < n; next++ {
			if fits(next) {
				t.chains[lists] = uint16(next)
				t.levels[lists], t.cells[lists] = c.levels[next], c.cells[next]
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
			c.levels[chain], c.cells[chain] = t.levels[i]+tileSteps, t.cells[i]
			if fits(int(chain)) {
				t.chains[kept] = chain
				t.levels[kept], t.cells[kept] = c.levels[chain], c.cells[chain]
				kept++
			}
		}
		lists = kept
	}
}

// areAll reports whether the first tileSteps levels equal one level.
func areAll(levels []uint8, level uint8) bool {
	want := uint64(level) * 0x0101010101010101
	return binary.LittleEndian.Uint64(levels) == want && binary.LittleEndian.Uint64(levels[8:]) == want
}

// load returns the next elements of some lists: the first one of each list, then the second one, and so on.
func (t *tile) load(vals *vector.Values, lists int) vector.Values {
	levels, slots := t.levels[:lists], t.slots[:lists*tileSteps]
	w := vals.Width
	t.fixed = slices.Grow(t.fixed[:0], len(slots)*w)[:len(slots)*w]
	switch {
	case vals.Dict != nil:
		transpose(slots, vals.Codes, levels)
		vals = &vals.Dict.Values
		if w == 0 {
			kernel.Gather(slots, vals.Pos, slots)
		} else {
			kernel.GatherFixed(t.fixed, vals.Data, w, slots)
		}
	case w == 0:
		transpose(slots, vals.Pos, levels)
	case w == 4:
		transpose(kernel.Values[[4]byte](t.fixed), kernel.Values[[4]byte](vals.Data), levels)
	case w == 8:
		transpose(kernel.Values[[8]byte](t.fixed), kernel.Values[[8]byte](vals.Data), levels)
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

// transpose copies tileSteps elements from each start. Those of one step become adjacent.
func transpose[T any](dst, src []T, starts []uint32) {
	lists, i := len(starts), 0
	for ; i+4 <= lists; i += 4 {
		a, b := (*[tileSteps]T)(src[starts[i]:]), (*[tileSteps]T)(src[starts[i+1]:])
		c, d := (*[tileSteps]T)(src[starts[i+2]:]), (*[tileSteps]T)(src[starts[i+3]:])
		for step, at := 0, i; step < tileSteps; step, at = step+1, at+lists {
			to := (*[4]T)(dst[at : at+4])
			to[0], to[1] = a[step], b[step]
			to[2], to[3] = c[step], d[step]
		}
	}
	for ; i < lists; i++ {
		for step, element := range src[starts[i]:][:tileSteps] {
			dst[step*lists+i] = element
		}
	}
}
