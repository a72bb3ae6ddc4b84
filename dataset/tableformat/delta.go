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
	return newFinder(ctx, fsys).isDelta(dir, noneDerived)
}

func noneDerived(Format) (bool, error) { return false, nil }

// IsDeltaToRead is IsDelta for a job that does not change the table. It accepts the signs of another format if derived
// reports that this format is generated from the Delta log. Otherwise the log may be the outdated one of the two. The
// requests of Examine are not repeated.
func (in Input) IsDeltaToRead(ctx context.Context, fsys vfs.FS, dir string,
	derived func(Format) (bool, error)) (bool, error) {
	if in.finder == nil {
		return newFinder(ctx, fsys).isDelta(dir, derived)
	}
	return in.finder.again().isDelta(dir, derived)
}

// isDelta is IsDeltaToRead for a finder that has found no table yet.
func (f *finder) isDelta(dir string, derived func(Format) (bool, error)) (bool, error) {
	dir = strings.TrimSuffix(dir, "/")
	first, listed := f.answers.ofNames(dir)
	all := listed && !first.found && !first.refused
	if is, err := f.hasAmong(dir, first.names, all, &signs[0]); !is || err != nil {
		return false, failedSearch(err)
	}
	real := dir
	if !storage.IsURL(dir) {
		real = Resolve(dir)
	}
	var found []bool
	err := storage.Together(dir, func() (err error) {
		found, err = f.signsOf(dir)
		return err
	}, func() error {
		if above, ok := parent(real); ok {
			return f.around(above)
		}
		return nil
	})
	if err != nil {
		return false, failedSearch(err)
	}
	for i := 1; i < len(signs); i++ {
		if !found[i] {
			continue
		}
		if accepted, err := derived(signs[i].format); err != nil {
			return false, err
		} else if !accepted {
			return false, model.Failf(model.ReasonUser, "%s is a Delta table, and also %s: Sluice changes only tables of "+
				"one format, and reads such a table only if it has UniForm; use a program that keeps both current", dir,
				tableOf(signs[i].format, dir))
		}
	}
	if len(f.found) > 0 {
		return false, model.Failf(model.ReasonUser,
			"the Delta table %s is located in %s, whose maintenance can remove its files: move it", real, f.found[0])
	}
	return true, nil
}

// signsOf reports for each sign whether a directory has it.
func (f *finder) signsOf(dir string) ([]bool, error) {
	names, all, err := f.names(dir)
	if err != nil {
		return nil, err
	}
	return f.signsAmong(dir, names, all)
}

// failedSearch returns the failure for an error of a search, or nil.
func failedSearch(err error) error {
	if err == nil {
		return nil
	}
	return model.AsFailure(err, model.ReasonIO)
}
