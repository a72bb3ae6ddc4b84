package tableformat

import (
	"context"
	"strings"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// IsDelta reports whether an absolute path or a URL is the directory of a Delta table. It refuses a table that also has
// the signs of another format, or is located in another table: a commit would not change what that format lists.
func IsDelta(ctx context.Context, fsys vfs.FS, dir string) (bool, error) {
	return IsDeltaToRead(ctx, fsys, dir, func(Format) (bool, error) { return false, nil })
}

// IsDeltaToRead is IsDelta for a job that does not change the table. It accepts the signs of another format if derived
// reports that this format is generated from the Delta log. Otherwise the log may be the outdated one of the two.
func IsDeltaToRead(ctx context.Context, fsys vfs.FS, dir string, derived func(Format) (bool, error)) (bool, error) {
	f := newFinder(ctx, fsys)
	dir = strings.TrimSuffix(dir, "/")
	if is, err := f.has(dir, &signs[0]); !is || err != nil {
		return false, failedSearch(err)
	}
	for i := range signs[1:] {
		s := &signs[1+i]
		has, err := f.has(strings.TrimSuffix(join(dir, s.dir), "/"), s)
		if err != nil {
			return false, failedSearch(err)
		}
		if !has {
			continue
		}
		if accepted, err := derived(s.format); err != nil {
			return false, err
		} else if !accepted {
			return false, model.Failf(model.ReasonUser, "%s is a Delta table, and also %s: Sluice changes only tables of "+
				"one format, and reads such a table only if it has UniForm; use a program that keeps both current", dir,
				tableOf(s.format, dir))
		}
	}
	if !storage.IsURL(dir) {
		dir = Resolve(dir)
	}
	if above, ok := parent(dir); ok {
		if err := f.around(above); err != nil {
			return false, failedSearch(err)
		}
	}
	if len(f.found) > 0 {
		return false, model.Failf(model.ReasonUser,
			"the Delta table %s is located in %s, whose maintenance can remove its files: move it", dir, f.found[0])
	}
	return true, nil
}

// failedSearch returns the failure for an error of a search, or nil.
func failedSearch(err error) error {
	if err == nil {
		return nil
	}
	return model.AsFailure(err, model.ReasonIO)
}
