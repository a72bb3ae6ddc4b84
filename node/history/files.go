package history

import (
	"context"
	"errors"
	"os"
	"path"
	"strings"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/scratch"
	"github.com/sluice-engine/sluice/storage/smallfile"
	"github.com/sluice-engine/sluice/storage/stores"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// files is the place of a history: a directory, or a prefix of a bucket. It has directories with files, and nothing
// below them. A missing file is fs.ErrNotExist, and a missing directory is empty. Methods may be called concurrently.
type files struct {
	store *smallfile.Store
	root  string // ends with '/'
}

// file is a file in a directory. Another content has another version.
type file struct {
	name    string
	version string
}

// maxFileBytes limits the files that are read. An index has about 500 bytes for each job of a day.
const maxFileBytes = 64 << 20

// temporary is the beginning of the names of incomplete files. The rest is random, because several processes may write
// the same file.
const temporary = ".tmp-"

func (f files) at(dir, name string) string { return f.root + path.Join(dir, name) }

func (f files) dirs(ctx context.Context) (names []string, err error) {
	entries, err := f.store.Entries(ctx, f.root)
	for _, e := range entries {
		if !e.Type.IsRegular() { // a link may lead to a directory
			names = append(names, e.Name)
		}
	}
	return names, err
}

func (f files) list(ctx context.Context, dir string) ([]file, error) {
	entries, err := f.store.Files(ctx, f.at(dir, ""), "")
	out := make([]file, len(entries))
	for i, e := range entries {
		out[i] = file{name: e.Name, version: e.ETag}
		if e.Name != indexFile { // the others are not changed
			continue
		}
		if info, err := e.Info(); err == nil { // else it was replaced, and the next list has its version
			out[i].version = info.Version
		}
	}
	return out, err
}

func (f files) read(ctx context.Context, dir, name string) (content []byte, version string, err error) {
	return f.store.Read(ctx, f.at(dir, name), maxFileBytes)
}

// write replaces a file at once, so that a reader sees the old or the new content. version is that of the old content,
// "" if there is none; see smallfile.IsChanged.
func (f files) write(ctx context.Context, dir, name string, content []byte, version string) error {
	if err := f.store.MakeDir(f.at(dir, "")); err != nil {
		return err
	}
	_, err := f.store.Write(ctx, f.at(dir, name), content, version)
	return err
}

// remove removes files, and then the directory if it is empty.
func (f files) remove(ctx context.Context, dir string, names []string) error {
	if err := f.store.Remove(ctx, lists.Of(names, func(name string) string { return f.at(dir, name) })...); err != nil {
		return err
	}
	return f.store.RemoveEmpty(ctx, f.at(dir, ""), 1)
}

// openFiles returns the files of a history, and the stores that the caller must close; nil for a directory.
func openFiles(place string) (f files, set *stores.Set, err error) {
	root, err := storage.Absolute(place)
	if err != nil {
		return f, nil, err
	}
	f.store = &smallfile.Store{FS: vfs.OS, Temp: func(string) string { return temporary + scratch.RandomName() }}
	if u, remote := storage.FromPath(root); remote {
		set = stores.New(stores.Options{Config: storage.Default()})
		f.store.Buckets, root = set, u.Path()
	}
	f.root = strings.TrimSuffix(root, "/") + "/"
	return f, set, nil
}

// exists returns an error if a directory with a history does not exist.
func exists(f files) error {
	if _, remote := storage.FromPath(f.root); remote {
		return nil
	}
	root := path.Clean(f.root)
	info, err := f.store.FS.Stat(root)
	if err == nil && !info.IsDir() {
		err = &os.PathError{Op: "open", Path: root, Err: errors.New("it is not a directory")}
	}
	return err
}
