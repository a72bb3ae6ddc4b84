package block

import (
	"github.com/apache/arrow-go/v18/parquet"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
)

// The usual limits of a dictionary assume that each chunk gets a small part of the rows. A *sole* chunk gets all of
// them, as when files are merged, so it also gains by a dictionary with tens of thousands of entries. Without these
// rules its pages would be compressed, and then decoded again to get that dictionary.

// Sole describes chunks that an encoder fills one after another. The zero value states that it fills several at once.
type Sole struct {
	Rows   int64 // expected in a chunk
	Memory int64 // for a dictionary beyond the usual limits
}

// soleState is what an encoder has learned about sole chunks.
type soleState struct {
	Sole
	vouched int // a number of entries that has paid in other chunks

	// Of the first counted values, runs differ from the value before them. The last one has the code last-1.
	counted, runs int64
	last          uint32
	onlyRuns      bool // they repeat only in short runs, which zstd stores in fewer bytes

	stretched bool // the dictionary has exceeded the usual limits
	judged    bool // a sample has shown whether it saves bytes
}

const (
	// minOwnValues is the number of values after which the next chunk begins a dictionary of its own. Its codes then
	// need no translation, and values that no longer occur take no room.
	minOwnValues = 128 << 10
	// minSoleUses is how often a chunk must be expected to use each entry.
	minSoleUses = 3
	// tableBytes is the most memory that an entry takes in the hash table.
	tableBytes = 48
	// maxSampledShare leaves room for what PLAIN pages gain when their encoder tunes its search.
	maxSampledShare = 0.97
)

// SoleRows is Rows for a batch that is appended to one chunk. No collected rows may wait.
func (s Session) SoleRows(v *vector.Vector, sole Sole) (Rows, error) {
	e := s.e
	e.sole.Sole = sole
	if sole.Rows > 0 && !e.plain && e.numCoded == 0 && e.seen >= minOwnValues {
		e.sole.vouched = e.dict.n + e.dict.n/4
		// Another thread may still make pages of the old values. The new ones will take about as much room.
		old := &e.dict.vals
		*old = vector.Values{Data: make([]byte, 0, len(old.Data)*9/8), Pos: make([]uint32, 0, len(old.Pos)*9/8)}
		e.dict.renew(e.width, e.dict.n)
		e.seen, e.batch.mapped = 0, 0
	}
	return s.Rows(v)
}

// Follow takes over the decision about the dictionary of a chunk whose rows are appended next, to the only open chunk.
// A large dictionary may take some bytes of memory.
func (e *Encoder) Follow(c *Chunk, memory int64) {
	switch {
	case c.Levels-c.Nulls >= laterValues && c.HasDictionary() && c.Pages[len(c.Pages)-1].hasCodes():
		e.sole.vouched += c.Pages[0].Levels
		e.sole.Memory = memory
	case e.sole.vouched > 0 && c.Levels*minSoleUses <= e.seen: // the rest of a partition was too short for a dictionary
		e.sole.vouched += int(c.Levels)
	case c.Varied:
		e.GiveUp()
	}
}

// countRuns counts the runs in some slots of the batch, if they are among the first values of sole chunks.
func (e *Encoder) countRuns(from, to int) {
	s, b := &e.sole, &e.batch
	if s.Rows == 0 || s.counted >= laterValues {
		return
	}
	for i, c := range b.codes[from:to] {
		if b.def == nil || b.def[from+i] == e.maxDef {
			s.counted++
			s.runs += int64(1 - equal(c+1, s.last))
			s.last = c + 1
		}
	}
	areShort := s.runs*maxShortRun >= s.counted && s.runs*2 <= s.counted
	s.onlyRuns = s.counted >= laterValues && areShort && int64(e.dict.n)*50 >= s.runs*49 &&
		e.o.Codec == page.Zstd && (e.width == 4 || e.width == 8)
}

// stretch reports whether a dictionary is kept beyond the usual limits. Its values must have repeated at least as often
// as if they were drawn at random from the largest dictionary that pays.
func (e *Encoder) stretch() bool {
	s, n := &e.sole, int64(e.dict.n)
	entry := max(e.dict.bytes()/max(n, 1), 1)
	most := min(maxRevisedEntries, maxRevisedBytes/entry, s.Memory/(entry+tableBytes))
	largest := min(most, s.Rows/minSoleUses)
	draws := e.seen * s.runs / max(s.counted, 1)
	expected := min(largest*draws/(largest+draws/2+1), largest) // about largest * (1 - exp(-draws/largest))
	keeps := n <= max(expected, min(int64(s.vouched), most))
	s.stretched = s.stretched || keeps
	return keeps
}

// doubts reports whether the dictionary of a chunk is the first one that is so large that it may save nothing.
func (e *Encoder) doubts(o *Open) bool {
	s := &e.sole
	isNew := s.stretched || (s.Rows > 0 && o.numValues >= minOwnValues)
	return isNew && !s.judged && o.numValues >= earlyValues && e.compresses() &&
		int64(e.dict.n)*e.fullUses() > int64(o.numValues)
}

// codesAreSmaller compares a sample of a chunk's codes with their values, after localize. A codec can store values
// that are close to their neighbours in fewer bytes than any dictionary.
func (e *Encoder) codesAreSmaller(o *Open, width int) (_ bool, err error) {
	s := e.s
	size := func(b []byte, encoding parquet.Encoding) float64 {
		p := Page{Encoding: encoding}
		if err == nil {
			err = e.seal(s, &p, page.Data, e.o.Codec, body{values: b})
		}
		defer e.o.Buffers.Put(p.Bytes)
		return float64(len(p.Bytes))
	}
	codes := s.codesAt(o, o.numValues/2, min(o.numValues/2, DefaultPageBytes/4))
	s.body = s.body[:0]
	for i, c := range codes {
		if len(s.body) >= DefaultPageBytes {
			codes = codes[:i]
			break
		}
		s.body = append(s.body, s.values[s.ends[c]:s.ends[c+1]]...)
	}
	plain := size(s.body, parquet.Encodings.Plain)
	if e.usesDelta() {
		plain = size(page.AppendDelta(nil, s.body, e.width), parquet.Encodings.DeltaBinaryPacked)
	}
	if s.aligned {
		width = wholeBytes(width)
	}
	coded := size(page.AppendHybrid(s.body[:0], codes, width), parquet.Encodings.RLEDict)
	some := s.values[:min(len(s.values), DefaultPageBytes)]
	entries := size(some, parquet.Encodings.Plain) * float64(len(s.values)) / float64(len(some))
	coded += entries * float64(len(codes)) / float64(o.numValues)
	return coded <= maxSampledShare*plain, err
}
