package storage_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
)

// inFolders returns the keys of some files in each of some folders, whose names have a number.
func inFolders(folder string, folders, files int) (keys []string) {
	for _, dir := range numbered(folder, folders) {
		keys = append(keys, numbered(dir+"/%05d.parquet", files)...)
	}
	return keys
}

// TestBudgetsOfFindingFiles counts requests and round trips. A page has 100 keys.
func TestBudgetsOfFindingFiles(t *testing.T) {
	var hours []string
	for day := range 10 {
		hours = append(hours, inFolders(fmt.Sprintf("in/2026/%02d/%%02d", day), 24, 1)...)
	}
	ignored := slices.Concat(inFolders("in/_temporary/%03d", 100, 50), inFolders("in/day=%d", 3, 1))
	for _, c := range []struct {
		name, input  string
		flat         bool // the store cannot begin a listing after a key
		keys         []string
		files        int
		lists, trips int64
	}{
		{"hours", "in/", true, hours, 240, 3, 3},
		{"one folder", "in/", true, inFolders("in/%d", 1, 1000), 1000, 15, 15},
		{"no folder", "in/", true, numbered("in/%04d.parquet", 1000), 1000, 10, 10},
		{"many small folders", "in/", true, inFolders("in/user=%04d", 2000, 2), 4000, 130, 40},
		{"large folders", "in/", true, inFolders("in/day=%02d", 16, 300), 4800, 60, 9},
		{"a large ignored folder", "in/", true, ignored, 3, 100, 20},
		{"numbered files", "in/", false, numbered("in/%04d.parquet", 500), 500, 15, 3},
		{"a directory without a slash", "in", false, numbered("in/%d.parquet", 5), 5, 1, 1},
		{"a pattern", "in/2026-*", false, inFolders("in/2026-%02d", 60, 1), 60, 62, 3},
	} {
		synctest.Test(t, func(t *testing.T) {
			store := &memstore.Store{PageSize: 100, Directories: c.flat}
			fill(t, store, c.keys, func(string) []byte { return []byte("x") })
			store.Latency = time.Second
			b := bucket(t, store, nil)
			began := time.Now()
			// Nothing is wanted, so a key that is listed twice is counted twice.
			found, err := b.FindSome(t.Context(), c.input, func(o storage.Info) bool { return storage.Hidden(o.Key) })
			if err != nil || found.Unwanted != int64(c.files) {
				t.Errorf("%s: %d files and %v, want %d", c.name, found.Unwanted, err, c.files)
			}
			if lists, trips := b.Counts().List, int64(time.Since(began)/store.Latency); lists > c.lists || trips > c.trips {
				t.Errorf("%s: %d listings in %d round trips, want at most %d in %d", c.name, lists, trips, c.lists, c.trips)
			}
		})
	}
}
