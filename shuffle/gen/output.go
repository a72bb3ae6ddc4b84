package gen

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// fileName returns the final name of a file. Until all files are complete, the name also has tmpSuffix.
func fileName(file int) string { return fmt.Sprintf("part-%05d.parquet", file) }

const tmpSuffix = ".tmp"

// output is the directory with the files.
type output struct {
	fs    vfs.FS
	dir   string
	owned bool // created by this process, and removed with the files after an error
	// names are the current names of the files written here; empty for a file that does not exist. Each is set by the
	// worker that writes the file, and read after the workers have ended. Other files in the directory are not removed:
	// another process may have found the directory empty at the same time.
	names []string
}

// openOutput creates the directory, or checks that it is empty.
func openOutput(fsys vfs.FS, dir string, files int) (*output, error) {
	missing, err := CheckOutput(fsys, dir)
	if err != nil {
		return nil, err
	}
	if missing {
		if err := vfs.MkdirAll(fsys, dir); err != nil {
			return nil, fmt.Errorf("--out %s: creating the directory: %w", dir, err)
		}
	}
	return &output{fs: fsys, dir: dir, names: make([]string, files), owned: missing}, nil
}

// CheckOutput returns an error unless a directory is empty or missing, and reports whether it is missing.
func CheckOutput(fsys vfs.FS, dir string) (missing bool, err error) {
	entries, err := fsys.ReadDir(dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return true, nil
	case err != nil:
		return false, fmt.Errorf("--out %s: %w", shown(dir), err)
	case len(entries) > 0:
		return false, fmt.Errorf("--out %s: %w: it holds %s; remove what is there or name another directory",
			shown(dir), ErrNotEmpty, entries[0].Name())
	}
	return false, nil
}

// shown returns the name of an output as the user writes it.
func shown(dir string) string {
	if u, ok := storage.FromPath(dir); ok {
		return u.String()
	}
	return dir
}

func (out *output) path(file int) string { return filepath.Join(out.dir, fileName(file)) }

// write writes one file under its temporary name.
func (out *output) write(ctx context.Context, w *worker, spec fileSpec) (size int64, err error) {
	name := out.path(spec.index) + tmpSuffix
	f, err := out.fs.CreateNew(name)
	if err != nil {
		return 0, err
	}
	out.names[spec.index] = name
	defer func() {
		if cerr := f.Close(); cerr != nil {
			err = errors.Join(err, cerr)
		}
		if err != nil {
			err = fmt.Errorf("writing %s: %w", name, err)
		}
	}()
	return w.write(ctx, f, spec)
}

// publish renames all files to their final names, in order.
func (out *output) publish() error {
	for i, tmp := range out.names {
		if err := out.fs.Rename(tmp, out.path(i)); err != nil {
			return fmt.Errorf("renaming %s: %w", tmp, err)
		}
		out.names[i] = out.path(i)
	}
	return nil
}

// discard removes every written file, and the directory if this process created it.
func (out *output) discard() error {
	var errs []error
	for _, name := range out.names {
		if name != "" {
			errs = append(errs, out.fs.Remove(name))
		}
	}
	if out.owned {
		errs = append(errs, out.fs.Remove(out.dir))
	}
	return errors.Join(errs...)
}
