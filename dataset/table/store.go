package table

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"math"
	"path/filepath"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/confine"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Canonical returns the one spelling of a location that Sluice uses: a clean absolute path, or the normalized URL of an
// object. It decodes no escapes. The error is of ReasonUser.
func Canonical(location string) (string, error) {
	if rest, ok := strings.CutPrefix(location, "file:/"); ok && !strings.HasPrefix(rest, "/") {
		location = "/" + rest // as Hadoop writes it
	}
	if !storage.IsURL(location) && !filepath.IsAbs(location) {
		return "", model.Failf(model.ReasonUser, "the table names the location %q, which is not absolute", location)
	}
	return storage.Absolute(location)
}

// Buckets returns the bucket of a URL. *stores.Set implements it.
type Buckets interface {
	Bucket(ctx context.Context, u storage.URL) (*storage.Bucket, error)
}

// Store reads and writes the files of tables, on a disk or in a bucket. Its methods accept all spellings that Canonical
// accepts, and may be called concurrently. The error for a missing file is fs.ErrNotExist.
type Store struct {
	FS      vfs.FS
	Buckets Buckets // may be nil if all files are local
	// Guard limits the locations; nil permits all.
	Guard *confine.Guard
}

// Entry is a file in a directory.
type Entry struct {
	Name     string
	Size     int64
	Modified time.Time
}

// Reader is an open file.
type Reader interface {
	io.ReaderAt
	io.Closer
}

// resolve returns the bucket and the key of a location, or nil and a local path. It applies check to the location.
func (s *Store) resolve(ctx context.Context, location string,
	check func(string) error) (b *storage.Bucket, name string, err error) {
	if location, err = Canonical(location); err != nil {
		return nil, "", err
	}
	if err := check(location); err != nil {
		return nil, "", err
	}
	u, remote := storage.FromPath(location)
	if !remote {
		return nil, location, nil
	}
	b, err = s.Buckets.Bucket(ctx, u)
	return b, u.Key, err
}

// Open opens a file and returns its size.
func (s *Store) Open(ctx context.Context, location string) (Reader, int64, error) {
	b, name, err := s.resolve(ctx, location, s.Guard.CheckInput)
	if err != nil {
		return nil, 0, err
	}
	if b != nil {
		info, err := b.Stat(ctx, name)
		if err != nil {
			return nil, 0, err
		}
		return b.Open(ctx, info), info.Size, nil
	}
	f, err := s.FS.Open(name)
	if err != nil {
		return nil, 0, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, 0, errors.Join(err, f.Close())
	}
	return f, info.Size(), nil
}

// Read returns the content of a file.
func (s *Store) Read(ctx context.Context, location string) ([]byte, error) {
	b, name, err := s.resolve(ctx, location, s.Guard.CheckInput)
	if err != nil {
		return nil, err
	}
	if b == nil {
		return vfs.ReadFile(s.FS, name, math.MaxInt32)
	}
	data, _, err := b.Get(ctx, name)
	return data, err
}

// List returns the files in a directory whose names begin with a prefix, ordered by name. A missing directory has none.
func (s *Store) List(ctx context.Context, dir, prefix string) (files []Entry, err error) {
	b, name, err := s.resolve(ctx, dir, s.Guard.CheckInput)
	if err != nil {
		return nil, err
	}
	if b == nil {
		return s.listLocal(name, prefix)
	}
	if name != "" {
		name = strings.TrimSuffix(name, "/") + "/"
	}
	objects, err := b.List(ctx, name+prefix)
	for _, o := range objects {
		if base := strings.TrimPrefix(o.Key, name); base != "" && !strings.Contains(base, "/") {
			files = append(files, Entry{Name: base, Size: o.Size, Modified: time.Unix(0, o.ModTime)})
		}
	}
	return files, err
}

func (s *Store) listLocal(dir, prefix string) (files []Entry, err error) {
	entries, err := s.FS.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, e := range entries {
		if e.IsDir() || !strings.HasPrefix(e.Name(), prefix) {
			continue
		}
		info, err := e.Info()
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		files = append(files, Entry{Name: e.Name(), Size: info.Size(), Modified: info.ModTime()})
	}
	return files, err
}

// Create writes a file atomically and durably, and creates its directory. The error is fs.ErrExist if the name is
// taken. In a bucket, an object with the same content counts as written: the answer to a request may have been lost.
func (s *Store) Create(ctx context.Context, location string, data []byte) error {
	b, name, err := s.resolve(ctx, location, s.Guard.CheckOutput)
	if err != nil {
		return err
	}
	if b == nil {
		return s.writeLocal(name, data, s.FS.Link)
	}
	_, err = b.PutAbsent(ctx, name, data, nil)
	return err
}

// Replace is Create for a file that may exist. In a bucket it fails if another process writes the file meanwhile.
func (s *Store) Replace(ctx context.Context, location string, data []byte) error {
	b, name, err := s.resolve(ctx, location, s.Guard.CheckOutput)
	if err != nil {
		return err
	}
	if b == nil {
		return s.writeLocal(name, data, s.FS.Rename)
	}
	info, err := b.Stat(ctx, name)
	if errors.Is(err, fs.ErrNotExist) {
		_, err = b.PutAbsent(ctx, name, data, nil)
	} else if err == nil {
		_, err = b.Replace(ctx, name, data, info.ETag)
	}
	return err
}

// TempPrefix begins the name of the file in which Create and Replace prepare a local file, in the same directory. The
// name of the local file follows. A crash can leave such a file.
const TempPrefix = ".sluice-"

// writeLocal writes and syncs a temporary file, gives it its name with place, and syncs the directory.
func (s *Store) writeLocal(name string, data []byte, place func(from, to string) error) error {
	dir, base := filepath.Split(name)
	if err := s.FS.MkdirAll(dir); err != nil {
		return err
	}
	temp := dir + TempPrefix + base + "." + uuid.NewString() + ".tmp"
	if err := vfs.WriteFile(s.FS, temp, data); err != nil {
		return err
	}
	if err := errors.Join(place(temp, name), s.removeLocal(temp)); err != nil {
		return err
	}
	return s.FS.SyncDir(dir)
}

func (s *Store) removeLocal(name string) error {
	if err := s.FS.Remove(name); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// Remove removes files. A missing file is no error.
func (s *Store) Remove(ctx context.Context, locations ...string) error {
	var errs []error
	keys := map[*storage.Bucket][]string{}
	for _, location := range locations {
		b, name, err := s.resolve(ctx, location, s.Guard.CheckOutput)
		switch {
		case err != nil:
			errs = append(errs, err)
		case b == nil:
			errs = append(errs, s.removeLocal(name))
		default:
			keys[b] = append(keys[b], name)
		}
	}
	for b, names := range keys {
		errs = append(errs, b.DeleteAll(ctx, names))
	}
	return errors.Join(errs...)
}
