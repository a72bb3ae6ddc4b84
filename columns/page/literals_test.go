package page

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/sluice-engine/sluice/columns/page/fastzstd"
)

// arraysPage returns about size bytes of values in PLAIN form, and their number.
func arraysPage(size int, value func(r *rand.Rand, i int) string) (b []byte, n int) {
	r := rand.New(rand.NewPCG(1, uint64(size)))
	for ; ; n++ {
		v := value(r, n)
		if len(b)+4+len(v) > size {
			return b, n
		}
		b = append(binary.LittleEndian.AppendUint32(b, uint32(len(v))), v...)
	}
}

func randomUUID(r *rand.Rand, _ int) string {
	return fmt.Sprintf("%08x-%04x-4%03x-a%03x-%012x", r.Uint32(), r.IntN(1<<16), r.IntN(1<<12), r.IntN(1<<12),
		r.Int64N(1<<48))
}

// uuidOf returns the same UUID for the same number.
func uuidOf(n int) string { return randomUUID(rand.New(rand.NewPCG(2, uint64(n))), 0) }

func TestArraysWithoutRepeatsSkipTheSearchForMatches(t *testing.T) {
	for name, c := range map[string]struct {
		value    func(r *rand.Rand, i int) string
		literals bool
	}{
		"uuids":   {randomUUID, true},
		"hashes":  {func(r *rand.Rand, _ int) string { return fmt.Sprintf("%016x%016x", r.Uint64(), r.Uint64()) }, true},
		"pairs":   {func(_ *rand.Rand, i int) string { return uuidOf(i / 2) }, false},
		"distant": {func(_ *rand.Rand, i int) string { return uuidOf(i % 150) }, false},
		"prefix":  {func(r *rand.Rand, i int) string { return "urn:uuid:" + randomUUID(r, i) }, false},
		"short":   {func(r *rand.Rand, _ int) string { return fmt.Sprintf("%08x", r.Uint32()) }, false},
		"noise": {func(r *rand.Rand, _ int) string {
			b := make([]byte, 4000)
			for i := range b {
				b[i] = byte(r.Uint32())
			}
			return string(b)
		}, false},
	} {
		for _, size := range []int{100, minLiteralBytes + 4100, 50_000, fastzstd.MaxBytes, 2 * fastzstd.MaxBytes} {
			src, n := arraysPage(size, c.value)
			got := CompressZstd([]byte("head"), nil, src, ZstdOptions{Arrays: n})
			frame, kept := bytes.CutPrefix(got, []byte("head"))
			back, err := Zstd.Decompress(nil, frame, len(src))
			if err != nil || !kept || !bytes.Equal(back, src) {
				t.Fatalf("%s, %d bytes: decompressing returns %d bytes and %v, want the page", name, size, len(back), err)
			}
			full, err := Zstd.Compress(nil, src, 0)
			if err != nil {
				t.Fatal(err)
			}
			if limit := len(zstdEncoders[0]().EncodeAll(src, nil)) * 106 / 100; len(frame) > limit {
				t.Errorf("%s, %d bytes: the frame has %d bytes, want at most %d", name, size, len(frame), limit)
			}
			if literals := !bytes.Equal(frame, full); size == 50_000 && literals != c.literals {
				t.Errorf("%s: only literals is %v, want %v", name, literals, c.literals)
			}
		}
	}
}

func BenchmarkCompressUUIDs(b *testing.B) {
	src, n := arraysPage(120<<10, randomUUID)
	for name, values := range map[string]int{"literals": n, "matches": len(src)} {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(src)))
			var dst []byte
			for b.Loop() {
				dst = CompressZstd(dst[:0], nil, src, ZstdOptions{Arrays: values})
			}
			b.ReportMetric(float64(len(dst)), "bytes")
		})
	}
}
