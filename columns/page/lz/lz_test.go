package lz_test

import (
	"bytes"
	"fmt"
	"iter"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/columns/kernel/kerneltest"
	"github.com/sluice-engine/sluice/columns/page/lz"
	"github.com/sluice-engine/sluice/columns/page/lz/lztest"
)

// check checks all searches, and returns the least number of bytes that one of them has in matches.
func check(t *testing.T, f *lz.Finder, src []byte) (matched int) {
	t.Helper()
	checkSearch(t, f, src, lz.Neighbours)
	return min(checkSearch(t, f, src, lz.Quick), checkSearch(t, f, src, lz.Short), checkSearch(t, f, src, lz.Thorough))
}

// joined returns the matches of all blocks as those of one.
func joined(t *testing.T, blocks iter.Seq2[[]byte, []lz.Match]) (all []lz.Match) {
	literals := 0
	for block, matches := range blocks {
		left := len(block)
		for _, m := range matches {
			left -= int(m.Literals + m.Length)
			m.Literals += uint32(literals)
			all, literals = append(all, m), 0
		}
		if left < 0 {
			t.Fatalf("a match ends %d bytes after its block", -left)
		}
		literals += left
	}
	return all
}

// checkSearch requires that the matches are true, and that assembly and Go find the same.
func checkSearch(t *testing.T, f *lz.Finder, src []byte, s lz.Search) (matched int) {
	t.Helper()
	matches := joined(t, f.Blocks(src, s))
	if inGo := joined(t, f.BlocksInGo(src, s)); !slices.Equal(matches, inGo) {
		t.Fatalf("%d bytes, search %d: %d matches, and %d other ones in Go", len(src), s, len(matches), len(inGo))
	}
	at := 0
	for _, m := range matches {
		at += int(m.Literals)
		from, end := at-int(m.Offset), at+int(m.Length)
		valid := m.Length >= lz.MinLength && from >= 0 && from < at && end <= len(src)
		if !valid || !bytes.Equal(src[at:end], src[from:from+int(m.Length)]) {
			t.Fatalf("%d bytes: %+v at %d is no match", len(src), m, at)
		}
		matched += int(m.Length)
		at = end
	}
	return matched
}

func TestMatchesAreTrueAndNoOtherByteIsRead(t *testing.T) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	r, f := rand.New(rand.NewPCG(1, 2)), new(lz.Finder)
	memory := kerneltest.Guarded(t, 3*lz.MaxBytes)
	for i := range 100 {
		src, _ := lztest.Page(r, lztest.Size(r))
		if i%4 == 0 && len(src) > 0 { // several blocks, of which the last may be shorter than the margins
			size := (1+r.IntN(2))*lz.MaxBytes + r.IntN(1<<r.IntN(18))
			other, _ := lztest.Page(r, lztest.Size(r))
			src = bytes.Repeat(append(src, other...), size/len(src)+1)[:size]
		}
		for _, to := range [][]byte{memory[:len(src)], memory[len(memory)-len(src):]} {
			copy(to, src)
			check(t, f, to)
		}
	}
}

func TestRepeatedPartsAreFound(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	var src []byte
	constant := 0
	for len(src) < 100_000 {
		src = fmt.Appendf(src, `{"number":%d,"a longer name":"%x"}`, r.IntN(1<<r.IntN(30)), r.Uint64())
		constant += len(`{"number":,"a longer name":""}`)
	}
	f := new(lz.Finder)
	if matched := check(t, f, src); matched < constant*98/100 {
		t.Errorf("%d bytes are in matches, want about the %d that all values share", matched, constant)
	}
	if matched := check(t, f, make([]byte, 1000)); matched < 990 {
		t.Errorf("%d of 1000 zeros are in matches, want all but the first", matched)
	}
}

func TestMatchesReachEarlierBlocks(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 8))
	var text []byte
	for len(text) < lz.MaxBytes+1000 {
		text = fmt.Appendf(text, "number %d, ", r.Uint32())
	}
	f := new(lz.Finder)
	if gain := check(t, f, slices.Concat(text, text)) - check(t, f, text); gain < len(text)*95/100 {
		t.Errorf("%d bytes of a second copy of %d are in matches, want nearly all", gain, len(text))
	}
}

func FuzzFind(f *testing.F) {
	r := rand.New(rand.NewPCG(5, 6))
	for size := range 20 {
		src, _ := lztest.Page(r, size*size*4)
		f.Add(src)
	}
	finder := new(lz.Finder)
	f.Fuzz(func(t *testing.T, src []byte) {
		check(t, finder, src)
	})
}
