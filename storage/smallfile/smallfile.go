// Package smallfile reads and writes files that fit into memory, with the same calls on a disk and in a bucket.
package smallfile

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"time"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Buckets returns the bucket of a URL. *stores.Set implements it.
type Buckets interface {
	Bucket(ctx context.Context, u storage.URL) (*storage.Bucket, error)
}

// Store has the files of a file system and the objects of buckets. A path is local, a URL, or the path form of a URL
// (storage.URL.Path). The error for a missing file is fs.ErrNotExist. The methods may be called concurrently.
//
// A file is written atomically and durably. On a disk its directory must exist: a write does not bring back a directory
// that another process has removed.
type Store struct {
	FS      vfs.FS
	Buckets Buckets // may be nil if all files are local
	// Temp returns the name under which a local file is written before it gets its own name, in the same directory. A
	// crash can leave such a file, so the caller chooses a name that its cleanup knows. The name must be unique if several
	// processes write the file. If Temp is nil, ".tmp" is appended, and such a file from an earlier crash is replaced.
	Temp func(name string) string
}

// Info describes a file.
type Info struct {
	Size     int64
	Modified time.Time
	// Version differs after each change: the ETag of an object, or the size and the time of a local file.
	Version string
}

// Entry is a name in a directory.
type Entry struct {
	Name string
	Type fs.FileMode // only the bits of fs.ModeType
	// ETag is the version of an object; "" on a disk, where only Info finds the version.
	ETag string

	info func() (Info, error)
}

// Info describes an entry that is a file. That takes a system call on a disk, and no request in a bucket. The error is
// fs.ErrNotExist if the file has been removed since it was listed.
func (e Entry) Info() (Info, error) { return e.info() }

// Reader is an open file.
type Reader interface {
	io.ReaderAt
	io.Closer
}

// medium is a file system or a bucket. Its methods are those of Store, for local paths or for keys.
type medium interface {
	open(ctx context.Context, name string) (Reader, Info, error)
	read(ctx context.Context, name string, maxBytes int64) ([]byte, string, error)
	files(ctx context.Context, dir, prefix string) ([]Entry, error)
	filesAfter(ctx context.Context, dir, prefix, after string) ([]Entry, error)
	entries(ctx context.Context, dir string) ([]Entry, error)
	tree(ctx context.Context, dir string) ([]Entry, error)
	create(ctx context.Context, name string, data []byte) error
	write(ctx context.Context, name string, data []byte, version string) (string, error)
	replace(ctx context.Context, name string, data []byte) error
	touch(ctx context.Context, name string, data []byte, version string) (string, error)
	remove(ctx context.Context, names []string) error
	removeEmpty(ctx context.Context, dir string, levels int) error
}

// locate returns the medium of a path, and its name there. The results for paths on the same medium are equal.
func (s *Store) locate(ctx context.Context, path string) (medium, string, error) {
	u, remote := storage.FromPath(path)
	if !remote {
		return disk{s}, path, nil
	}
	b, err := s.Buckets.Bucket(ctx, u)
	return bucket{b}, u.Key, err
}

// Open opens a file for reading parts of it.
func (s *Store) Open(ctx context.Context, path string) (Reader, Info, error) {
	m, name, err := s.locate(ctx, path)
	if err != nil {
		return nil, Info{}, err
	}
	return m.open(ctx, name)
}

// Read returns the content of a file and its version. maxBytes limits a local file; a bucket has a limit of its own.
func (s *Store) Read(ctx context.Context, path string, maxBytes int64) (data []byte, version string, err error) {
	m, name, err := s.locate(ctx, path)
	if err != nil {
		return nil, "", err
	}
	return m.read(ctx, name, maxBytes)
}

// Files returns the files in a directory whose names begin with a prefix, ordered by name. A missing directory has
// none. In a bucket it also lists what is below subdirectories with the prefix, but with concurrent requests.
func (s *Store) Files(ctx context.Context, dir, prefix string) ([]Entry, error) {
	m, name, err := s.locate(ctx, dir)
	if err != nil {
		return nil, err
	}
	return m.files(ctx, name, prefix)
}

// FilesAfter is Files for the names after one. The error is errors.ErrUnsupported in a store that cannot begin a
// listing there.
func (s *Store) FilesAfter(ctx context.Context, dir, prefix, after string) ([]Entry, error) {
	m, name, err := s.locate(ctx, dir)
	if err != nil {
		return nil, err
	}
	return m.filesAfter(ctx, name, prefix, after)
}

// Entries returns the files and the subdirectories of a directory, in any order. A missing directory has none.
func (s *Store) Entries(ctx context.Context, dir string) ([]Entry, error) {
	m, name, err := s.locate(ctx, dir)
	if err != nil {
		return nil, err
	}
	return m.entries(ctx, name)
}

// Tree returns all files below a directory, hidden ones too, with their relative paths as names. It follows no link.
func (s *Store) Tree(ctx context.Context, dir string) ([]Entry, error) {
	m, name, err := s.locate(ctx, dir)
	if err != nil {
		return nil, err
	}
	return m.tree(ctx, name)
}

// Create writes a new file. The error is fs.ErrExist if the name is taken. In a bucket, an object with the same content
// counts as written: the answer to a request may have been lost.
func (s *Store) Create(ctx context.Context, path string, data []byte) error {
	m, name, err := s.locate(ctx, path)
	if err != nil {
		return err
	}
	return m.create(ctx, name, data)
}

// Write writes a file whose version the caller knows; "" means that there is no file. A bucket compares the version,
// see IsChanged, and returns the new one. A disk cannot compare it: it replaces the file, and returns "".
func (s *Store) Write(ctx context.Context, path string, data []byte, version string) (string, error) {
	m, name, err := s.locate(ctx, path)
	if err != nil {
		return "", err
	}
	return m.write(ctx, name, data, version)
}

// IsChanged reports whether a write has failed because another process has written or removed the file.
func IsChanged(err error) bool { return storage.IsKind(err, storage.Exists, storage.Changed) }

// Replace is Write for a file of any version, or a missing one.
func (s *Store) Replace(ctx context.Context, path string, data []byte) error {
	m, name, err := s.locate(ctx, path)
	if err != nil {
		return err
	}
	return m.replace(ctx, name, data)
}

// Touch gives a file that exists another version, at the least cost. A local file only gets another time. An object is
// written as by Write, so data must differ from its content.
func (s *Store) Touch(ctx context.Context, path string, data []byte, version string) (string, error) {
	m, name, err := s.locate(ctx, path)
	if err != nil {
		return "", err
	}
	return m.touch(ctx, name, data, version)
}

// Remove removes files, and continues after an error. A missing file is no error.
func (s *Store) Remove(ctx context.Context, paths ...string) error {
	var errs []error
	names := map[medium][]string{}
	for _, path := range paths {
		m, name, err := s.locate(ctx, path)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		names[m] = append(names[m], name)
	}
	for m, some := range names {
		errs = append(errs, m.remove(ctx, some))
	}
	return errors.Join(errs...)
}

// RemoveEmpty removes a directory and those above it, at most levels in all, as far as they are empty. It sends no
// request to a store without directories.
func (s *Store) RemoveEmpty(ctx context.Context, dir string, levels int) error {
	m, name, err := s.locate(ctx, dir)
	if err != nil {
		return err
	}
	return m.removeEmpty(ctx, name, levels)
}

// MakeDir creates a directory and those above it durably. A bucket needs none.
func (s *Store) MakeDir(dir string) error {
	if _, remote := storage.FromPath(dir); remote {
		return nil
	}
	return vfs.MkdirAll(s.FS, dir)
}
