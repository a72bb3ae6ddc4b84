package scratch

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/storage/vfs"
)

func spaceOfTwoDirs(t *testing.T) *Space {
	s, err := Open(Config{FS: vfs.OS, Kind: "run", Dirs: []Dir{{Path: t.TempDir()}, {Path: t.TempDir()}}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// fits reports whether a file of a size can be written.
func fits(t *testing.T, s *Space, path string, size int) bool {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	f, err := s.FS().Create(path)
	if err != nil {
		t.Fatal(err)
	}
	_, err = f.Write(make([]byte, size))
	if err = errors.Join(err, f.Close()); err != nil && !errors.Is(err, unix.ENOSPC) {
		t.Fatal(err)
	}
	return err == nil
}

func TestTheLimitOfAJobCoversAllDirectories(t *testing.T) {
	s := spaceOfTwoDirs(t)
	s.SetLimit(100)
	if !fits(t, s, s.Dirs()[0]+"/a", 60) || fits(t, s, s.Dirs()[1]+"/b", 41) {
		t.Error("60 bytes must fit, and 41 more must not")
	}
	if free, low := s.Free(); free != 40 || low || s.Size() != 100 {
		t.Errorf("%d of %d bytes are free, low=%v", free, s.Size(), low)
	}
}

func TestAQuotaStopsOnlyItsAttempt(t *testing.T) {
	s := spaceOfTwoDirs(t)
	r, err := s.Reserve("j/j.0.0.1", 0)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Release()
	r.SetQuota(100)
	own := r.Dir() + "/j/j.0.0.1"
	if !fits(t, s, own+"/a", 60) || !fits(t, s, own+"0/a", 500) || r.Exceeded() {
		t.Fatal("the files of another attempt count")
	}
	if fits(t, s, own+".parts/b", 41) || !r.Exceeded() {
		t.Error("the attempt has written 101 bytes")
	}
	if err := s.FS().RemoveAll(own); err != nil || !fits(t, s, own+"/c", 100) {
		t.Errorf("removed files count: %v", err)
	}
}
