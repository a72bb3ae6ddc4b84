package vfs

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"golang.org/x/sys/unix"
)

func TestMkdirAllSyncsTheNamesThatItCreates(t *testing.T) {
	top := t.TempDir()
	var mu sync.Mutex
	var synced []string
	fsys := Simulated(func(call Call, names ...string) error {
		mu.Lock()
		defer mu.Unlock()
		if call == CallSyncDir {
			synced = append(synced, names[0])
		}
		return nil
	})
	for _, c := range []struct {
		dir  string
		want []string
	}{
		{"/a/b/c/", []string{top, top + "/a", top + "/a/b"}},
		{"/a/b", nil},
		{"/a/d", []string{top + "/a"}},
	} {
		synced = nil
		err := MkdirAll(fsys, top+c.dir)
		slices.Sort(synced)
		if _, missing := os.Stat(top + c.dir); err != nil || missing != nil || !slices.Equal(synced, c.want) {
			t.Errorf("%s: synced %q (%v, %v), want %q", c.dir, synced, err, missing, c.want)
		}
	}
}

func TestMkdirAllLeavesNoDirectoryThatItCannotSync(t *testing.T) {
	top := t.TempDir()
	fsys := Simulated(func(call Call, names ...string) error {
		if call == CallSyncDir && names[0] == top {
			return unix.EIO
		}
		return nil
	})
	err := MkdirAll(fsys, filepath.Join(top, "a", "b"))
	if left, _ := os.ReadDir(top); !errors.Is(err, unix.EIO) || len(left) > 0 {
		t.Errorf("got %v and the directories %v, want the error and none", err, left)
	}
}
