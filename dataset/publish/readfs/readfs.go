// Package readfs is a file system that also opens objects in buckets, by their URLs or the path form of a URL
// (storage.URL.Path), for code that reads local files.
package readfs

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"path"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/sluice-engine/sluice/dataset/publish/remote"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/meter"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/smallfile"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Buckets returns the bucket of a URL. *stores.Set implements it.
type Buckets = smallfile.Buckets

// window is the number of expected files that are fetched in advance. Each small object takes a round trip, so this is
// the number of concurrent round trips. The memory for fetched bytes is limited by the bucket.
const window = 256

// headBytes and footerBytes are fetched in advance from the beginning and the end of objects that are too large to be
// fetched as a whole: the first bytes identify the format, and the last ones are the footer of a Parquet file.
const (
	headBytes   = 16
	footerBytes = 64 << 10
)

// FS opens objects by their URLs and all other names in a local file system. It supports finding, opening and Stat for
// objects; all other operations return errors.ErrUnsupported.
type FS struct {
	vfs.FS  // for local paths
	ctx     context.Context
	buckets Buckets
	footers *semaphore.Weighted // see ReserveFooter

	mu      sync.Mutex              // guards the fields below; never held during a request
	known   map[string]storage.Info // by URL
	listing listing
	queue   []*storage.File // files that will be opened, in approximately this order; nil after they were opened
	place   map[string]int  // index in queue by URL
	begun   int             // number of files in queue whose fetching has begun
	kept    keptObjects
}

// New returns a file system. ctx applies to all requests. The file system must be closed if Prefetch was called.
func New(ctx context.Context, local vfs.FS, buckets Buckets) *FS {
	return &FS{FS: local, ctx: ctx, buckets: buckets, known: map[string]storage.Info{},
		footers: semaphore.NewWeighted(maxFooterBytes)}
}

// Know records the properties that an object had when the job was planned. The object is then opened without a request,
// and reading it fails if it has changed. For other objects, opening takes a request.
func (f *FS) Know(u storage.URL, info storage.Info) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.known[u.String()] = info
}

// Find implements parquet.Finder. It records the properties of the objects that it finds, as Know does.
func (f *FS) Find(ctx context.Context, input string) (found parquet.Listing, ours bool, err error) {
	return f.FindSome(ctx, input, nil)
}

// FindSome implements parquet.Finder.
func (f *FS) FindSome(ctx context.Context, input string,
	wanted func(parquet.Found) bool) (found parquet.Listing, ours bool, err error) {
	if !storage.IsURL(input) {
		return found, false, nil
	}
	u, err := storage.ParseURL(input)
	if err != nil {
		return found, true, err
	}
	b, err := f.buckets.Bucket(f.ctx, u)
	if err != nil {
		return found, true, err
	}
	var objects func(storage.Info) bool
	if wanted != nil {
		objects = func(o storage.Info) bool {
			return wanted(parquet.Found{Path: b.URL(o.Key), Size: o.Size, ModTime: o.ModTime, ETag: o.ETag})
		}
	}
	all, err := remote.FindSome(ctx, b, u.Key, objects)
	if err != nil {
		return found, true, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.listing.add(b, all)
	know := func(objects []storage.Found) []parquet.Found {
		files := make([]parquet.Found, len(objects))
		for i, o := range objects {
			url := b.URL(o.Key)
			f.known[url] = o.Info
			files[i] = parquet.Found{Path: url, RelPath: o.RelPath, Size: o.Size, ModTime: o.ModTime, ETag: o.ETag,
				Grows: o.Grows}
		}
		return files
	}
	return parquet.Listing{Files: know(all.Files), Empty: know(all.Empty), LeftOut: know(all.LeftOut),
		Unwanted: all.Unwanted}, true, nil
}

// Prefetch implements vfs.Prefetcher: while a file is used, the files that follow it are fetched in advance.
func (f *FS) Prefetch(names []string) {
	left := f.forget()
	var queue []*storage.File
	place := make(map[string]int, len(names))
	for _, name := range names {
		u, remote := storage.FromPath(name)
		if !remote {
			continue
		}
		name = u.String()
		f.mu.Lock()
		info, known := f.known[name]
		_, kept := f.kept.byURL[name]
		f.mu.Unlock()
		if !known || kept {
			continue
		}
		if b, err := f.buckets.Bucket(f.ctx, u); err == nil { // an error is returned when the file is opened
			place[name] = len(queue)
			queue = append(queue, b.Open(f.ctx, info))
		}
	}
	closeAll(left)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.queue = queue
	f.place = place
	f.begun = 0
}

// take returns an expected file, and begins to fetch the files that follow it.
func (f *FS) take(name string) *storage.File {
	f.mu.Lock()
	defer f.mu.Unlock()
	at, expected := f.place[name]
	if !expected {
		return nil
	}
	delete(f.place, name)
	for ; f.begun < len(f.queue) && f.begun <= at+window; f.begun++ {
		o := f.queue[f.begun]
		if o == nil {
			continue // it was opened out of order
		}
		if !o.PrefetchAll() {
			break // no memory is left; it is fetched after others have been closed
		}
		if o.Size() > footerBytes {
			o.Prefetch(storage.Range{Bytes: headBytes}, storage.Range{Offset: max(0, o.Size()-footerBytes), Bytes: footerBytes})
		}
	}
	taken := f.queue[at]
	f.queue[at] = nil
	return taken
}

// forget clears the list of expected files and returns those that were not opened.
func (f *FS) forget() []*storage.File {
	f.mu.Lock()
	defer f.mu.Unlock()
	left := f.queue
	f.queue, f.place = nil, nil
	return left
}

func closeAll(files []*storage.File) {
	for _, o := range files {
		if o != nil {
			_ = o.Close() // Close of an object never returns an error
		}
	}
}

// Close releases the files that were expected and not opened, and the objects in memory.
func (f *FS) Close() error {
	closeAll(f.forget())
	f.mu.Lock()
	defer f.mu.Unlock()
	f.kept = keptObjects{}
	return nil
}

// find returns the bucket and the properties of an object.
func (f *FS) find(u storage.URL) (*storage.Bucket, storage.Info, error) {
	b, err := f.buckets.Bucket(f.ctx, u)
	if err != nil {
		return nil, storage.Info{}, err
	}
	f.mu.Lock()
	info, ok := f.known[u.String()]
	f.mu.Unlock()
	if ok {
		return b, info, nil
	}
	info, err = b.Stat(f.ctx, u.Key)
	return b, info, err
}

// Open opens an object or a local file. Close releases the memory of bytes that were read in advance.
func (f *FS) Open(name string) (vfs.File, error) {
	u, remote := storage.FromPath(name)
	if !remote {
		return f.openLocal(name)
	}
	if kept := f.openKept(u.String()); kept != nil {
		return kept, nil
	}
	if taken := f.take(u.String()); taken != nil {
		return &file{File: taken, name: u.String()}, nil
	}
	b, info, err := f.find(u)
	if err != nil {
		return nil, err
	}
	return &file{File: b.Open(f.ctx, info), name: u.String()}, nil
}

// Stat returns the properties of an object or a local file.
func (f *FS) Stat(name string) (fs.FileInfo, error) {
	u, remote := storage.FromPath(name)
	if !remote {
		defer meter.Local(f.ctx, 0)()
		return f.FS.Stat(name)
	}
	_, info, err := f.find(u)
	if err != nil {
		return nil, err
	}
	return fileInfo{info}, nil
}

// Lstat does the same as Stat for objects, because they have no links.
func (f *FS) Lstat(name string) (fs.FileInfo, error) {
	if _, remote := storage.FromPath(name); !remote {
		defer meter.Local(f.ctx, 0)()
		return f.FS.Lstat(name)
	}
	return f.Stat(name)
}

// refuse returns an error for operations that objects do not support.
func refuse(op string, names ...string) error {
	for _, name := range names {
		if _, remote := storage.FromPath(name); remote {
			return &fs.PathError{Op: op, Path: name, Err: errors.ErrUnsupported}
		}
	}
	return nil
}

// Create returns an error for a URL.
func (f *FS) Create(name string) (vfs.File, error) {
	if err := refuse("create", name); err != nil {
		return nil, err
	}
	return f.FS.Create(name)
}

// CreateNew returns an error for a URL.
func (f *FS) CreateNew(name string) (vfs.File, error) {
	if err := refuse("create", name); err != nil {
		return nil, err
	}
	return f.FS.CreateNew(name)
}

// ReadDir returns an error for a URL: Bucket.Find lists objects.
func (f *FS) ReadDir(name string) ([]fs.DirEntry, error) {
	if err := refuse("readdir", name); err != nil {
		return nil, err
	}
	defer meter.Local(f.ctx, 0)()
	return f.FS.ReadDir(name)
}

// The following methods change files, so they return an error for a URL as well.

func (f *FS) Rename(o, n string) error {
	if err := refuse("rename", o, n); err != nil {
		return err
	}
	return f.FS.Rename(o, n)
}

func (f *FS) Exchange(a, b string) error {
	if err := refuse("exchange", a, b); err != nil {
		return err
	}
	return f.FS.Exchange(a, b)
}

func (f *FS) Remove(name string) error {
	if err := refuse("remove", name); err != nil {
		return err
	}
	return f.FS.Remove(name)
}

func (f *FS) RemoveAll(name string) error {
	if err := refuse("removeall", name); err != nil {
		return err
	}
	return f.FS.RemoveAll(name)
}

func (f *FS) MkdirAll(name string) error {
	if err := refuse("mkdir", name); err != nil {
		return err
	}
	return f.FS.MkdirAll(name)
}

func (f *FS) Mkdir(name string) error {
	if err := refuse("mkdir", name); err != nil {
		return err
	}
	return f.FS.Mkdir(name)
}

func (f *FS) SyncDir(name string) error {
	if err := refuse("syncdir", name); err != nil {
		return err
	}
	return f.FS.SyncDir(name)
}

func (f *FS) OpenBarrier(dir string) (vfs.Barrier, error) {
	if err := refuse("barrier", dir); err != nil {
		return nil, err
	}
	return f.FS.OpenBarrier(dir)
}

// file is an open object.
type file struct {
	*storage.File
	name string
	off  int64 // of Read and Seek, which one goroutine calls
}

func (f *file) Name() string { return f.name }

// Follow implements vfs.Remote.
func (f *file) Follow(r vfs.Range) { f.Prefetch(storage.Range(r)) }

// Pin implements vfs.Remote.
func (f *file) Pin(ranges []vfs.Range) (release func()) {
	return f.File.Pin(lists.Of(ranges, func(r vfs.Range) storage.Range { return storage.Range(r) })...)
}

func (f *file) Stat() (fs.FileInfo, error) { return fileInfo{f.Info()}, nil }

func (f *file) Read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	n, err := f.ReadAt(p, f.off)
	f.off += int64(n)
	if n > 0 && errors.Is(err, io.EOF) {
		err = nil
	}
	return n, err
}

func (f *file) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += f.off
	case io.SeekEnd:
		offset += f.Size()
	}
	if offset < 0 {
		return 0, &fs.PathError{Op: "seek", Path: f.name, Err: fs.ErrInvalid}
	}
	f.off = offset
	return offset, nil
}

func (f *file) Write([]byte) (int, error) {
	return 0, &fs.PathError{Op: "write", Path: f.name, Err: errors.ErrUnsupported}
}

func (f *file) Sync() error {
	return &fs.PathError{Op: "sync", Path: f.name, Err: errors.ErrUnsupported}
}

// fileInfo implements fs.FileInfo for an object.
type fileInfo struct{ info storage.Info }

func (i fileInfo) Name() string       { return path.Base(i.info.Key) }
func (i fileInfo) Size() int64        { return i.info.Size }
func (i fileInfo) Mode() fs.FileMode  { return 0o444 }
func (i fileInfo) ModTime() time.Time { return time.Unix(0, i.info.ModTime) }
func (i fileInfo) IsDir() bool        { return false }
func (i fileInfo) Sys() any           { return i.info }
