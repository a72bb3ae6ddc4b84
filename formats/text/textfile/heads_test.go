package textfile

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"testing"

	"github.com/sluice-engine/sluice/formats/record"
)

type countedReader struct {
	io.ReaderAt
	bytes int64
}

func (c *countedReader) ReadAt(p []byte, at int64) (int, error) {
	c.bytes += int64(len(p))
	return c.ReaderAt.ReadAt(p, at)
}

func TestASampleIsNotInflatedAgain(t *testing.T) {
	var text []byte
	for i := range 60_000 {
		text = fmt.Appendln(text, i*i)
	}
	var packed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&packed, 1)
	if _, err := w.Write(text); errors.Join(err, w.Close()) != nil {
		t.Fatal("the text was not compressed")
	}
	for name, c := range map[string]struct {
		sample, room, modTime int64
		once                  bool
	}{
		"a part":    {200_000, 1 << 30, 0, true},
		"all":       {1 << 30, 1 << 30, 0, true},
		"no room":   {200_000, 450_000, 0, false},
		"a changed": {200_000, 1 << 30, 1, false},
	} {
		file := &countedReader{ReaderAt: bytes.NewReader(packed.Bytes())}
		src := record.Source{Name: "x.gz", ReaderAt: file, Size: int64(packed.Len()), Local: true, Sampled: true,
			Heads: record.NewHeads(c.room)}
		for i, n := range []int64{1000, c.sample, 1 << 30} {
			if i == 2 {
				src.Sampled, src.ModTime = false, c.modTime
			}
			s, err := Open(src, src.Whole(), Gzip, record.Limits{}.WithDefaults())
			if err != nil {
				t.Fatal(err)
			}
			got, err := io.ReadAll(io.LimitReader(s, n))
			if err := errors.Join(err, s.Close(), s.Close()); err != nil || !bytes.Equal(got, text[:min(int(n), len(text))]) {
				t.Fatalf("%s, reader %d: %d bytes, %v", name, i, len(got), err)
			}
		}
		if (file.bytes == src.Size) != c.once || !src.Heads.Reserve(c.room) {
			t.Errorf("%s: %d of %d bytes were read, or a head is left", name, file.bytes, src.Size)
		}
	}
}

// repetitive returns a gzip file of 4 MiB of equal lines.
func repetitive(t *testing.T) record.Source {
	t.Helper()
	var packed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&packed, 1)
	if _, err := w.Write(bytes.Repeat([]byte("1234567\n"), 512<<10)); errors.Join(err, w.Close()) != nil {
		t.Fatal("the text was not compressed")
	}
	return record.Source{Name: "x.gz", ReaderAt: bytes.NewReader(packed.Bytes()), Size: int64(packed.Len()), Local: true}
}

func TestOpenSamplesShareTheRoom(t *testing.T) {
	const room = 2 << 20
	src := repetitive(t)
	src.Sampled, src.Heads = true, record.NewHeads(room)
	kept := 0
	for range 4 {
		h, err := openHead(&chunks{src: src, size: src.Size})
		if err == nil {
			_, err = io.CopyN(io.Discard, h, room/2)
		}
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = h.Close() })
		for _, b := range h.text {
			kept += len(b)
		}
	}
	if kept == 0 || kept > room {
		t.Errorf("%d bytes are kept in a room of %d", kept, room)
	}
}

func TestTextIsLeftOfAWellCompressedFile(t *testing.T) {
	src := repetitive(t)
	s, err := OpenRecords(t.Context(), src, src.Whole(), record.Limits{}.WithDefaults(), Form{End: FindLine})
	if err != nil {
		t.Fatal(err)
	}
	for err == nil && s.Behind() < 1<<20 {
		_, err = s.Next()
	}
	if left := s.Left(); errors.Join(err, s.Close()) != nil || left < 1<<20 {
		t.Errorf("%d bytes are left, %v", left, err)
	}
}
