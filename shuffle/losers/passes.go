package losers

import (
	"context"
	"errors"
	"slices"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// The first pass of a search takes all keys. If the area has no room for their records, it still reads all rows, and
// so shows how large the records are. Each further pass reads the key columns again, and decides one range of keys.
// All rows of a key are in one range, so the results of the passes add up.
//
// A pass that finds no room is given up. The rows that have lost during its scans stay marked, because a row that has
// lost against one row cannot be the best.

const (
	// allRanges is the number of the smallest ranges.
	allRanges = 1 << 16
	// passFill is the part of the room that a pass is planned for. The rest is for headers, sieves and verdicts.
	passFill = 0.85
	// retryShare remains of the size of passes after one has found no room, although it had no more than that size.
	retryShare = 0.7
)

// keyRange has the keys whose number is at least From, and below To. The zero value has all keys.
type keyRange struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
}

// has reports whether the range has the key with a hash. The number of a key depends on all bits of its hash, so that
// each range spreads over all buckets, and over the whole of a sieve and a table.
func (r keyRange) has(hash uint64) bool {
	number := int64(hash * 0x9e3779b97f4a7c15 >> 48)
	return r.To == 0 || (r.From <= number && number < r.To)
}

func (r keyRange) width() int64 {
	if r.To == 0 {
		return allRanges
	}
	return r.To - r.From
}

// resolveInPasses reports the verdicts of all keys, whose first pass is scanned. It leaves no files.
func (s *Search) resolveInPasses(ctx context.Context) (all tally, _ error) {
	for from := int64(0); ; {
		t, err := s.resolvePass(ctx)
		overflowed := errors.Is(err, errNoRoom)
		if err != nil && !overflowed {
			return all, err
		}
		if overflowed {
			s.shrinkPasses()
		} else {
			t.Built += s.decided
			all.add(t)
			from += s.hashing.Range.width()
		}
		if err := s.endPass(); err != nil || from == allRanges {
			return all, err
		}
		next, err := s.nextRange(from, overflowed)
		if err == nil {
			err = s.scanAgain(ctx, next)
		}
		if err != nil {
			return all, err
		}
	}
}

// endPass drops the records of a pass.
func (s *Search) endPass() error {
	if u := s.o.Use; u != nil {
		u.ScratchBytes, u.Passes = max(u.ScratchBytes, s.store.used.Load()), max(u.Passes, s.passes)
	}
	s.runs, s.decided = nil, 0
	for _, w := range s.scatters {
		w.reset()
	}
	return s.store.clear()
}

// recordBytes returns the size of the records of some sides in the last pass.
func (s *Search) recordBytes(sides ...side) (n int64) {
	for _, sc := range s.scans {
		if slices.Contains(sides, sc.Side) {
			n += sum(sc.bytes)
		}
	}
	return n
}

// memoryRoom returns the size of records that need no file. Threads get unequal shares, and pages are not full.
func (s *Search) memoryRoom() int64 { return s.scatters[0].limit * int64(len(s.scatters)) / 2 }

// staysInMemory reports whether the passes are planned for the memory of this process, since the area is smaller.
func (s *Search) staysInMemory() bool { return s.passBytes > 0 && s.passBytes <= s.memoryRoom() }

// shrinkPasses sets the size of the passes after one has found no room.
func (s *Search) shrinkPasses() {
	st := s.store
	if used := st.used.Load(); st.diskFull != nil && (st.limit == 0 || used < st.limit) {
		st.limit = max(used, 1)
	}
	room := max(int64(passFill*float64(st.limit)), s.memoryRoom())
	bytes := s.recordBytes(builds, probes)
	switch {
	case s.passes == 1: // it has divided the room among executors by a guess
		s.passBytes = room
	case bytes <= s.passBytes:
		s.passBytes = min(room, int64(retryShare*float64(bytes)))
	default:
		s.passBytes = min(room, s.passBytes)
	}
	s.passBytes = max(s.passBytes, 1)
}

// nextRange divides the keys from a number on evenly among passes, by the size of the records of the last one, and
// returns the first range.
func (s *Search) nextRange(from int64, overflowed bool) (keyRange, error) {
	last, rest := s.hashing.Range.width(), allRanges-from
	// Stored rows are no reason to give up early, because the sieve of a smaller range drops more of them.
	isHopeless := s.passes == 1 && s.recordBytes(builds)/s.passBytes >= layout.MaxReads
	if isHopeless || s.passes == layout.MaxReads || (overflowed && last == 1) {
		return keyRange{}, s.lacksRoom()
	}
	share := float64(s.passBytes) / float64(s.recordBytes(builds, probes)+1)
	width := max(int64(min(share*float64(last), allRanges)), 1)
	passes := (rest + width - 1) / width
	return keyRange{From: from, To: from + (rest+passes-1)/passes}, nil
}

// lacksRoom returns the error of a search that passes cannot help.
func (s *Search) lacksRoom() error {
	if s.store.diskFull != nil {
		return s.store.diskFull
	}
	return model.Failf(model.ReasonUser, "the keys of %s do not fit into %s of scratch, even in %d passes: raise "+
		"--max-scratch or --memory-limit", keyFlag(s.rule), model.Size(s.o.ScratchBytes), layout.MaxReads).
		WithCode(model.CodeScratch)
}

// scanAgain begins a pass, and makes the records of its keys.
func (s *Search) scanAgain(ctx context.Context, keys keyRange) error {
	s.passes++
	s.hashing.Range = keys
	for i, sc := range s.scans {
		sc.Summarizes = false
		asked, err := s.prepare(ctx, sc, len(sc.items) > 0)
		if err != nil {
			return err
		}
		err = s.run(ctx, s.scans[i:], asked, func(it *item, found *scanned) error {
			if found.Null == nil && slices.Equal(found.Rows, s.rows[sc.Side][sc.first+it.first:][:len(found.Rows)]) {
				return nil
			}
			return model.Failf(model.ReasonInput, "%s or a later file has changed while its keys were compared: run the "+
				"job again", it.Chunks[0].Path)
		})
		if err != nil {
			return err
		}
	}
	return nil
}
