// Package readfs is a file system that also opens objects in buckets, by their URLs or the path form of a URL
// (storage.URL.Path), for code that reads local files. It is the fetcher of all steps of a job:
//
//	ahead.go   fetches the objects that a step announces, limited by the bucket and not by the threads of the step
//	cache.go   keeps small objects for the later steps of the same job
//	file.go    opens an object from these two
package readfs

import (
	"context"
	"errors"
	"io/fs"
	"sync"

	"golang.org/x/sync/semaphore"

	"github.com/sluice-engine/sluice/dataset/publish/remote"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/meter"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/smallfile"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Buckets returns the bucket of a URL. *stores.Set implements it.
type Buckets = smallfile.Buckets

// FS opens objects by their URLs and all other names in a local file system. It supports finding, opening and Stat for
// objects; all other operations return errors.ErrUnsupported.
type FS struct {
	vfs.FS  // for local paths
	ctx     context.Context
	buckets Buckets
	footers *semaphore.Weighted // see ReserveFooter
	cache   *Cache              // may be nil
	own     seenValues          // in place of those of a cache

	mu          sync.Mutex              // guards the fields below; never held during a request
	known       map[string]storage.Info // by URL
	listing     listing
	markers     knownMarkers
	queues      []*queue // the announcements, the latest last
	endPrefetch func()   // ends the announcement of the last call of Prefetch
}

// New returns a file system. ctx applies to all requests. The file system must be closed if Prefetch was called.
func New(ctx context.Context, local vfs.FS, buckets Buckets) *FS {
	return &FS{FS: local, ctx: ctx, buckets: buckets, known: map[string]storage.Info{},
		footers: semaphore.NewWeighted(maxFooterBytes), endPrefetch: func() {}}
}

// Know records the properties that an object had when the job was planned. The object is then opened without a request,
// and reading it fails if it has changed. For other objects, opening takes a request.
func (f *FS) Know(u storage.URL, info storage.Info) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.known[u.String()] = info
}

// KnowAll calls Know for the objects among some files that another file system has found.
func KnowAll(fsys vfs.FS, files []parquet.Found) {
	f, ok := fsys.(*FS)
	for i := 0; ok && i < len(files); i++ {
		o := &files[i]
		if u, remote := storage.FromPath(o.Path); remote && o.ETag != "" {
			f.Know(u, storage.Info{Key: u.Key, Size: o.Size, ETag: o.ETag, ModTime: o.ModTime})
		}
	}
}

// knownAs returns what Know has recorded for a URL.
func (f *FS) knownAs(url string) (info storage.Info, ok bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	info, ok = f.known[url]
	return info, ok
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
	all, err := remote.Find(ctx, b, u.Key, objects)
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
				Grows: o.Grows, Archived: o.Archived}
		}
		return files
	}
	return parquet.Listing{Files: know(all.Files), Empty: know(all.Empty), LeftOut: know(all.LeftOut),
		Unwanted: all.Unwanted}, true, nil
}

// find returns the bucket and the properties of an object.
func (f *FS) find(u storage.URL) (*storage.Bucket, storage.Info, error) {
	b, err := f.buckets.Bucket(f.ctx, u)
	if err != nil {
		return nil, storage.Info{}, err
	}
	info, ok := f.knownAs(u.String())
	if ok {
		return b, info, nil
	}
	info, err = b.Stat(f.ctx, u.Key)
	return b, info, err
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
