package metadatafile

import (
	"bytes"
	"compress/gzip"
	"errors"
	"runtime"
	"testing"
)

func TestTooMuchCompressedTextTakesNoMemory(t *testing.T) {
	const size = 1 << 20
	var member bytes.Buffer
	w := gzip.NewWriter(&member)
	_, err := w.Write(bytes.Repeat([]byte(" "), size))
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	if text, err := Text(bytes.Repeat(member.Bytes(), 3)); err != nil || len(text) != 3*size {
		t.Errorf("got %d bytes and %v, want 3 MiB", len(text), err)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err = Text(bytes.Repeat(member.Bytes(), 3000))
	runtime.ReadMemStats(&after)
	if taken := after.TotalAlloc - before.TotalAlloc; !errors.Is(err, ErrTooLarge) || taken > maxBytes/8 {
		t.Errorf("got %v after allocating %d bytes, want ErrTooLarge and little memory", err, taken)
	}
}
