package kernel

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
)

// drawn returns up to 100 numbers below a limit, with runs of any length.
func drawn[T Code](rng *rand.Rand, limit uint64) []T {
	out, change := make([]T, rng.IntN(100)), rng.Float64()
	for i := range out {
		out[i] = T(rng.Uint64N(limit))
		if i > 0 && rng.Float64() > change*change {
			out[i] = out[i-1]
		}
	}
	return out
}

func checkCodes[T Code](t *testing.T, rng *rand.Rand) {
	t.Helper()
	codes := drawn[T](rng, uint64(^T(0))+1)
	wide, narrow := make([]uint32, len(codes)), make([]T, len(codes))
	Widen(wide, codes)
	Narrow(narrow, wide, nil, 0)
	if !slices.Equal(narrow, codes) {
		t.Fatalf("%v became %v and %v", codes, wide, narrow)
	}
	if got, want := Max(wide), slices.Max(append([]T{0}, codes...)); got != uint32(want) {
		t.Fatalf("the highest of %v is %d", codes, got)
	}
	next := len(codes)
	for i := len(codes) - 1; i >= 0; i-- {
		run := slices.IndexFunc(codes[i:], func(c T) bool { return c != codes[i] })
		if run < 0 {
			run = len(codes) - i
		}
		if got := RunLength(codes[i:]); got != run {
			t.Fatalf("%v begins with a run of %d", codes[i:], got)
		}
		if i%8 == 0 && run >= 8 {
			next = i
		}
	}
	if got := NextRun(codes); got != next {
		t.Fatalf("the next run of %v is at %d, want %d", codes, got, next)
	}
}

func TestLoopsOverCodes(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		checkCodes[uint8](t, rng)
		checkCodes[uint16](t, rng)
		checkCodes[uint32](t, rng)
	}
}

func randomBytes(rng *rand.Rand, n int) []byte {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(rng.Uint32())
	}
	return b
}

func TestGatherWritesOnlyItsValues(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	for range 2000 {
		width, indices := 1+rng.IntN(20), drawn[uint32](rng, 30)
		indices = slices.Repeat(indices, 1+rng.IntN(8))
		src, got := randomBytes(rng, 30*width), randomBytes(rng, (len(indices)+20)*width)
		want := slices.Clone(got)
		for i, index := range indices {
			copy(want[i*width:][:width], src[int(index)*width:])
		}
		GatherFixed(got, src, width, indices)
		if !bytes.Equal(got, want) {
			t.Fatalf("width %d, indices %v: %x, want %x", width, indices, got, want)
		}
		codes, table := make([]uint8, len(indices)), make([]uint32, 30)
		Widen(table, src[:30])
		GatherCodes(codes, table, indices)
		for i, index := range indices {
			if codes[i] != src[index] {
				t.Fatalf("code %d is %d, want %d", i, codes[i], src[index])
			}
		}
	}
}

func TestLoopsOverLevels(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 6))
	for range 3000 {
		limit := []uint64{2, 3, 4, 256}[rng.IntN(4)]
		levels, level := drawn[uint8](rng, limit), uint8(rng.Uint64N(limit))
		n, width := len(levels), 1+rng.IntN(17)
		values := randomBytes(rng, n*width)
		codes, words := make([]uint32, n), make([]uint64, n)
		wantCodes, wantWords := make([]uint32, n), make([]uint64, n)
		var present []byte
		var presentCodes, starts []uint32
		for i, l := range levels {
			codes[i], words[i] = rng.Uint32(), rng.Uint64()
			wantWords[i] = 7
			if l == level {
				wantCodes[i], wantWords[i] = codes[i], words[i]
				present, presentCodes = append(present, values[i*width:][:width]...), append(presentCodes, codes[i])
			}
			if l == 0 {
				starts = append(starts, uint32(i))
			}
		}
		dense := make([]uint32, n)
		dense = dense[:Narrow(dense, codes, levels, level)]
		values = values[:Compact(values, width, levels, level)*width]
		if !slices.Equal(dense, presentCodes) || !bytes.Equal(values, present) {
			t.Fatalf("level %d of %v: codes %v, values %x", level, levels, dense, values)
		}
		ClearAbsent(codes, levels, level)
		SetAbsent(words, levels, level, 7)
		if !slices.Equal(codes, wantCodes) || !slices.Equal(words, wantWords) {
			t.Fatalf("level %d of %v: codes %v, words %v", level, levels, codes, words)
		}
		if got := Exceeds(levels, level); got != (n > 0 && slices.Max(levels) > level) {
			t.Fatalf("%v exceed %d: %t", levels, level, got)
		}
		half, most := rng.IntN(n+1), rng.IntN(n+2)
		got := AppendStarts(AppendStarts(nil, levels[:half], 0, most), levels, half, most)
		if !slices.Equal(got, starts[:min(most, len(starts))]) {
			t.Fatalf("the first %d rows of %v begin at %v", most, levels, got)
		}
	}
}
