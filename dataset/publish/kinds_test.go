package publish

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// kinds are file systems with different errors. out is the output directory.
var kinds = []struct {
	name    string
	inPlace bool // the output cannot be exchanged
	answer  func(out string) vfs.Answer
}{
	{"overlayfs, a directory of the image", true, func(out string) vfs.Answer {
		return func(call vfs.Call, names ...string) error {
			if (call == vfs.CallRename || call == vfs.CallExchange) && (names[0] == out || names[1] == out) {
				return unix.EXDEV
			}
			return nil
		}
	}},
	{"a mount point in another name space", true, func(out string) vfs.Answer {
		return func(call vfs.Call, names ...string) error {
			if (call == vfs.CallRename || call == vfs.CallExchange) && (names[0] == out || names[1] == out) {
				return unix.EBUSY
			}
			return nil
		}
	}},
	{"NFS", true, always(map[vfs.Call]error{vfs.CallExchange: unix.EINVAL, vfs.CallLockReadOnly: unix.EBADF})},
	{"SMB", true, always(map[vfs.Call]error{vfs.CallExchange: unix.EINVAL, vfs.CallSyncDir: unix.EINVAL,
		vfs.CallSetAccess: unix.EPERM})},
	{"FUSE", true, always(map[vfs.Call]error{vfs.CallExchange: unix.ENOSYS, vfs.CallSyncDir: unix.ENOSYS,
		vfs.CallLock: unix.ENOSYS})},
	{"no exchange", true, always(map[vfs.Call]error{vfs.CallExchange: unix.ENOTSUP})},
	{"an old kernel", true, always(map[vfs.Call]error{vfs.CallExchange: unix.ENOSYS})},
	{"directories are not synced", false, always(map[vfs.Call]error{vfs.CallSyncDir: unix.EPERM})},
	{"no locks", false, always(map[vfs.Call]error{vfs.CallLock: unix.ENOLCK})},
	{"another project's quota next to the output", true, func(out string) vfs.Answer {
		return func(call vfs.Call, names ...string) error {
			if call == vfs.CallRename && strings.HasPrefix(names[1], out) != strings.HasPrefix(names[0], out) {
				return unix.EXDEV
			}
			return nil
		}
	}},
}

func always(answers map[vfs.Call]error) func(string) vfs.Answer {
	return func(string) vfs.Answer {
		return func(call vfs.Call, _ ...string) error { return answers[call] }
	}
}

func TestEveryKindOfFileSystemIsPublishedTo(t *testing.T) {
	for _, k := range kinds {
		t.Run(k.name, func(t *testing.T) {
			for _, c := range crashCases {
				parent := memoryDir(t)
				out := filepath.Join(parent, "mart")
				if c.seeded {
					seed(t, out)
				} else if err := os.Mkdir(out, 0o777); err != nil {
					t.Fatal(err)
				}
				before := inode(t, out)
				w := &world{t: t, fs: vfs.Simulated(k.answer(out)), out: out, job: "j1"}
				if err := w.prepare(c.mode); err != nil {
					t.Fatal(err)
				}
				if c.mode == model.ModeCompact {
					w.args.Replacement.Files = w.args.Replacement.Files[1:]
				}
				if err := w.publish(); err != nil {
					t.Fatalf("%s: %v, want no error", c.mode, err)
				}
				if got := strings.ReplaceAll(tree(t, parent), "mart/", ""); got != c.after {
					t.Errorf("%s:\n%s\nwant:\n%s", c.mode, got, c.after)
				}
				whole := !c.seeded || c.mode == model.ModeOverwrite
				if same := inode(t, out) == before; same != (k.inPlace || !whole || !exchanges(t)) {
					t.Errorf("%s: the output is the same directory: %v", c.mode, same)
				}
			}
		})
	}
}

func inode(t *testing.T, path string) uint64 {
	t.Helper()
	var st unix.Stat_t
	if err := unix.Stat(path, &st); err != nil {
		t.Fatal(err)
	}
	return st.Ino
}

// The error occurs only after the commit point: before it, the directory could be exchanged.
func TestAnExchangeThatBecomesImpossible(t *testing.T) {
	parent := t.TempDir()
	out := filepath.Join(parent, "mart")
	seed(t, out)
	mounted := false
	w := &world{t: t, out: out, job: "j1", fs: vfs.Simulated(func(call vfs.Call, names ...string) error {
		if mounted && call == vfs.CallExchange && names[1] == out {
			return unix.EBUSY
		}
		return nil
	})}
	if err := w.prepare(model.ModeOverwrite); err != nil {
		t.Fatal(err)
	}
	mounted = true
	if err := w.publish(); err != nil {
		t.Fatal(err)
	}
	if got := strings.ReplaceAll(tree(t, parent), "mart/", ""); got != newTree {
		t.Errorf("got:\n%s\nwant:\n%s", got, newTree)
	}
}

// A network file system fails one call because another client has replaced a directory. The step is then repeated.
func TestEveryStepCanBeRepeatedAfterOneError(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	for _, inside := range []bool{false, true} {
		for failAt := int64(0); ; failAt++ {
			parent := memoryDir(t)
			out := filepath.Join(parent, "mart")
			seed(t, out)
			w := &world{t: t, fs: vfs.OS, out: out, job: "j1", inside: inside}
			if err := w.prepare(model.ModeOverwrite); err != nil {
				t.Fatal(err)
			}
			stale := &vfs.FaultFS{FS: vfs.OS, FailAt: failAt, Err: unix.ESTALE}
			p := &Publisher{FS: stale, CountRows: rowsOf}
			for _, s := range allSteps {
				_, err := p.Do(context.Background(), s, w.args)
				if err != nil && !errors.Is(err, unix.ESTALE) {
					t.Fatalf("%s: %v, want no error or ESTALE", s, err)
				}
				if err != nil {
					_, err = p.Do(context.Background(), s, w.args)
				}
				if err != nil {
					t.Fatalf("call %d: %s again: %v", failAt, s, err)
				}
			}
			if err := w.claim.End(); err != nil {
				t.Fatal(err)
			}
			if got := strings.ReplaceAll(tree(t, parent), "mart/", ""); got != newTree {
				t.Fatalf("call %d:\n%s", failAt, got)
			}
			if !stale.Fired() {
				break
			}
		}
	}
}

// A reader has a file of the old output open. The file system keeps the file under another name until it is closed.
func TestFilesThatAreDeletedWhileTheyAreOpen(t *testing.T) {
	needExchange(t)
	const kept = ".nfs000000000000002a00000001"
	parent := t.TempDir()
	out := filepath.Join(parent, "mart")
	seed(t, out)
	if err := os.WriteFile(filepath.Join(out, "type=a", kept), []byte("old"), 0o666); err != nil {
		t.Fatal(err)
	}
	open := true
	fsys := vfs.Simulated(func(call vfs.Call, names ...string) error {
		if open && call == vfs.CallRemove && filepath.Base(names[0]) == kept {
			return unix.EBUSY
		}
		return nil
	})
	w := &world{t: t, fs: fsys, out: out, job: "j1"}
	if err := w.prepare(model.ModeOverwrite); err != nil {
		t.Fatal(err)
	}
	if err := w.publish(); err != nil {
		t.Fatal(err)
	}
	if got := tree(t, out); got != newTree {
		t.Errorf("got:\n%s\nwant:\n%s", got, newTree)
	}
	side := filepath.Join(parent, "_sluice-j1.tmp")
	if got := tree(t, side); !strings.HasSuffix(got, kept+"=old") || strings.Contains(got, "\n") {
		t.Errorf("the side has:\n%s", got)
	}

	// The reader closes the file. Collect removes the directories around it.
	open = false
	if err := os.Remove(filepath.Join(side, "new", "type=a", kept)); err != nil {
		t.Fatal(err)
	}
	old := time.Now().Add(-time.Hour)
	if err := os.Chtimes(side, old, old); err != nil {
		t.Fatal(err)
	}
	if _, err := Collect(context.Background(), fsys, parent, Sweep{Job: "gc"}); err != nil {
		t.Fatal(err)
	}
	if there, err := exists(vfs.OS, side); err != nil || there {
		t.Errorf("%s stayed: %v", side, err)
	}
}

// NFSv4 locks a file exclusively only if it is open for writing. A claim whose lock was tested with a file open for
// reading would count as locked for ever.
func TestAKilledJobDoesNotBlockItsOutputOnNFS(t *testing.T) {
	out := filepath.Join(t.TempDir(), "mart")
	seed(t, out)
	nfs := vfs.Simulated(always(map[vfs.Call]error{vfs.CallExchange: unix.EINVAL, vfs.CallLockReadOnly: unix.EBADF})(out))
	first := &world{t: t, fs: nfs, out: out, job: "j1"}
	if err := first.prepare(model.ModeOverwrite); err != nil {
		t.Fatal(err)
	}
	second := &world{t: t, fs: nfs, out: out, job: "j2"}
	if err := second.prepare(model.ModeOverwrite); model.AsFailure(err, "").Reason != model.ReasonConflict {
		t.Fatalf("while the first job runs: %v", err)
	}
	if err := first.claim.Close(); err != nil { // releases the lock, as the end of the process does
		t.Fatal(err)
	}
	if err := second.prepare(model.ModeOverwrite); err != nil {
		t.Fatal(err)
	}
	if err := second.publish(); err != nil {
		t.Fatal(err)
	}
	if got := tree(t, filepath.Dir(out)); got != "mart/"+strings.ReplaceAll(newTree, "\n", "\nmart/") {
		t.Errorf("got:\n%s\nwant only the new files, in mart/", got)
	}
}
