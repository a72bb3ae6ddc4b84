package smallfile

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// disk is the file system of a store.
type disk struct{ store *Store }

func infoOfFile(info fs.FileInfo) Info {
	return Info{Size: info.Size(), Modified: info.ModTime(), Version: fmt.Sprint(info.Size(), info.ModTime().UnixNano())}
}

func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// open opens the file before it asks for its time, because an NFS client requests times from the server only on open.
func (d disk) open(_ context.Context, name string) (Reader, Info, error) {
	return d.openFile(name)
}

func (d disk) openFile(name string) (vfs.File, Info, error) {
	f, err := d.store.FS.Open(name)
	if err != nil {
		return nil, Info{}, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, Info{}, errors.Join(err, f.Close())
	}
	return f, infoOfFile(info), nil
}

func (d disk) read(_ context.Context, name string, maxBytes int64) (data []byte, version string, err error) {
	f, info, err := d.openFile(name)
	if err != nil {
		return nil, "", err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if info.Size > maxBytes {
		return nil, "", &fs.PathError{Op: "read", Path: name, Err: errors.New("file is larger than the limit")}
	}
	data = make([]byte, info.Size)
	if _, err := io.ReadFull(f, data); err != nil {
		return nil, "", &fs.PathError{Op: "read", Path: name, Err: err}
	}
	return data, info.Version, nil
}

func (d disk) files(ctx context.Context, dir, prefix string) ([]Entry, error) {
	all, err := d.entries(ctx, dir)
	return slices.DeleteFunc(all, func(e Entry) bool { return e.Type.IsDir() || !strings.HasPrefix(e.Name, prefix) }), err
}

func (d disk) filesAfter(ctx context.Context, dir, prefix, after string) ([]Entry, error) {
	all, err := d.files(ctx, dir, prefix)
	return slices.DeleteFunc(all, func(e Entry) bool { return e.Name <= after }), err
}

func (d disk) entries(_ context.Context, dir string) ([]Entry, error) {
	found, err := d.store.FS.ReadDir(dir)
	all := make([]Entry, len(found))
	for i, e := range found {
		all[i] = Entry{Name: e.Name(), Type: e.Type(), info: func() (Info, error) {
			info, err := e.Info()
			if err != nil {
				return Info{}, err
			}
			return infoOfFile(info), nil
		}}
	}
	return all, ignoreMissing(err)
}

func (d disk) tree(ctx context.Context, dir string) (files []Entry, _ error) {
	for todo := []string{""}; len(todo) > 0 && ctx.Err() == nil; todo = todo[1:] {
		found, err := d.entries(ctx, filepath.Join(dir, todo[0]))
		if err != nil {
			return nil, err
		}
		for _, e := range found {
			e.Name = filepath.Join(todo[0], e.Name)
			if e.Type.IsDir() {
				todo = append(todo, e.Name)
			} else {
				files = append(files, e)
			}
		}
	}
	return files, context.Cause(ctx)
}

func (d disk) create(_ context.Context, name string, data []byte) error {
	return d.put(name, data, func(temp string) error {
		return errors.Join(d.store.FS.Link(temp, name), ignoreMissing(d.store.FS.Remove(temp)))
	})
}

func (d disk) write(ctx context.Context, name string, data []byte, _ string) (string, error) {
	return "", d.replace(ctx, name, data)
}

func (d disk) replace(_ context.Context, name string, data []byte) error {
	return d.put(name, data, func(temp string) error {
		if err := d.store.FS.Rename(temp, name); err != nil {
			return errors.Join(err, ignoreMissing(d.store.FS.Remove(temp)))
		}
		return nil
	})
}

// put writes and syncs a temporary file, calls place to give it its name, and syncs the directory.
func (d disk) put(name string, data []byte, place func(temp string) error) error {
	dir, base := filepath.Split(name)
	temp := name + ".tmp"
	if d.store.Temp != nil {
		temp = dir + d.store.Temp(base)
	} else if err := ignoreMissing(d.store.FS.Remove(temp)); err != nil {
		return err
	}
	if err := vfs.WriteTemporary(d.store.FS, temp, data); err != nil {
		return err
	}
	if err := place(temp); err != nil {
		return err
	}
	return d.store.FS.SyncDir(filepath.Dir(name))
}

func (d disk) touch(_ context.Context, name string, _ []byte, _ string) (string, error) {
	return "", d.store.FS.Touch(name)
}

func (d disk) remove(_ context.Context, names []string) error {
	errs := lists.Of(names, func(name string) error { return ignoreMissing(d.store.FS.Remove(name)) })
	return errors.Join(errs...)
}

func (d disk) removeEmpty(_ context.Context, dir string, levels int) error {
	for range levels {
		entries, err := d.store.FS.ReadDir(dir)
		if err != nil || len(entries) > 0 {
			return ignoreMissing(err)
		}
		if err := ignoreMissing(d.store.FS.Remove(dir)); err != nil {
			return err
		}
		dir = filepath.Dir(dir)
	}
	return nil
}
