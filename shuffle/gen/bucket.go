package gen

import (
	"context"
	"io/fs"
	"strings"
	"sync"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// uploadBytes is the memory for the parts of all files that are being uploaded.
const uploadBytes = 64 << 20

// bucket is the file system for an output in an object store. It has only the operations that Events needs. A file is
// an upload, which becomes an object when it is renamed to its final name.
type bucket struct {
	vfs.FS
	ctx     context.Context
	out     *storage.Bucket
	buffers *storage.Buffers

	mu     sync.Mutex // guards staged
	staged map[string]*object
}

// Bucket returns the file system for an output with the name storage.URL.Path in a bucket. ctx applies to all requests
// except those that remove files.
func Bucket(ctx context.Context, out *storage.Bucket) vfs.FS {
	return &bucket{ctx: ctx, out: out, buffers: storage.NewBuffers(uploadBytes), staged: map[string]*object{}}
}

func keyOf(name string) string {
	u, _ := storage.FromPath(name)
	return u.Key
}

// ReadDir returns the objects below a directory.
func (b *bucket) ReadDir(name string) ([]fs.DirEntry, error) {
	prefix := keyOf(name)
	if prefix != "" {
		prefix = strings.TrimSuffix(prefix, "/") + "/"
	}
	objects, err := b.out.List(b.ctx, prefix)
	entries := make([]fs.DirEntry, len(objects))
	for i, o := range objects {
		entries[i] = entry{name: strings.TrimPrefix(o.Key, prefix)}
	}
	return entries, err
}

type entry struct {
	fs.DirEntry
	name string
}

func (e entry) Name() string { return e.name }

// CreateNew begins an upload.
func (b *bucket) CreateNew(name string) (vfs.File, error) {
	up, err := b.out.Stage(b.ctx, keyOf(strings.TrimSuffix(name, tmpSuffix)),
		storage.StageOptions{PartBytes: storage.PartBytes(0), Buffers: b.buffers})
	if err != nil {
		return nil, err
	}
	o := &object{up: up}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.staged[name] = o
	return o, nil
}

// Rename completes an upload.
func (b *bucket) Rename(from, _ string) error {
	b.mu.Lock()
	o := b.staged[from]
	b.mu.Unlock()
	if o == nil {
		return fs.ErrNotExist
	}
	_, err := b.out.Complete(b.ctx, o.sealed)
	if err == nil {
		b.mu.Lock()
		delete(b.staged, from)
		b.mu.Unlock()
	}
	return err
}

// Remove removes an upload or an object.
func (b *bucket) Remove(name string) error {
	ctx := context.WithoutCancel(b.ctx)
	b.mu.Lock()
	o := b.staged[name]
	delete(b.staged, name)
	b.mu.Unlock()
	if o != nil {
		return o.up.Discard(ctx)
	}
	return b.out.DeleteAll(ctx, []string{keyOf(name)})
}

// object is a file that is being uploaded. Close waits until all parts are stored.
type object struct {
	vfs.File
	up     *storage.Upload
	sealed storage.Staged
}

func (o *object) Write(p []byte) (int, error) { return o.up.Write(p) }

func (o *object) Close() (err error) {
	o.sealed, err = o.up.Seal()
	return err
}
