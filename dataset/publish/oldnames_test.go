package publish

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// rewriteOld publishes type=a/old.parquet with other rows of the same size, as an upsert can.
func rewriteOld(t *testing.T, fsys vfs.FS, out string, inside bool) error {
	const uuid = "01234567-0123-0123-0123-0123456789ab"
	w := &world{t: t, fs: fsys, out: out, job: "j1", inside: inside,
		files: map[string]string{"type=a/" + model.RewrittenName("old.parquet", uuid, nil): "new"}}
	err := w.prepare(model.ModeCompact)
	if err == nil {
		old := w.args.Replacement.Files[1:]
		old[0].Fate = layout.Carried
		w.args.Replacement = layout.Replacement{Files: old, ChangesRows: true}
		w.args.Conf.UUID, w.args.ExpectedRows = uuid, int64(len("new"))
		err = w.publish()
	}
	if w.claim != nil {
		_ = w.claim.Close() // releases the lock, as the end of the process does
	}
	return err
}

func TestAFileKeepsItsNameAfterACrashAtEveryAction(t *testing.T) {
	testpart.Only(t, "guards")
	for _, inside := range []bool{false, true} {
		for _, rerun := range []bool{false, true} {
			root := memoryDir(t)
			for failAt, fired := int64(0), true; fired; failAt++ {
				parent := filepath.Join(root, "lake")
				out := filepath.Join(parent, "mart")
				seed(t, out)
				crash := &vfs.FaultFS{FS: vfs.OS, FailAt: failAt, Crash: true}
				if err := rewriteOld(t, crash, out, inside); err != nil && !errors.Is(err, vfs.ErrInjected) {
					t.Fatalf("crash at %d: %v", failAt, err)
				}
				fired = crash.Fired()
				if got := seen(t, out); strings.Count(got, "type=a/") != 1 {
					t.Fatalf("crash at %d: a reader sees\n%s", failAt, got)
				}
				want := map[string]bool{oldTree: fired, strings.TrimSuffix(oldTree, "old") + "new": true}
				if rerun { // the program that owns the name writes its day again
					if err := os.WriteFile(filepath.Join(out, "type=a/old.parquet"), []byte("rerun"), 0o666); err != nil {
						t.Fatal(err)
					}
					want = map[string]bool{strings.TrimSuffix(oldTree, "old") + "rerun": true}
				}
				withoutWaiting(t, func(t *testing.T) {
					if _, err := Collect(t.Context(), vfs.OS, parent, Sweep{Job: "gc"}); err != nil {
						t.Fatalf("crash at %d: gc: %v", failAt, err)
					}
				})
				if got := strings.ReplaceAll(tree(t, parent), "mart/", ""); !want[got] {
					t.Fatalf("crash at %d, inside %t, rerun %t: got\n%s", failAt, inside, rerun, got)
				}
				if err := os.RemoveAll(parent); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
}
