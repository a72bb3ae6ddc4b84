// Package kerneltest compares loops in assembly with their Go versions.
package kerneltest

import (
	"maps"
	"math/rand/v2"
	"reflect"
	"runtime"
	"slices"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Kernel prepares a call of a loop for n elements. result refers to the memory in which the call leaves its results.
type Kernel func(in *Input, n int) (call func(), result any)

// areaBytes limits the size of a buffer. It is a multiple of the size of a page on all systems.
const areaBytes = 64 << 10

// Input makes random buffers that border on unreadable memory, so that a loop crashes if it leaves them.
type Input struct {
	*rand.Rand
	t     testing.TB
	areas [][]byte
	used  int  // areas
	atEnd bool // the border is after the buffers, not before them
}

// prepare gives a kernel the same numbers whenever n is the same. It reuses the buffers of the previous one.
func (in *Input) prepare(k Kernel, n int) (call func(), result any) {
	in.Rand, in.used = rand.New(rand.NewPCG(1, uint64(n))), 0
	return k(in, n)
}

func (in *Input) buffer(size int) []byte {
	if in.used == len(in.areas) {
		in.areas = append(in.areas, Guarded(in.t, areaBytes))
	}
	area := in.areas[in.used]
	in.used++
	if in.atEnd {
		return area[areaBytes-size:]
	}
	return area[:size:size]
}

// Guarded returns memory between two pages that cannot be read. size is a multiple of 64 KiB.
func Guarded(t testing.TB, size int) []byte {
	guard := unix.Getpagesize()
	all, err := unix.Mmap(-1, 0, size+2*guard, unix.PROT_NONE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Munmap(all) })
	inner := all[guard : guard+size : guard+size]
	if err := unix.Mprotect(inner, unix.PROT_READ|unix.PROT_WRITE); err != nil {
		t.Fatal(err)
	}
	return inner
}

// Text returns n bytes that are drawn from an alphabet.
func (in *Input) Text(n int, alphabet string) []byte {
	b := in.buffer(n)
	for i := range b {
		b[i] = alphabet[in.IntN(len(alphabet))]
	}
	return b
}

// Numbers returns n random numbers.
func Numbers[T uint8 | uint16 | uint32 | uint64](in *Input, n int) []T {
	b := in.buffer(n * int(unsafe.Sizeof(T(0))))
	numbers := unsafe.Slice((*T)(unsafe.Pointer(unsafe.SliceData(b))), n)
	for i := range numbers {
		numbers[i] = T(in.Uint64())
	}
	return numbers
}

// Without calls a function while some switches for assembly are off.
func Without(switches []*bool, call func()) {
	for _, s := range switches {
		defer func(was bool) { *s = was }(*s)
		*s = false
	}
	call()
}

// Compare requires the same results with and without assembly, for each small size and at both ends of the memory. The
// switches are turned off one after the other, so the widest instructions come first.
func Compare(t *testing.T, kernels map[string]Kernel, switches ...*bool) {
	for _, atEnd := range []bool{false, true} {
		forGo, forAssembly := &Input{t: t, atEnd: atEnd}, &Input{t: t, atEnd: atEnd}
		for name, k := range kernels {
			for n := range 600 {
				call, want := forGo.prepare(k, n)
				Without(switches, call)
				for off := range switches {
					call, got := forAssembly.prepare(k, n)
					Without(switches[:off], call)
					if !reflect.DeepEqual(got, want) {
						t.Fatalf("%s of %d elements: got %x, want %x", name, n, got, want)
					}
				}
			}
		}
	}
}

// Measure runs two benchmarks for each kernel: first in Go, then with assembly.
func Measure(b *testing.B, kernels map[string]Kernel, switches ...*bool) {
	const elements = 4096
	in := &Input{t: b}
	for _, name := range slices.Sorted(maps.Keys(kernels)) {
		call, _ := in.prepare(kernels[name], elements)
		loop := func(b *testing.B) {
			runtime.LockOSThread() // instructions are counted by thread
			defer runtime.UnlockOSThread()
			for b.Loop() {
				boundary()
				call()
				boundary()
			}
		}
		Without(switches, func() { b.Run(name+"/go", loop) })
		b.Run(name+"/assembly", loop)
	}
}

// boundary shows in the trace of an emulator where a call begins and ends. `make bench-neon` depends on its name.
//
//go:noinline
func boundary() {}
