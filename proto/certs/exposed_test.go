package certs

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-engine/sluice/storage/vfs"
)

func TestAFileOfAKubernetesSecretIsNotExposed(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "token")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	check := func(change error, want bool) {
		t.Helper()
		info, err := os.Stat(path)
		if change != nil || err != nil || IsExposed(vfs.OS, path, info) != want {
			t.Fatalf("%v, %v; want exposed: %v", change, err, want)
		}
	}
	check(nil, false)
	check(os.Chmod(path, 0o444), true)
	check(os.Symlink(".", filepath.Join(dir, "..data")), false)
}
