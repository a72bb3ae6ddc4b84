package protection

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// atOnce limits concurrent operations on files, which mostly wait for the storage.
const atOnce = 64

// accessOf returns nil for "", and for a file that is missing, which the commit reports.
func accessOf(fsys vfs.FS, name string) (*vfs.Access, error) {
	if name == "" {
		return nil, nil
	}
	access, err := fsys.Access(name)
	switch {
	case errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ENOTDIR):
		return nil, nil
	case err != nil:
		return nil, err
	}
	return &access, nil
}

// narrowest is vfs.Access.Narrowest for values that may be nil.
func narrowest(a, b *vfs.Access) *vfs.Access {
	if a == nil || b == nil {
		return cmp.Or(a, b)
	}
	return new(a.Narrowest(*b))
}

// Narrowest returns the access for the rows of some files; nil if none exists.
func Narrowest(ctx context.Context, fsys vfs.FS, files []string) (all *vfs.Access, _ error) {
	groups := map[int][]string{}
	for i, name := range files {
		groups[i%atOnce] = append(groups[i%atOnce], name)
	}
	found, err := narrowestOfEach(ctx, fsys, groups)
	for i := range len(groups) {
		all = narrowest(all, found[i])
	}
	return all, err
}

// narrowestOfEach returns Narrowest for groups of files.
func narrowestOfEach[K comparable](ctx context.Context, fsys vfs.FS, groups map[K][]string) (map[K]*vfs.Access, error) {
	keys := slices.Collect(maps.Keys(groups))
	found := make([]*vfs.Access, len(keys))
	err := parallel.Each(ctx, atOnce, len(keys), func(i int) error {
		for _, name := range groups[keys[i]] {
			access, err := accessOf(fsys, name)
			if err != nil {
				return err
			}
			found[i] = narrowest(found[i], access)
		}
		return nil
	})
	all := make(map[K]*vfs.Access, len(keys))
	for i, key := range keys {
		all[key] = found[i]
	}
	return all, err
}

// isRefusal reports whether this process, or the file system, cannot change the access of a file.
func isRefusal(err error) bool {
	return errors.Is(err, fs.ErrPermission) || errors.Is(err, errors.ErrUnsupported) || errors.Is(err, unix.EINVAL)
}

// setAccess accepts a file that cannot be changed only if it has no further readers. It can belong to the user of an
// executor.
func setAccess(fsys vfs.FS, name string, want vfs.Access) error {
	refusal := fsys.SetAccess(name, want)
	if !isRefusal(refusal) {
		return refusal
	}
	have, err := fsys.Access(name)
	if err != nil || have.Narrowest(want).Readers(nil) == have.Readers(nil) {
		return err
	}
	return model.Failf(model.ReasonUser, "more users could read the new files than the old ones, and their permissions "+
		"cannot be changed (%w): run the coordinator and its executors as one user, or the job without a cluster", refusal)
}
