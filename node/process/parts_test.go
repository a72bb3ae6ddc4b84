package process

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-engine/sluice/storage/scratch"
	"github.com/sluice-engine/sluice/storage/vfs"
)

func TestUnsentPartsCountAsScratch(t *testing.T) {
	space, err := scratch.Open(scratch.Config{FS: vfs.OS, Kind: "run", Log: slog.Default(),
		Dirs: []scratch.Dir{{Path: t.TempDir(), Limit: 160}}})
	if err != nil {
		t.Fatal(err)
	}
	defer space.Close()
	s := &partFiles{fs: space.FS(), space: space, dir: filepath.Join(space.Dirs()[0], "attempt.parts")}
	pieces := [][]byte{[]byte("abcd"), []byte("ef")}
	kept, err := s.Keep(pieces)
	if err != nil {
		t.Fatal(err)
	}
	got := make([]byte, 3)
	if _, err := kept.ReadAt(got, 2); err != nil || string(got) != "cde" || space.Used() != 6 {
		t.Errorf("read %q with %d bytes of scratch, %v", got, space.Used(), err)
	}

	if _, err := space.Reserve("other", 160); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Keep(pieces); !errors.Is(err, errNoRoom) {
		t.Errorf("parts take more than their share of reserved space: %v", err)
	}
	if err := errors.Join(kept.Close(), s.close()); err != nil || space.Used() != 0 {
		t.Errorf("%d bytes of scratch are left, %v", space.Used(), err)
	}
	if _, err := s.Keep(pieces); err == nil {
		t.Error("a part was kept after the attempt")
	}
	if _, err := os.Stat(s.dir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the directory is left: %v", err)
	}
}

func TestReadingGrowsWithMemoryAndThreads(t *testing.T) {
	for _, c := range []struct{ mib, threads, aheadMiB, requests int }{
		{256, 32, 16, 256}, {12 << 10, 2, 512, 256}, {12 << 10, 32, 1536, 256}, {256 << 10, 128, 6144, 1024},
	} {
		cfg := storeConfig(int64(c.mib)<<20, c.threads)
		if cfg.AheadBytes>>20 != int64(c.aheadMiB) || cfg.MaxInFlight != c.requests ||
			cfg.UploadParallel >= cfg.StartInFlight {
			t.Errorf("%+v: the configuration is %+v", c, cfg)
		}
	}
}
