package tableformat

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// atOnce limits the directories that are examined concurrently. It is larger than the number of processors, because
// most of the time is spent waiting for storage.
const atOnce = 64

// maxNames limits the names of a directory in a bucket that are listed to find all signs at once: a page of a listing
// has as many. In a directory with a full page, each sign is requested by its prefix.
const maxNames = 1000

// Stores is a file system that can also find names in object stores.
type Stores interface {
	// HasName reports whether match accepts the name of an object or directory in a directory of a bucket. Only names
	// with the prefix are requested. The names of directories end with '/'.
	HasName(ctx context.Context, dir storage.URL, prefix string, match func(name string) bool) (bool, error)
	// Listed returns what is known from listing the inputs: the directories that were listed recursively, and the
	// hidden directories in them, such as _delta_log. All are URLs without '/' at the end.
	Listed() (dirs, hidden []string)
}

// finder searches for tables. It examines each directory once, and may not be used concurrently.
type finder struct {
	ctx   context.Context
	fs    vfs.FS
	asked map[string]bool
	found []Table
	// answers are shared with the finders that continue the same search.
	answers *answers
}

func newFinder(ctx context.Context, fsys vfs.FS) *finder {
	return &finder{ctx: ctx, fs: fsys, asked: map[string]bool{}, answers: &answers{}}
}

// again returns a finder that has found no table yet, and repeats no request of f.
func (f *finder) again() *finder {
	next := newFinder(f.ctx, f.fs)
	next.answers = f.answers
	return next
}

func (f *finder) add(t Table) {
	f.found = lists.AppendNew(f.found, t)
}

// around examines directories and all directories above them, and adds the tables to those that were found before.
func (f *finder) around(dirs ...string) error {
	var ask []string
	for _, dir := range dirs {
		for ok := true; ok && !f.asked[dir]; dir, ok = parent(dir) {
			f.asked[dir] = true
			ask = append(ask, dir)
		}
	}
	formats := make([]Format, len(ask))
	err := parallel.Each(f.ctx, atOnce, len(ask), func(i int) (err error) {
		formats[i], err = f.formatOf(ask[i])
		return err
	})
	if err != nil {
		return err
	}
	for i, format := range formats {
		if format != None {
			f.add(tableOf(format, ask[i]))
		}
	}
	return nil
}

// formatOf returns the format whose signs a directory has. A directory that cannot be read is treated as one without
// signs, because many processes have no permission to read the directories above their data. Where a store refuses the
// listing, each sign is still requested, because the rights may cover some folders of a table.
func (f *finder) formatOf(dir string) (Format, error) {
	names, all, err := f.names(dir)
	if err != nil {
		return None, err
	}
	return f.formatWith(dir, names, all)
}

// hasAmong reports whether a directory has a sign. names and all are the results of f.names.
func (f *finder) hasAmong(dir string, names []string, all bool, s *sign) (bool, error) {
	switch {
	case s.dir != "" && all && !slices.Contains(names, s.dir+"/"):
		return false, nil
	case s.dir != "":
		return f.has(join(dir, s.dir), s)
	case all:
		return slices.ContainsFunc(names, func(name string) bool { return s.shows(name, "") }), nil
	}
	return f.has(dir, s)
}

// signsAmong is hasAmong for each sign.
func (f *finder) signsAmong(dir string, names []string, all bool) ([]bool, error) {
	found := make([]bool, len(signs))
	return found, parallel.Each(f.ctx, len(signs), len(signs), func(i int) (err error) {
		found[i], err = f.hasAmong(dir, names, all, &signs[i])
		return err
	})
}

// formatWith returns the format of a directory with the names that f.names has returned.
func (f *finder) formatWith(dir string, names []string, all bool) (Format, error) {
	if all { // few signs need a request, or none
		for i := range signs {
			if ok, err := f.hasAmong(dir, names, all, &signs[i]); ok || err != nil {
				return signs[i].format, err
			}
		}
		return None, nil
	}
	found, err := f.signsAmong(dir, names, all)
	if i := slices.Index(found, true); i >= 0 && err == nil {
		return signs[i].format, nil
	}
	return None, err
}

// names returns the names in a directory; those of directories end with '/'. all is false if there are more, or if this
// process may not list the directory.
func (f *finder) names(dir string) (names []string, all bool, err error) {
	if u, remote := remoteURL(dir); remote {
		a, err := f.ask(u, nil)
		return a.names, !a.found && !a.refused, err
	}
	entries, err := f.fs.ReadDir(dir)
	if errors.Is(err, fs.ErrPermission) {
		return nil, false, nil
	}
	if err != nil && !absent(err) {
		return nil, false, err
	}
	for _, e := range entries {
		name, isDir := e.Name(), e.IsDir()
		// other links are not followed: their targets may be unavailable
		if e.Type()&fs.ModeSymlink != 0 && isPart(name+"/") {
			info, err := f.fs.Stat(filepath.Join(dir, name))
			if err != nil && !absent(err) && !errors.Is(err, unix.ELOOP) {
				return nil, false, err
			}
			isDir = err == nil && info.IsDir() // a link without a target shows no table
		}
		if isDir {
			name += "/"
		}
		names = append(names, name)
	}
	return names, true, nil
}

// has reports whether a directory, which may not exist, has a name that a sign accepts.
func (f *finder) has(dir string, s *sign) (bool, error) {
	if u, remote := remoteURL(dir); remote {
		a, err := f.ask(u, s)
		return a.found, err
	}
	if s.match(s.prefix + "/") { // the name is known, so it is found without permission to list the directory
		info, err := f.fs.Stat(filepath.Join(dir, s.prefix))
		if err != nil && !absent(err) {
			return false, err
		}
		return err == nil && info.IsDir(), nil
	}
	names, _, err := f.names(dir)
	return slices.ContainsFunc(names, s.match), err
}

// absent reports whether an error means that a directory does not exist, or that this process may not read it.
func absent(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) || errors.Is(err, unix.ENOTDIR) ||
		errors.Is(err, unix.ENAMETOOLONG)
}
