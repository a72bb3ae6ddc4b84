//go:build (amd64 || arm64) && !sluice_noasm

package kernel

import (
	"testing"

	"github.com/sluice-engine/sluice/columns/kernel/kerneltest"
)

func TestTheGoVersionsAgree(t *testing.T) {
	defer func(has bool) { vectors = has }(vectors)
	vectors = false
	TestLoopsOverCodes(t)
	TestLoopsOverLevels(t)
	TestLoopsOverLists(t)
}

func widening[T Code](in *kerneltest.Input, n int) (func(), any) {
	dst, src := kerneltest.Numbers[uint32](in, n), kerneltest.Numbers[T](in, n)
	return func() { Widen(dst, src) }, dst
}

var kernels = map[string]kerneltest.Kernel{
	"widen8":  widening[uint8],
	"widen16": widening[uint16],
	"max": func(in *kerneltest.Input, n int) (func(), any) {
		codes, highest := kerneltest.Numbers[uint32](in, n), []uint32{0}
		return func() { highest[0] = Max(codes) }, highest
	},
	"clearAbsent": func(in *kerneltest.Input, n int) (func(), any) {
		codes, def := kerneltest.Numbers[uint32](in, n), in.Text(n, "\x00\x02\x02\x02")
		return func() { ClearAbsent(codes, def, 2) }, codes
	},
	"runLength": func(in *kerneltest.Input, n int) (func(), any) {
		codes, length := in.Text(n+1, "\x07"), []int{0}
		codes[max(n-in.IntN(64), 0)] += uint8(in.IntN(2))
		return func() { length[0] = RunLength(codes) }, length
	},
}

func TestKernelsEqualGoAtTheEndsOfMemory(t *testing.T) { kerneltest.Compare(t, kernels, &vectors) }

func BenchmarkKernels(b *testing.B) { kerneltest.Measure(b, kernels, &vectors) }
