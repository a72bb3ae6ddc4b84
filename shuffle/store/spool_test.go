package store

import (
	"bytes"
	"errors"
	"hash/crc32"
	"os"
	"testing"

	"github.com/sluice-engine/sluice/storage/vfs"
)

func TestASpoolRemovesWhatWasReadAndFindsDamage(t *testing.T) {
	files := 0
	s := &Spool{FS: vfs.OS, Dir: t.TempDir(), NextFile: func() int { files++; return files }}
	body, end := bytes.Repeat([]byte{7}, leastSpoolFile/2), []byte("trailer.")
	var pieces []Spooled
	for range 6 { // two for each file
		p, err := s.Append([][]byte{body, end}, crc32.Checksum(body, castagnoli))
		if err != nil {
			t.Fatal(err)
		}
		pieces = append(pieces, p)
	}
	if err := s.Flush(); err != nil {
		t.Fatal(err)
	}
	wantFiles := func(n int) {
		t.Helper()
		if left, err := os.ReadDir(s.Dir); err != nil || len(left) != n {
			t.Fatalf("got %v, %v; want %d files", left, err, n)
		}
	}
	for i, left := range []int{3, 2, 2} {
		if got, err := s.Take(pieces[i], nil); err != nil || !bytes.Equal(got, append(body, end...)) {
			t.Fatalf("piece %d: %d bytes, %v", i, len(got), err)
		}
		wantFiles(left)
	}
	if err := os.WriteFile(pieces[4].file.path, make([]byte, pieces[4].Length+1), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, p := range pieces[4:] { // one has other bytes, and one is cut off
		if _, err := s.Take(p, nil); !errors.Is(err, ErrCorrupt) {
			t.Errorf("got %v, want that the damage is found", err)
		}
	}
	if err := s.Clear(); err != nil {
		t.Fatal(err)
	}
	wantFiles(0)
}
