package e2e

import (
	"crypto/sha256"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// tree returns the names below a directory: the size of each file by its path, and 0 for directories, whose paths end
// with a slash. It returns nil for a directory that does not exist.
func tree(t *testing.T, root string) map[string]int64 {
	t.Helper()
	var found map[string]int64
	err := filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		if path == root && errors.Is(err, fs.ErrNotExist) {
			return fs.SkipAll
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil // removed since its directory was read, because a job is running
		}
		if err != nil {
			return err
		}
		if found == nil {
			found = map[string]int64{}
		}
		if path == root {
			return nil
		}
		name := strings.TrimPrefix(path, root+"/")
		if e.IsDir() {
			found[name+"/"] = 0
			return nil
		}
		info, err := e.Info()
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err == nil && !isDescription(info) {
			found[name] = info.Size()
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// isDescription reports whether a file is a part of the description of a dataset. Each commit replaces these files, so
// tree leaves them out.
func isDescription(file fs.FileInfo) bool {
	return strings.HasPrefix(file.Name()[1:], "sluice-about-") && file.Size() == 0
}

// contents returns a hash of every file below a directory, by path, so that two states of the directory can be
// compared.
func contents(t *testing.T, root string) map[string][sha256.Size]byte {
	t.Helper()
	found := map[string][sha256.Size]byte{}
	for name := range tree(t, root) {
		if strings.HasSuffix(name, "/") {
			found[name] = [sha256.Size]byte{}
			continue
		}
		text, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}
		found[name] = sha256.Sum256(text)
	}
	return found
}

// leftNothing checks that the job has removed its temporary files, both in its scratch directory and next to its
// output.
func (j job) leftNothing(t *testing.T) {
	t.Helper()
	for name := range tree(t, j.temp) {
		// An empty directory of the process may remain, but no files in it.
		if !strings.HasSuffix(name, "/") {
			t.Errorf("remains in --temp-dir: %s", name)
		}
	}
	j.leftNothingBeside(t)
}

// leftNothingBeside checks that no temporary files are next to the output.
func (j job) leftNothingBeside(t *testing.T) {
	t.Helper()
	entries, err := os.ReadDir(filepath.Dir(j.out))
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if !slices.Contains([]string{j.out, j.temp, j.receipt}, filepath.Join(filepath.Dir(j.out), e.Name())) {
			t.Errorf("remains next to the output: %s", e.Name())
		}
	}
}

// wroteNothing checks that the job has created neither an output nor temporary files.
func (j job) wroteNothing(t *testing.T) {
	t.Helper()
	if found := tree(t, j.out); found != nil {
		t.Errorf("the job failed but has created an output: %v", slices.Sorted(maps.Keys(found)))
	}
	j.leftNothing(t)
}

// dataFiles checks that an output contains only Parquet files, at the given depth of directories, and an empty
// _SUCCESS. It returns the sizes of the files by path.
func dataFiles(t *testing.T, out string, depth int) map[string]int64 {
	t.Helper()
	files := map[string]int64{}
	found := tree(t, out)
	if size, ok := found["_SUCCESS"]; !ok || size != 0 {
		t.Errorf("%s: want an empty _SUCCESS", out)
	}
	for name, size := range found {
		switch {
		case name == "_SUCCESS":
		case strings.HasSuffix(name, "/") && strings.Count(name, "/") <= depth:
		case strings.HasSuffix(name, ".parquet") && strings.Count(name, "/") == depth:
			files[name] = size
		default:
			t.Errorf("%s should not contain %s", out, name)
		}
	}
	return files
}

// directories returns the directories that contain data files.
func directories(files map[string]int64) map[string]int {
	found := map[string]int{}
	for name := range files {
		found[filepath.Dir(name)]++
	}
	return found
}
