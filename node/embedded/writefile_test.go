package embedded

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/storage/vfs"
)

func TestACompleteFileIsMovedToItsName(t *testing.T) {
	from, to := filepath.Join(t.TempDir(), "result"), filepath.Join(t.TempDir(), "new", "rows.csv")
	move := func(text string, replace bool) (bool, error) {
		t.Helper()
		if err := os.WriteFile(from, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		return moveFile(vfs.OS, from, to, replace)
	}
	expect := func(text string, mode fs.FileMode) {
		t.Helper()
		got, _ := os.ReadFile(to)
		entries, _ := os.ReadDir(filepath.Dir(to))
		info, err := os.Stat(to)
		if err != nil || string(got) != text || len(entries) != 1 || info.Mode().Perm() != mode {
			t.Fatalf("the file has %q, and its directory %v: %v", got, entries, err)
		}
	}
	if moved, err := move("first", false); !moved || err != nil {
		t.Fatal(moved, err)
	}
	if err := os.Chmod(to, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := move("second", false); err == nil {
		t.Fatal("a file was replaced")
	}
	expect("first", 0o600)
	if moved, err := move("third", true); !moved || err != nil {
		t.Fatal(moved, err)
	}
	expect("third", 0o600)

	groups, _ := os.Getgroups()
	becomesOther := func(group int) bool { return group != os.Getegid() && os.Chown(filepath.Dir(to), -1, group) == nil }
	hasOtherGroup := slices.ContainsFunc(append(groups, os.Getegid()+1), becomesOther)
	before, _ := vfs.OS.Inherited(filepath.Dir(to))
	if err := os.Chmod(filepath.Dir(to), 0o755|fs.ModeSetgid); err != nil {
		t.Fatal(err)
	}
	if after, _ := vfs.OS.Inherited(filepath.Dir(to)); !hasOtherGroup && after == before {
		return // files always get the group of their directory here, and the user has only one
	}
	if moved, err := move("fourth", true); moved || err != nil {
		t.Fatalf("a file was moved to a directory whose group it would not get: %v", err)
	}
}
