package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

func TestOnlyANewVolumeIsPrepared(t *testing.T) {
	const prepared = 0o770 | fs.ModeSetgid
	for content, want := range map[string]fs.FileMode{"": prepared, "lost+found": prepared, "mart": 0o700} {
		volume := filepath.Join(t.TempDir(), "volume")
		if err := os.MkdirAll(filepath.Join(volume, content), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := prepareVolume(volume, os.Getegid()); err != nil {
			t.Fatal(err)
		}
		if info, err := os.Stat(volume); err != nil || info.Mode()&^fs.ModeDir != want {
			t.Errorf("a volume with %q: %v, %v; want the mode %v", content, info, err, want)
		}
	}
}
