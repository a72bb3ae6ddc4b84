// Package released builds the program of the last release from the history of the repository.
package released

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/sluice-engine/sluice/test/programs"
)

// Last is the commit of the newest release, 0.10.0.
const Last = "45fae5d1"

// building lets parallel tests wait for one build.
var building sync.Mutex

// Program returns the program of Last. It is built once and stored in sluice/released of the user's cache
// directory, which all checkouts share. The test is skipped if the program must be built and the history of this
// repository does not contain the commit.
func Program(t *testing.T, root string) string {
	t.Helper()
	root, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		t.Fatalf("released versions are stored in the user's cache directory: %v", err)
	}
	building.Lock()
	defer building.Unlock()
	built := filepath.Join(cache, "sluice", "released", "sluice-"+Last)
	if exec.Command(built, "version").Run() == nil { // a damaged file is replaced
		return built
	}
	source := t.TempDir()
	archive := filepath.Join(source, "source.tar")
	if out, err := in(root, "git", "archive", "-o", archive, Last); err != nil {
		t.Skipf("the history of this repository does not contain commit %s, a released version (git fetch --unshallow adds it): %v: %s",
			Last, err, out)
	}
	if out, err := in(source, "tar", "-xf", archive); err != nil {
		t.Fatalf("unpacking the released version: %v: %s", err, out)
	}
	if err := os.MkdirAll(filepath.Dir(built), 0o777); err != nil {
		t.Fatal(err)
	}
	// The program is built under another name and renamed, because other test runs may build it at the same time.
	fresh := fmt.Sprintf("%s.%d", built, os.Getpid())
	if err := programs.Build(source, fresh); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(fresh, built); err != nil {
		t.Fatal(err)
	}
	return built
}

// in runs a command in a directory.
func in(dir, name string, args ...string) (string, error) {
	cmd := exec.Command(name, args...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	return string(bytes.TrimSpace(out)), err
}
