package embedded

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"syscall"

	"github.com/sluice-engine/sluice/dataset/protection"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/process"
	"github.com/sluice-engine/sluice/node/work"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/scratch"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// writeFile calls write with a new file, which gets the name to when it is complete and durable. An existing file with
// this name is an error, unless it is to be replaced: then the new file has its owner and permissions.
func writeFile(fsys vfs.FS, to string, replace bool, write func(io.Writer) error) error {
	if err := vfs.MkdirAll(fsys, filepath.Dir(to)); err != nil {
		return err
	}
	tmp := hiddenName(to)
	create := fsys.CreateNew
	if _, err := fsys.Stat(to); err == nil { // another user who opened the file now could read it later
		create = fsys.CreatePrivate
	}
	f, err := create(tmp)
	if err != nil {
		return err
	}
	if replace {
		if err := protection.Succeed(fsys, tmp, to); err != nil {
			return errors.Join(err, f.Close(), fsys.Remove(tmp))
		}
	}
	return completeFile(fsys, f, tmp, to, replace, write)
}

// moveFile is writeFile for a file that exists under another name. moved is false if it cannot be renamed, so that the
// caller must copy it.
func moveFile(fsys vfs.FS, from, to string, replace bool) (moved bool, err error) {
	tmp := hiddenName(to)
	dir := filepath.Dir(to)
	if vfs.MkdirAll(fsys, dir) != nil || !canMove(fsys, filepath.Dir(from), dir) {
		return false, nil //nolint:nilerr // the copy reports the error if it has the same cause
	}
	if replace { // while no other user can reach the file
		if err := protection.Succeed(fsys, from, to); err != nil {
			return true, err
		}
	}
	if fsys.Rename(from, tmp) != nil {
		return false, nil //nolint:nilerr // likewise
	}
	f, err := fsys.Open(tmp)
	if err != nil {
		return true, errors.Join(err, fsys.Remove(tmp))
	}
	return true, completeFile(fsys, f, tmp, to, replace, func(io.Writer) error { return nil })
}

// canMove reports whether a file of one directory can be renamed to another, and then has the group and the permissions
// of a file that was created there. The second directory need not exist yet.
func canMove(fsys vfs.FS, from, to string) bool {
	describe := func(dir string) (string, error) {
		info, err := fsys.Stat(dir)
		if err != nil {
			return "", err
		}
		st, ok := info.Sys().(*syscall.Stat_t)
		if !ok {
			return "", errors.ErrUnsupported
		}
		inherited, err := fsys.Inherited(dir)
		return fmt.Sprint(st.Dev, " ", inherited), err
	}
	there, err := describe(to)
	if errors.Is(err, fs.ErrNotExist) && filepath.Dir(to) != to {
		return canMove(fsys, from, filepath.Dir(to))
	}
	here, errHere := describe(from)
	return err == nil && errHere == nil && here == there
}

// hiddenName returns an unused name next to a file, which readers of the directory skip.
func hiddenName(file string) string {
	dir, name := filepath.Split(file)
	return filepath.Join(dir, "."+name+"."+scratch.RandomName()+".tmp")
}

// completeFile calls write with the open file tmp, syncs and closes it, and gives it the name to.
func completeFile(fsys vfs.FS, f vfs.File, tmp, to string, replace bool, write func(io.Writer) error) (err error) {
	if err = write(f); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = place(fsys, tmp, to, replace)
	}
	if err != nil {
		return errors.Join(err, fsys.Remove(tmp))
	}
	return fsys.SyncDir(filepath.Dir(to))
}

// place renames a complete file. Without replace, no other file is replaced that was created in the meantime, if the
// file system has links.
func place(fsys vfs.FS, from, to string, replace bool) error {
	if !replace {
		if fsys.Link(from, to) == nil {
			return fsys.Remove(from)
		}
		if err := checkFile(fsys, to, replace); err != nil {
			return err
		}
	}
	return fsys.Rename(from, to)
}

// checkFile returns an error if writeFile cannot create a file, or replace one, at a path.
func checkFile(fsys vfs.FS, path string, replace bool) error {
	info, err := fsys.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case info.IsDir():
		return isDirectory(path)
	case !info.Mode().IsRegular():
		return model.Failf(model.ReasonConflict,
			"output %s is a device or a pipe, which a file would replace: use `sluice query ... --out - >%s`", path, path)
	case !replace:
		return fileExists(path)
	}
	return nil
}

func isDirectory(path string) error {
	return model.Failf(model.ReasonConflict,
		"output %s is a directory: name a file; `sluice repartition` and `sluice query` write directories without --single-file", path)
}

func fileExists(path string) error {
	return model.Failf(model.ReasonConflict,
		"output %s exists: choose another name, or use --mode overwrite to replace it", path)
}

// withObject calls use with the bucket and the key of a URL, and returns the number of its requests.
func withObject(ctx context.Context, url string, use func(*storage.Bucket, string) error) (model.StoreUse, error) {
	u, err := storage.ParseURL(url)
	if err != nil {
		return model.StoreUse{}, err
	}
	set := process.OpenStores(work.CollectMemory)
	b, err := set.Output(ctx, u)
	if err == nil {
		err = use(b, u.Key)
	}
	return set.Counts().Use(), errors.Join(err, set.Close())
}

// checkObject is checkFile for an object.
func checkObject(ctx context.Context, b *storage.Bucket, key string, replace bool) error {
	if key == "" {
		return isDirectory(b.URL(key))
	}
	hasFiles, err := b.HasName(ctx, key+"/", "", func(string) bool { return true })
	switch {
	case hasFiles:
		return isDirectory(b.URL(key))
	case err != nil && !storage.IsForbidden(err): // the right to write one object does not include listings
		return err
	case replace:
		return nil
	}
	if _, err = b.Stat(ctx, key); err == nil {
		return fileExists(b.URL(key))
	}
	if storage.IsKind(err, storage.NotFound) {
		return nil
	}
	return err
}
