package gunzip

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/iotest"
)

// text has records, repetitions at all distances, and bytes whose codes are long.
func text(rng *rand.Rand, size int) (b []byte) {
	for len(b) < size {
		switch kind := rng.IntN(4); {
		case kind == 0 && len(b) > 0:
			distance := 1 + rng.IntN(min(len(b), 1<<rng.IntN(16)))
			for range rng.IntN(1 << rng.IntN(10)) {
				b = append(b, b[len(b)-distance])
			}
		case kind == 1:
			for range 30 {
				b = append(b, byte(16*bits.TrailingZeros64(rng.Uint64())+rng.IntN(16)))
			}
		default:
			b = fmt.Appendf(b, "%d,user%d\n", len(b), rng.IntN(5000))
		}
	}
	return b
}

func pack(t testing.TB, b []byte, level int) []byte {
	t.Helper()
	var out bytes.Buffer
	w, err := gzip.NewWriterLevel(&out, level)
	if err != nil {
		t.Fatal(err)
	}
	if level%2 == 0 {
		w.Header = gzip.Header{Name: "x.csv", Comment: "c", Extra: []byte{1, 0, 2}}
	}
	for part := range slices.Chunk(b, len(b)*2/3+1) {
		_, err := w.Write(part)
		if err := errors.Join(err, w.Flush()); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func unpack(src io.Reader, portable bool) ([]byte, error) {
	z, err := NewReader(src)
	if err != nil {
		return nil, err
	}
	defer z.Close()
	z.portable = portable
	return io.ReadAll(z)
}

func TestMembersOfAllLevels(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	var want, file []byte
	for _, level := range []int{gzip.HuffmanOnly, 0, 1, 6, 9} {
		for _, size := range []int{0, 20, 400_000} {
			b := text(rng, size)
			want = append(want, b...)
			file = slices.Concat(file, pack(t, b, level), make([]byte, rng.IntN(3)))
		}
	}
	for _, portable := range []bool{false, true} {
		for _, src := range []io.Reader{bytes.NewReader(file), iotest.OneByteReader(bytes.NewReader(file))} {
			if got, err := unpack(src, portable); err != nil || !bytes.Equal(got, want) {
				t.Errorf("portable %v: %d bytes, %v; want %d bytes", portable, len(got), err, len(want))
			}
		}
	}
}

func TestEveryTruncationIsReported(t *testing.T) {
	want := text(rand.New(rand.NewPCG(3, 4)), 1500)
	for _, level := range []int{0, 6} {
		file := pack(t, want, level)
		for n := range file {
			got, err := unpack(bytes.NewReader(file[:n]), false)
			if !errors.Is(err, io.ErrUnexpectedEOF) || !bytes.HasPrefix(want, got) {
				t.Fatalf("level %d, %d of %d bytes: %v", level, n, len(file), err)
			}
			broken := io.MultiReader(bytes.NewReader(file[:n+1]), iotest.ErrReader(iotest.ErrTimeout))
			if _, err := unpack(broken, false); !errors.Is(err, iotest.ErrTimeout) {
				t.Fatalf("level %d, an error after %d bytes: %v", level, n+1, err)
			}
		}
	}
}

// compare checks both decoders against that of the standard library.
func compare(t *testing.T, file []byte) {
	var want []byte
	z, wantErr := gzip.NewReader(bytes.NewReader(file))
	if wantErr != nil {
		return
	}
	z.Multistream(false)
	want, wantErr = io.ReadAll(z)
	got, err := unpack(bytes.NewReader(file), false)
	slow, slowErr := unpack(bytes.NewReader(file), true)
	accepted := err == nil && wantErr != nil
	if accepted || !bytes.HasPrefix(got, want) || !bytes.Equal(got, slow) || (err == nil) != (slowErr == nil) {
		t.Fatalf("%d bytes, %v; portable %d, %v; want %d, %v", len(got), err, len(slow), slowErr, len(want), wantErr)
	}
}

func TestDamagedFiles(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 6))
	file := pack(t, text(rng, 3000), 5)
	for range 2000 {
		damaged := bytes.Clone(file)
		damaged[rng.IntN(len(file)>>rng.IntN(4))] ^= 1 << rng.IntN(8)
		compare(t, damaged)
	}
}

func FuzzReader(f *testing.F) {
	for _, size := range []int{10, 300, 5000} {
		f.Add(pack(f, text(rand.New(rand.NewPCG(7, 8)), size), 5))
	}
	f.Fuzz(compare)
}
