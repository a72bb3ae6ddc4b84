package textfile

import (
	"bytes"
	"testing"

	"github.com/sluice-engine/sluice/formats/record"
)

// poisonBuffers overwrites the buffers that the pool hands out next.
func poisonBuffers() {
	var taken [4]*[CachedBytes]byte
	for i := range taken {
		taken[i] = buffers.Get().(*[CachedBytes]byte)
		copy(taken[i][:], bytes.Repeat([]byte("poison!\n"), CachedBytes/8))
	}
	for _, b := range taken {
		buffers.Put(b)
	}
}

func TestAFileKeepsItsBuffersUntilItIsClosed(t *testing.T) {
	for _, lines := range []int{10, 10_000, 28_000, 100_000} {
		want := bytes.Repeat([]byte("a record\n"), lines)
		src := record.Source{ReaderAt: bytes.NewReader(want), Size: int64(len(want)), Local: lines < 50_000}
		limits := record.Limits{ReadBytes: CachedBytes}.WithDefaults()
		poisonBuffers()
		s, err := OpenRecords(t.Context(), src, src.Whole(), limits, Form{End: FindLine})
		if err != nil {
			t.Fatal(err)
		}
		poisonBuffers()
		var got []byte
		for ok, err := s.Next(); ok && err == nil; ok, err = s.Next() {
			got = append(got, s.Raw...)
		}
		if err := s.Close(); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%d lines: %d of %d bytes, %v", lines, len(got), len(want), err)
		}
	}
}
