package readfs

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"path"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Open opens an object or a local file. Close releases the memory of bytes that were read in advance.
func (f *FS) Open(name string) (vfs.File, error) {
	u, remote := storage.FromPath(name)
	if !remote {
		return f.openLocal(name)
	}
	e, announced := f.take(u.String())
	if e.ofTable {
		if opened := f.openOfTable(u, &e); opened != nil {
			return opened, nil
		}
	}
	if announced && !e.ofTable {
		return f.open(&e), nil
	}
	_, known := f.knownAs(u.String())
	b, info, err := f.find(u)
	if err != nil {
		return nil, err
	}
	if e.ofTable {
		f.Know(u, info)
	} else if !known { // no listing has found it, so it is no input of the job
		return &file{File: b.Open(f.ctx, info), readOnly: readOnly{name: u.String(), info: info}}, nil
	}
	return f.open(&expected{url: u.String(), bucket: b, info: info}), nil
}

// open opens a known object, with the bytes that the cache has of it.
func (f *FS) open(e *expected) vfs.File {
	if e.file != nil {
		return f.fileOf(e)
	}
	k := f.cache.get(e)
	if k == nil && e.kept != nil {
		k = e.kept
		f.cache.put(k.url, k.info, k.head) // the step may open it again
	}
	if k != nil && k.isWhole() {
		return &keptFile{Reader: bytes.NewReader(k.head), readOnly: readOnly{name: e.url, info: e.info}}
	}
	e.file = e.bucket.Open(f.ctx, e.info)
	opened := f.fileOf(e)
	if k != nil {
		opened.head = k.head
	}
	return opened
}

// openOfTable opens an object in the version that the cache or the first answer has, and makes that version known. It
// returns nil if there is no such answer, for example because the table records a wrong size.
func (f *FS) openOfTable(u storage.URL, e *expected) vfs.File {
	if k := cmp.Or(e.kept, f.cache.get(e)); k != nil && e.file == nil {
		e.info = k.info
	} else {
		if e.file == nil {
			e.file = e.bucket.Open(f.ctx, e.info)
			e.fetch()
		}
		var ok bool
		e.info, ok = e.file.Answered()
		if !ok {
			_ = e.file.Close() // it never fails
			return nil
		}
	}
	f.Know(u, e.info)
	return f.open(e)
}

// fileOf returns an object whose field file is set.
func (f *FS) fileOf(e *expected) *file {
	return &file{File: e.file, readOnly: readOnly{name: e.url, info: e.info}, cache: f.cache, seen: f.seen(),
		keepsHead: e.headBytes > 0}
}

// readOnly has the methods that all open objects have in common.
type readOnly struct {
	name string
	info storage.Info
}

func (r *readOnly) Stat() (fs.FileInfo, error) { return fileInfo{r.info}, nil }

func (r *readOnly) Write([]byte) (int, error) {
	return 0, &fs.PathError{Op: "write", Path: r.name, Err: errors.ErrUnsupported}
}

func (r *readOnly) Sync() error {
	return &fs.PathError{Op: "sync", Path: r.name, Err: errors.ErrUnsupported}
}

// keptFile is an open object in memory.
type keptFile struct {
	*bytes.Reader
	readOnly
}

func (f *keptFile) Name() string { return f.name }
func (f *keptFile) Close() error { return nil }

// file is an open object.
type file struct {
	*storage.File
	readOnly
	head []byte // its first bytes, from the cache
	off  int64  // of Read and Seek, which one goroutine calls

	cache     *Cache      // receives a small object when it is closed; may be nil
	keepsHead bool        // the cache also receives the beginning of a large object
	seen      *seenValues // receives its protection; may be nil
}

func (f *file) Name() string { return f.name }

// Follow implements vfs.Remote.
func (f *file) Follow(r vfs.Range) {
	kept := max(int64(len(f.head))-r.Offset, 0)
	f.Prefetch(storage.Range{Offset: r.Offset + kept, Bytes: r.Bytes - kept})
}

// Pin implements vfs.Remote.
func (f *file) Pin(ranges []vfs.Range) (release func()) {
	return f.File.Pin(lists.Of(ranges, func(r vfs.Range) storage.Range { return storage.Range(r) })...)
}

func (f *file) ReadAt(p []byte, off int64) (int, error) {
	if off < 0 || off >= int64(len(f.head)) {
		return f.File.ReadAt(p, off)
	}
	n := copy(p, f.head[off:])
	if n == len(p) {
		return n, nil
	}
	more, err := f.File.ReadAt(p[n:], off+int64(n))
	return n + more, err
}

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

func (f *file) Close() error {
	if head := f.Head(); f.keepsHead || int64(len(head)) == f.Size() {
		f.cache.put(f.name, f.info, head)
	}
	if answer := f.LatestAnswer(); answer != nil && f.seen != nil {
		f.seen.putAnswer(f.name, answer, &f.info)
	}
	return f.File.Close()
}

// fileInfo implements fs.FileInfo for an object.
type fileInfo struct{ info storage.Info }

func (i fileInfo) Name() string       { return path.Base(i.info.Key) }
func (i fileInfo) Size() int64        { return i.info.Size }
func (i fileInfo) Mode() fs.FileMode  { return 0o444 }
func (i fileInfo) ModTime() time.Time { return time.Unix(0, i.info.ModTime) }
func (i fileInfo) IsDir() bool        { return false }
func (i fileInfo) Sys() any           { return i.info }

// ETag is for parquet.File.ETag.
func (i fileInfo) ETag() string { return i.info.ETag }
