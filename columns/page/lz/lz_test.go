package lz_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/columns/page/lz"
	"github.com/sluice-engine/sluice/columns/page/lz/lztest"
)

// check requires that the matches are true, and that assembly and Go find the same.
func check(t *testing.T, f *lz.Finder, src []byte) (matched int) {
	t.Helper()
	matches := slices.Clone(f.Find(src))
	if inGo := f.FindInGo(src); !slices.Equal(matches, inGo) {
		t.Fatalf("%d bytes: %d matches, and %d other ones in Go", len(src), len(matches), len(inGo))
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

// guarded returns memory for a page between two areas that cannot be read.
func guarded(t *testing.T) []byte {
	guard := unix.Getpagesize()
	all, err := unix.Mmap(-1, 0, lz.MaxBytes+2*guard, unix.PROT_NONE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Munmap(all) })
	inner := all[guard : guard+lz.MaxBytes]
	if err := unix.Mprotect(inner, unix.PROT_READ|unix.PROT_WRITE); err != nil {
		t.Fatal(err)
	}
	return inner
}

func TestMatchesAreTrueAndNoOtherByteIsRead(t *testing.T) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	r, f := rand.New(rand.NewPCG(1, 2)), new(lz.Finder)
	memory := guarded(t)
	for range 100 {
		src, _ := lztest.Page(r, lztest.Size(r))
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

func FuzzFind(f *testing.F) {
	r := rand.New(rand.NewPCG(5, 6))
	for size := range 20 {
		src, _ := lztest.Page(r, size*size*4)
		f.Add(src)
	}
	finder := new(lz.Finder)
	f.Fuzz(func(t *testing.T, src []byte) {
		check(t, finder, src[:min(len(src), lz.MaxBytes)])
	})
}
