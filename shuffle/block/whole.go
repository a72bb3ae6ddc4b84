package block

import (
	"slices"
	"unsafe"

	"github.com/sluice-engine/sluice/columns/kernel"
	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
)

// A sort knows all rows of a chunk before it encodes the first one. Such a *whole* chunk gets an encoder of its own, so
// several chunks of one leaf are made at the same time. That encoder also tries a dictionary again, because sorted
// values often repeat where those of the input did not.

const (
	// MinWholeRows is the number of rows from which a chunk is worth an encoder of its own.
	MinWholeRows = 32 << 10
	// lookedUpRows is the number of values that are put into order at a time to find their codes.
	lookedUpRows = 2 * earlyValues
	// minWholeUses is how often each number must occur on average to get a code whatever the first ones are.
	minWholeUses = 6
)

// Whole describes a chunk of collected rows.
type Whole struct {
	Rows   []uint32
	Revise bool // see Session.Revise
}

// Chunks makes chunks of collected rows with all idle threads. Each depends only on its own and on the collected rows.
func (r Rows) Chunks(wholes []Whole) ([]Chunk, error) {
	e := r.e
	if r.number != e.batches {
		return nil, errOldRows
	}
	if len(wholes) == 0 {
		return nil, nil
	}
	different := e.differentNumbers()
	perRow := float64(e.batch.v.NumPresent()) / float64(e.batch.v.Rows)
	chunks := make([]Chunk, len(wholes))
	err := e.crew.Each(len(wholes), func(i int) (err error) {
		entries := 0
		if float64(different*minWholeUses) <= perRow*float64(len(wholes[i].Rows)) {
			entries = different
		}
		chunks[i], err = e.whole(wholes[i], entries)
		return err
	})
	if err != nil {
		for i := range chunks {
			chunks[i].Recycle(e.o.Buffers)
		}
		return nil, err
	}
	return chunks, nil
}

// differentNumbers estimates how many different numbers the batch has. The result is 0 if there are too many for a
// dictionary, and for codes and other values.
func (e *Encoder) differentNumbers() int {
	b := &e.batch
	if b.coded || e.o.NoStatistics || (e.width != 4 && e.width != 8) {
		return 0
	}
	var all page.Sketch
	var present []byte
	for from := 0; from < b.v.NumLevels(); from += maxPageRows {
		to := min(from+maxPageRows, b.v.NumLevels())
		values := b.data[from*e.width : to*e.width]
		if b.def != nil { // the content of other slots depends on the source
			present = present[:0]
			for i, level := range b.def[from:to] {
				if level == e.maxDef {
					present = append(present, values[i*e.width:][:e.width]...)
				}
			}
			values = present
		}
		all.Add(page.SketchOf(e.width, values))
		if all.Distinct() > min(maxRevisedEntries, int64(b.v.Rows/minWholeUses)) {
			return 0
		}
	}
	return int(all.Distinct())
}

// whole makes one chunk. different is the size of a dictionary that is known to pay, or 0. e is not changed.
func (e *Encoder) whole(w Whole, different int) (c Chunk, err error) {
	o := e.o
	o.DictionaryBytes = min(o.DictionaryBytes, maxRevisedBytes)
	o.PageBytes, o.LargeBytes = e.usualBytes, e.largeBytes
	own := NewEncoder(e.leaf, o)
	own.uncompressed = e.uncompressed
	own.onlyRecodes = o.NoStatistics && !e.compresses()
	own.Expect(0, int64(len(w.Rows)), false)
	if e.batch.coded {
		own.dict = e.dict.view()
		own.seen = -1 // the chunk uses only some entries
	} else {
		own.repeats = different > 0
		own.dict = revisedDictionaries.Get().(*dictionary) //nolint:errcheck // the pool holds nothing else
		defer revisedDictionaries.Put(own.dict)
		own.dict.renew(e.width, different)
	}
	var open Open
	defer own.discard(&open)
	err = own.Encode(e.crew, func(Session) error {
		rest, err := own.appendRepeated(&open, &e.batch, w.Rows)
		if err != nil {
			return err
		}
		own.batch = e.batch
		if err := own.appendRows(&open, rest); err != nil {
			return err
		}
		c, err = own.complete(&open, w.Revise)
		return err
	})
	return c, err
}

// appendRepeated appends rows of another encoder's batch of values as codes, as long as a dictionary pays. It returns
// the other rows.
func (e *Encoder) appendRepeated(o *Open, from *batch, rows []uint32) (rest []uint32, err error) {
	if from.coded {
		return rows, nil
	}
	var ordered Ordered
	for some := range slices.Chunk(rows, lookedUpRows) {
		if e.plain || !from.order(&ordered, some) {
			e.plain = true
			break
		}
		if err := e.load(&ordered.vec); err != nil || e.plain {
			return rows, err
		}
		if o.rows == 0 && e.repeatsOnlyInShortRuns() {
			e.plain = true
			break
		}
		if err := e.appendAll(o); err != nil {
			return nil, err
		}
		rows = rows[len(some):]
	}
	return rows, nil
}

// maxShortRun is the mean length of runs up to which zstd is about as fast as a dictionary.
const maxShortRun = 32

// repeatsOnlyInShortRuns reports whether nearly each run of the first batch has a new value, as in the columns that
// depend on a sort key. A dictionary would then store the same values as zstd does, and their codes in addition.
func (e *Encoder) repeatsOnlyInShortRuns() bool {
	if e.o.Codec != page.Zstd || e.repeats || e.width == 0 {
		return false
	}
	runs := 0
	for codes := e.batch.codes; len(codes) > 0; runs++ {
		codes = codes[kernel.RunLength(codes):]
	}
	return runs*maxShortRun >= len(e.batch.codes) && runs*2 <= len(e.batch.codes) && e.dict.n*10 >= runs*9
}

// order copies some rows of the batch. It returns false for lists, booleans and long values. The result does not
// depend on whether byte arrays are located, which they are only if their pages were not compressed.
func (b *batch) order(to *Ordered, rows []uint32) bool {
	v, width := &to.vec, b.v.Values.Width
	if len(b.v.Rep) > 0 || width == 1 || width > maxOrderedBytes {
		return false
	}
	v.SetLeaf(b.v.Leaf)
	v.Rows = len(rows)
	v.Def = append(v.Def, b.v.Def[:min(len(rows), len(b.v.Def))]...)
	if b.def != nil {
		gather(v.Def, b.def, rows)
	}
	v.Values.Data = resized(v.Values.Data, len(rows)*width)
	if width == 0 {
		return b.orderArrays(to, rows)
	}
	kernel.GatherFixed(v.Values.Data, b.data, width, rows)
	return true
}

func (b *batch) orderArrays(to *Ordered, rows []uint32) bool {
	v := &to.vec
	places := resized(to.scratch, len(rows))
	to.scratch = places
	gather(places, b.pos, rows)
	for i, place := range places {
		if next := i + locatedAhead; next < len(places) {
			prefetch(unsafe.SliceData(b.arrayAt(places[next])), shortBytes)
		}
		if b.def != nil && !v.Present(i) {
			v.Values.AppendNone()
			continue
		}
		value := vector.PlainAt(b.arrayAt(place), 0)
		if len(v.Values.Data)+len(value) > lookedUpRows*maxOrderedBytes {
			return false
		}
		v.Values.Append(value)
	}
	return true
}

// arrayAt returns the bytes from the position of a byte array on.
func (b *batch) arrayAt(pos uint32) []byte {
	if len(b.pages) > 0 {
		return b.pages.at(pos)
	}
	return b.data[pos:]
}
