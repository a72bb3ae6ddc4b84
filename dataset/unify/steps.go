package unify

import (
	"slices"
	"unsafe"

	"github.com/sluice-engine/sluice/columns/vector"
)

// All times of a step, which is a day or an hour, get one code. The value of their directory is then printed, hashed
// and looked up once.

const (
	// recentSteps is the number of consecutive steps whose codes are remembered: eleven years of days.
	recentSteps = 4096
	// steppedTimes is the number of times whose steps are computed together.
	steppedTimes = 512
	// minEntryUses is how many slots the file's dictionary needs for each entry, so that its codes are kept.
	minEntryUses = 16
)

// stepCodes numbers the steps of a row group.
type stepCodes struct {
	// dict is nil before the first batch. It is replaced and never changed, because a reader that leaves out rows
	// joins the codes of several batches.
	dict *vector.Dictionary
	// recent has the steps that have occurred last, by their lowest bits.
	recent [recentSteps]struct {
		step int64
		next uint32 // its code + 1; 0 for none
	}
}

// codeSteps converts the values of a leaf that is a part of a time. It returns false for other leaves, and if the
// times have few codes already.
func (r *leafReader) codeSteps(v *vector.Vector) bool {
	n := v.NumLevels()
	if d := v.Values.Dict; r.leaf.times == nil || n == 0 || (d != nil && d.N*minEntryUses <= n) {
		return false
	}
	if r.steps == nil {
		r.steps = new(stepCodes)
	}
	var times []byte
	times, r.numbers = v.Values.Fixed(r.numbers)
	r.codes = slices.Grow(r.codes[:0], n)[:n]
	r.steps.fill(r.codes, r.leaf, times, v.Values.Width)
	r.out.Values = vector.Values{Width: r.steps.dict.Values.Width, Codes: r.codes, Dict: r.steps.dict}
	return true
}

// fill finds the codes of consecutive times of a width.
func (s *stepCodes) fill(codes []uint32, l *leaf, times []byte, width int) {
	if s.dict == nil || s.dict.N > recentSteps {
		s.dict = &vector.Dictionary{Values: vector.Values{Width: vector.Width(l.column)}}
		clear(s.recent[:])
	}
	entries := s.dict.Values
	var steps [steppedTimes]int64
	var value []byte
	for some := range slices.Chunk(codes, steppedTimes) {
		l.times.Steps(steps[:len(some)], times, width)
		for i, step := range steps[:len(some)] {
			known := &s.recent[uint64(step)%recentSteps]
			if known.step != step || known.next == 0 {
				value = l.convert(value[:0], times[i*width:][:width])
				entries.Append(value)
				known.step, known.next = step, uint32(entries.Len())
			}
			some[i] = known.next - 1
		}
		times = times[len(some)*width:]
	}
	if entries.Len() > s.dict.N {
		s.dict = &vector.Dictionary{Values: entries, N: entries.Len(), ID: vector.NewID()}
	}
}

// heldBytes is the memory of s, which may be nil.
func (s *stepCodes) heldBytes() int64 {
	if s == nil {
		return 0
	}
	n := int(unsafe.Sizeof(*s))
	if s.dict != nil {
		n += cap(s.dict.Values.Data) + 4*cap(s.dict.Values.Pos)
	}
	return int64(n)
}
