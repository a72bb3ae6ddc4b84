//go:build (amd64 || arm64) && !sluice_noasm

package textcolumn

import (
	"testing"

	"github.com/sluice-engine/sluice/columns/kernel/kerneltest"
)

// someText returns n bytes with or without quotes. In every other text, one byte is not ASCII.
func someText(in *kerneltest.Input, n int) []byte {
	const alphabet = "\",\n\\-+\x00\x0b\x1f \x7f"
	b := in.Text(n, alphabet[n%3:])
	if n%2 == 1 {
		b[in.IntN(n)] |= 0x80
	}
	return b
}

var kernels = map[string]kerneltest.Kernel{
	"mark": func(in *kerneltest.Input, n int) (func(), any) {
		b, s := someText(in, n), &Separators{Ends: kerneltest.Numbers[uint64](in, (n+63)/64)}
		low := byte(in.IntN(2) * 0x1f)
		return func() { s.Ends, s.ASCII = Mark(s.Ends, b, [4]byte{',', '\n', '"', '\\'}, low) }, s
	},
	"separate": func(in *kerneltest.Input, n int) (func(), any) {
		b, words := someText(in, n), (n+63)/64
		s := &Separators{Ends: kerneltest.Numbers[uint64](in, words), Quotes: kerneltest.Numbers[uint64](in, words)}
		chars := [3]byte{",\xac"[in.IntN(2)], '\n', '"'}
		return func() { s.Find(b, chars) }, s
	},
}

func TestKernelsEqualGoAtTheEndsOfMemory(t *testing.T) { kerneltest.Compare(t, kernels, &vectors) }

func BenchmarkKernels(b *testing.B) { kerneltest.Measure(b, kernels, &vectors) }
