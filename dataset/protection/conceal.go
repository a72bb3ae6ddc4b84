package protection

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/storage/filenames"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Conceal closes a directory of a job for the users who cannot read all of some files. It reports whether there were
// any. The files in the directory keep the access that they inherit, which is still needed if they are published. A
// directory of another user stays as it is.
func Conceal(ctx context.Context, fsys vfs.FS, dir string, files []string) (concealed bool, err error) {
	rows, err := Narrowest(ctx, fsys, files)
	if rows == nil || err != nil {
		return false, err
	}
	return ConcealRows(fsys, dir, *rows)
}

// ConcealRows is Conceal for the result of Narrowest.
func ConcealRows(fsys vfs.FS, dir string, rows vfs.Access) (concealed bool, err error) {
	have, err := fsys.Access(dir)
	if err != nil {
		return false, err
	}
	want, changed := have.Concealing(rows)
	if !changed {
		return false, nil
	}
	if err := fsys.SetAccess(dir, want); !isRefusal(err) {
		return true, err
	}
	return false, nil
}

// ConcealLike is Conceal for a directory that describes a whole output, and that all its writers need on each day. It
// is closed as far as the output is, and the directories above it up to their common parent. The first and the last
// file of the output close it further, unless one of them is public.
func ConcealLike(ctx context.Context, fsys vfs.FS, dir, out string) error {
	var like []string
	for up := out; !isBelow(dir, up); up = filepath.Dir(up) {
		like = append(like, up)
	}
	var ends []string
	for _, last := range []bool{false, true} {
		name, err := outermost(fsys, out, last)
		if err != nil {
			return err
		}
		access, err := accessOf(fsys, name)
		if err != nil {
			return err
		}
		if access == nil || access.IsPublic() {
			ends = nil
			break
		}
		ends = append(ends, name)
	}
	_, err := Conceal(ctx, fsys, dir, slices.Concat(like, ends))
	return err
}

func isBelow(name, dir string) bool {
	rel, err := filepath.Rel(dir, name)
	return err != nil || filepath.IsLocal(rel)
}

// outermost returns the first or the last data file below a directory, by name; "" if the directory on the way has
// none.
func outermost(fsys vfs.FS, dir string, last bool) (string, error) {
	entries, err := fsys.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return "", nil
	}
	isData := func(e fs.DirEntry) bool { return filenames.Of(e.Name(), e.IsDir()) == filenames.Data }
	entries = lists.Filter(entries, isData)
	if len(entries) == 0 {
		return "", err
	}
	e := entries[0]
	if last {
		e = entries[len(entries)-1]
	}
	if e.IsDir() {
		return outermost(fsys, filepath.Join(dir, e.Name()), last)
	}
	return filepath.Join(dir, e.Name()), nil
}
