package table

import (
	"context"
	"errors"
	"io/fs"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/confine"
	"github.com/sluice-engine/sluice/storage/smallfile"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Canonical returns the one spelling of a location that Sluice uses: a clean absolute path, or the normalized URL of an
// object. It decodes no escapes. As in pyiceberg, a relative path begins in the current directory. The error is of
// ReasonUser.
func Canonical(location string) (string, error) {
	location = withoutFileScheme(location)
	if location == "" {
		return "", model.Failf(model.ReasonUser, "the table names an empty location")
	}
	return storage.Absolute(location)
}

// IsRelative reports whether a location depends on the current directory, as file://./warehouse does.
func IsRelative(location string) bool {
	location = withoutFileScheme(location)
	return location != "" && !storage.IsURL(location) && !filepath.IsAbs(location)
}

// withoutFileScheme returns the path in a file URL. Hadoop writes only one slash, and pyiceberg takes a host for the
// first directory.
func withoutFileScheme(location string) string {
	rest, ok := strings.CutPrefix(location, "file:")
	if !ok {
		return location
	}
	if strings.HasPrefix(rest, "//localhost/") {
		return strings.TrimPrefix(rest, "//localhost")
	}
	return strings.TrimPrefix(rest, "//")
}

// Store reads and writes the files of tables, on a disk or in a bucket. Its methods accept all spellings that Canonical
// accepts, and may be called concurrently. The error for a missing file is fs.ErrNotExist.
type Store struct {
	FS      vfs.FS
	Buckets smallfile.Buckets // may be nil if all files are local
	// Guard limits the locations; nil permits all.
	Guard *confine.Guard
}

// Entry is a file in a directory.
type Entry struct {
	Name     string
	Size     int64
	Modified time.Time
	ETag     string // "" on a disk
	IsLink   bool
}

// Reader is an open file.
type Reader = smallfile.Reader

// TempPrefix begins the name of the file in which Create and Replace prepare a local file, in the same directory. The
// name of the local file follows. A crash can leave such a file.
const TempPrefix = ".sluice-"

func (s *Store) files() *smallfile.Store {
	return &smallfile.Store{FS: s.FS, Buckets: s.Buckets,
		Temp: func(name string) string { return TempPrefix + name + "." + uuid.NewString() + ".tmp" }}
}

// permitted returns the canonical spelling of a location, if check accepts it.
func permitted(location string, check func(string) error) (string, error) {
	location, err := Canonical(location)
	if err != nil {
		return "", err
	}
	return location, check(location)
}

// Open opens a file and returns its size.
func (s *Store) Open(ctx context.Context, location string) (Reader, int64, error) {
	location, err := permitted(location, s.Guard.CheckInput)
	if err != nil {
		return nil, 0, err
	}
	r, info, err := s.files().Open(ctx, location)
	return r, info.Size, err
}

// Read returns the content of a file.
func (s *Store) Read(ctx context.Context, location string) ([]byte, error) {
	location, err := permitted(location, s.Guard.CheckInput)
	if err != nil {
		return nil, err
	}
	data, _, err := s.files().Read(ctx, location, math.MaxInt32)
	return data, err
}

// List returns the files in a directory whose names begin with a prefix, ordered by name. A missing directory has none.
func (s *Store) List(ctx context.Context, dir, prefix string) (_ []Entry, err error) {
	if dir, err = permitted(dir, s.Guard.CheckInput); err != nil {
		return nil, err
	}
	return described(s.files().Files(ctx, dir, prefix))
}

// ListVisible is List for a search that must also work without the right to list, and then finds nothing.
func (s *Store) ListVisible(ctx context.Context, dir, prefix string) ([]Entry, error) {
	found, err := s.List(ctx, dir, prefix)
	if storage.IsForbidden(err) || errors.Is(err, syscall.ENOTDIR) {
		return nil, nil
	}
	return found, err
}

// ListAfter is List for the names after one. The error is errors.ErrUnsupported in a store that cannot begin a listing
// there.
func (s *Store) ListAfter(ctx context.Context, dir, prefix, after string) (_ []Entry, err error) {
	if dir, err = permitted(dir, s.Guard.CheckInput); err != nil {
		return nil, err
	}
	return described(s.files().FilesAfter(ctx, dir, prefix, after))
}

// Tree returns all files below a directory, with their relative paths as names. It follows no link.
func (s *Store) Tree(ctx context.Context, dir string) (_ []Entry, err error) {
	if dir, err = permitted(dir, s.Guard.CheckInput); err != nil {
		return nil, err
	}
	return described(s.files().Tree(ctx, dir))
}

// described adds sizes and times to the result of a listing, and leaves out the files that were removed since.
func described(found []smallfile.Entry, listErr error) (files []Entry, _ error) {
	for _, e := range found {
		info, err := e.Info()
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		files = append(files, Entry{Name: e.Name, Size: info.Size, Modified: info.Modified, ETag: e.ETag,
			IsLink: e.Type&fs.ModeSymlink != 0})
	}
	return files, listErr
}

// Create writes a file atomically and durably, and creates its directory. The error is fs.ErrExist if the name is
// taken. In a bucket, an object with the same content counts as written: the answer to a request may have been lost.
func (s *Store) Create(ctx context.Context, location string, data []byte) error {
	location, err := s.prepare(location)
	if err != nil {
		return err
	}
	return s.files().Create(ctx, location, data)
}

// CreateInPlace is Create for a file whose content may be incomplete after a crash. It leaves no temporary file.
func (s *Store) CreateInPlace(ctx context.Context, location string, data []byte) error {
	location, err := s.prepare(location)
	if err != nil {
		return err
	}
	if storage.IsURL(location) {
		return s.files().Create(ctx, location, data)
	}
	if err := vfs.WriteFile(s.FS, location, data); err != nil {
		return err
	}
	return s.FS.SyncDir(filepath.Dir(location))
}

// Replace is Create for a file that may exist. In a bucket it fails if another process writes the file meanwhile.
func (s *Store) Replace(ctx context.Context, location string, data []byte) error {
	location, err := s.prepare(location)
	if err != nil {
		return err
	}
	return s.files().Replace(ctx, location, data)
}

// prepare returns the canonical location of a file that may be written, and creates its directory.
func (s *Store) prepare(location string) (string, error) {
	location, err := permitted(location, s.Guard.CheckOutput)
	if err != nil {
		return "", err
	}
	dir, _ := filepath.Split(location)
	return location, s.files().MakeDir(dir)
}

// Remove removes files. A missing file is no error.
func (s *Store) Remove(ctx context.Context, locations ...string) error {
	var errs []error
	var paths []string
	for _, location := range locations {
		if path, err := permitted(location, s.Guard.CheckOutput); err != nil {
			errs = append(errs, err)
		} else {
			paths = append(paths, path)
		}
	}
	return errors.Join(append(errs, s.files().Remove(ctx, paths...))...)
}

// RemoveExpired removes files for an expiry. If that is forbidden, removed is false and the expiry gets a note.
func (s *Store) RemoveExpired(ctx context.Context, e *Expiry, locations []string) (removed bool, err error) {
	err = s.Remove(ctx, locations...)
	if !storage.IsKind(err, storage.Denied, storage.Unsupported) {
		return err == nil, err
	}
	e.Notes = append(e.Notes, model.CodeExpiryUnfinished.Note(
		"expired files stay, because the store forbids their removal: "+FirstLine(err)))
	return false, nil
}

// RemoveIfEmpty removes local directories unless another job or program has files in them.
func (s *Store) RemoveIfEmpty(dirs ...string) {
	for _, dir := range dirs {
		if !storage.IsURL(dir) {
			_ = s.FS.Remove(dir) // an empty directory does no harm
		}
	}
}

// WhileRemoved repeats the creation of a file in a directory that another job removes if it is empty.
func WhileRemoved(create func() error) (err error) {
	const maxTries = 5
	for range maxTries {
		if err = create(); !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return err
}

// FirstLine returns the text of the first of some joined errors. A store refuses each of many files in the same words.
func FirstLine(err error) string {
	line, _, _ := strings.Cut(err.Error(), "\n")
	return line
}

// filesAtOnce is the number of files that Sizes examines concurrently.
const filesAtOnce = 64

// Missing is the size of a file that does not exist.
const Missing = -1

// Sizes returns the size of each file, or Missing.
func (s *Store) Sizes(ctx context.Context, locations []string) ([]int64, error) {
	sizes := make([]int64, len(locations))
	return sizes, parallel.Each(ctx, filesAtOnce, len(locations), func(i int) error {
		f, size, err := s.Open(ctx, locations[i])
		if errors.Is(err, fs.ErrNotExist) {
			sizes[i] = Missing
			return nil
		}
		if err != nil {
			return err
		}
		sizes[i] = size
		return f.Close()
	})
}

// FindMissing returns the location of a new file that does not exist, or "".
func (s *Store) FindMissing(ctx context.Context, files []NewFile) (string, error) {
	sizes, err := s.Sizes(ctx, lists.Of(files, func(f NewFile) string { return f.Location }))
	if i := slices.Index(sizes, Missing); i >= 0 {
		return files[i].Location, err
	}
	return "", err
}
