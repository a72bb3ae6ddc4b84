package publish

import (
	"errors"
	"path/filepath"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// names collects new names below a directory and makes them durable.
type names struct {
	fs      vfs.FS
	root    string
	dirs    map[string]bool // the directories with new names; nil if the barrier makes them durable
	barrier vfs.Barrier     // nil if the file system has none, or if durability is not requested
}

// newNames must be called before the first name is created. If forget is set, the content of the files is not made
// durable.
func newNames(fsys vfs.FS, root string, forget bool) (*names, error) {
	n := &names{fs: fsys, root: root, dirs: map[string]bool{root: true}}
	if forget {
		return n, nil
	}
	b, err := fsys.OpenBarrier(root)
	if err != nil && !errors.Is(err, errors.ErrUnsupported) {
		return nil, err
	}
	n.barrier = b
	return n, nil
}

// stopAt adds another directory that existed before. The directories above it have no new names, so they are not
// synced.
func (n *names) stopAt(dir string) { n.dirs[dir] = true }

// add records a new name, and the directories above it, which may be new as well.
func (n *names) add(path string) {
	if n.dirs == nil {
		return
	}
	before := len(n.dirs)
	for dir := filepath.Dir(path); !n.dirs[dir]; dir = filepath.Dir(dir) {
		n.dirs[dir] = true
	}
	if n.barrier != nil && n.barrier.Whole() && len(n.dirs) > before && n.barrier.Faster(int64(len(n.dirs))) {
		n.dirs = nil
	}
}

// sync makes the names durable.
func (n *names) sync() error {
	if n.dirs == nil {
		return n.barrier.Sync()
	}
	return vfs.SyncDirs(n.fs, n.root, func(syncDir func(string) error) error {
		var g parallel.Group
		g.SetLimit(atOnce)
		for dir := range n.dirs {
			g.Go(func() error { return syncDir(dir) })
		}
		return g.Wait()
	})
}

func (n *names) close() error {
	if n.barrier == nil {
		return nil
	}
	return n.barrier.Close()
}
