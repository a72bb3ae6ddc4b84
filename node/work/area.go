package work

import (
	"cmp"
	"context"
	"log/slog"
	"path"
	"path/filepath"
	"runtime"
	"strings"
	"sync"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/rows"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/process"
	"github.com/sluice-engine/sluice/shuffle/losers"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/scratch"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// searchOptions returns the resources for finding the losing rows of a job, whose files fsys opens. The caller must
// call the function after the search, which removes its temporary files.
func (w *Work) searchOptions(ctx context.Context, fsys vfs.FS, spec *model.JobSpec) (losers.Options, func() error) {
	a := &area{create: func() (losers.Place, func() error, error) {
		if inspect.OnCluster(ctx) {
			// Without a directory next to the output the coordinator compares the keys alone, which is only slower.
			if place, remove, ok := w.sharedArea(ctx, spec); ok {
				return place, remove, nil
			}
		}
		if w.Scratch == nil {
			return ownArea(nil)
		}
		return scratchArea(w.Scratch)
	}}
	// On a coordinator, keys go to the disk early, so that many plans can run at a time.
	return losers.Options{FS: fsys, Threads: w.Threads, MemoryBytes: cmp.Or(w.Memory/2, core.PlanBytes), Area: a.place,
		LossBytes: w.LossBytes, ScratchBytes: int64(spec.MaxScratch)}, a.close
}

// dryRunSearch returns the resources for finding the losing rows of a job that does not run. It writes only to the
// first of tempDirs, or to the default, and only if the keys exceed a quarter of the memory limit. The caller must call
// the function after the search.
func dryRunSearch(fsys vfs.FS, memory int64, tempDirs ...string) (losers.Options, func() error) {
	a := &area{create: func() (losers.Place, func() error, error) { return ownArea(tempDirs) }}
	return losers.Options{FS: fsys, Threads: runtime.GOMAXPROCS(0), MemoryBytes: memory / 2, Area: a.place}, a.close
}

// area creates the directory of a search when that is needed.
type area struct {
	create func() (_ losers.Place, remove func() error, _ error)

	mu      sync.Mutex // guards the following fields; held while the directory is created or removed
	tried   bool
	created losers.Place
	remove  func() error
	err     error
}

// place implements losers.Area.
func (a *area) place(context.Context) (losers.Place, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.tried {
		a.tried = true
		a.created, a.remove, a.err = a.create()
		a.created.Remove = a.close
	}
	return a.created, a.err
}

// close removes the directory. The next call of place creates another one.
func (a *area) close() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	remove := a.remove
	a.remove, a.tried = nil, false
	if remove == nil {
		return nil
	}
	return remove()
}

// sharedArea creates a directory next to the output, which `sluice gc` removes if this process dies. ok is false for a
// table in a catalog, and if the place is not permitted.
func (w *Work) sharedArea(ctx context.Context, spec *model.JobSpec) (_ losers.Place, remove func() error, ok bool) {
	out, err := storage.Absolute(spec.Out)
	if _, inCatalog := spec.InCatalog(spec.Out); inCatalog || err != nil {
		return losers.Place{}, nil, false
	}
	if u, isURL := storage.FromPath(out); isURL { // w.FS guards only local paths
		u.Key = path.Join(publish.AboveValues("/"+strings.Trim(u.Key, "/")), publish.RowsPrefix)[1:]
		if !w.Guard.Allows(u.String()) {
			return losers.Place{}, nil, false
		}
	}
	d, err := rows.Create(ctx, w.FS, w.Stores, out, publish.ThisProcess())
	if err != nil {
		return losers.Place{}, nil, false
	}
	remove = func() error { return d.Remove(context.WithoutCancel(ctx)) }
	if d.Conceal(ctx) != nil {
		_ = remove() // it is empty, and gc removes it otherwise
		return losers.Place{}, nil, false
	}
	return losers.Place{FS: w.Files(ctx), Dir: d.Path, Shared: true}, remove, true
}

// scratchArea creates a directory on the disk of a scratch space that has the most room.
func scratchArea(space *scratch.Space) (_ losers.Place, remove func() error, _ error) {
	name := "search-" + scratch.RandomName()
	r, err := space.Reserve(name, 0)
	if err != nil {
		return losers.Place{}, nil, noArea(err)
	}
	defer r.Release()
	place := losers.Place{FS: space.FS(), Dir: filepath.Join(r.Dir(), name)}
	if err := place.FS.MkdirPrivate(place.Dir); err != nil {
		return losers.Place{}, nil, noArea(err)
	}
	return place, func() error { return place.FS.RemoveAll(place.Dir) }, nil
}

// ownArea opens a scratch space for one search. It also removes those of processes that were killed.
func ownArea(tempDirs []string) (_ losers.Place, remove func() error, _ error) {
	dir := process.DefaultTempDir()
	if len(tempDirs) > 0 {
		dir = tempDirs[0]
	}
	dir, err := filepath.Abs(dir)
	if err != nil {
		return losers.Place{}, nil, noArea(err)
	}
	space, err := scratch.Open(scratch.Config{FS: vfs.OS, Kind: "search", Dirs: []scratch.Dir{{Path: dir}},
		Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		return losers.Place{}, nil, noArea(err)
	}
	space.Sweep()
	place, _, err := scratchArea(space)
	return place, space.Close, err
}

func noArea(err error) error {
	return model.Failf(model.ReasonUser, "the keys of the rows do not fit into memory, and no temporary directory can be "+
		"created for them: %w", err)
}
