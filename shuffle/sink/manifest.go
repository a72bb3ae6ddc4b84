package sink

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"hash/crc32"
	"io/fs"
	"math/bits"
	"path/filepath"
	"slices"
	"sync"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Stager is a file system on which files are staged under their final names, because it has no rename: an object store.
// Sync makes a file durable, and completes it if it is written in place. Remove with the staged name deletes it.
type Stager interface {
	// Stage begins a file whose final name is below the output directory. partition is the path of its partition,
	// which in a table need not be its directory. original is the file that it is a new version of, or "". expectedBytes
	// estimates its size, and is 0 if that is unknown.
	Stage(staged, final, partition, original string, expectedBytes int64) (vfs.File, error)
	// Upload returns what the publisher needs to know about a synced file.
	Upload(staged string) (json.RawMessage, error)
}

// Uploader is a Stager that limits the finished files whose Sync is in progress, and their memory.
type Uploader interface {
	// Reserve reserves a place for a finished file until release is called. It does not wait.
	Reserve() (release func(), ok bool)
}

// leaveWriters returns the function that ends the sync of a finished file. An upload gives up its place for writers
// before that if the store has one for it, so that the store limits the uploads. A limit that the user has set holds.
func (w *Writer) leaveWriters() (synced func()) {
	if u, ok := w.cfg.FS.(Uploader); ok && w.cfg.Conf.Spec.WritersPerTask == 0 {
		if release, ok := u.Reserve(); ok {
			<-w.writers
			return release
		}
	}
	return func() { <-w.writers }
}

// stage creates a staged file.
func stage(fsys vfs.FS, staged, final, partition, original string, expectedBytes int64) (vfs.File, error) {
	if s, ok := fsys.(Stager); ok {
		return s.Stage(staged, final, partition, original, expectedBytes)
	}
	return fsys.CreateNew(staged)
}

// manifest lists the staged files in the order in which they were finished. It is written continuously, because there
// may be a million files. Its methods may be called concurrently.
type manifest struct {
	fs   vfs.FS
	path string

	mu    sync.Mutex // guards the rest
	f     vfs.File   // nil before the first line
	buf   *bufio.Writer
	enc   *json.Encoder
	ref   model.ManifestRef
	files int64
	rows  int64
	bytes int64
	sizes []int64 // see model.WriteOutput
	// resumable reports that another attempt can continue after a file.
	resumable bool
}

// add appends a file that is synced, or will be synced before the end.
func (m *manifest) add(f model.StagedFile) (err error) {
	if s, ok := m.fs.(Stager); ok && f.Upload == nil {
		if f.Upload, err = s.Upload(f.Staged); err != nil {
			return err
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.open(); err != nil {
		return err
	}
	m.files++
	m.rows += f.Rows
	m.bytes += f.Bytes
	m.sizes = countSize(m.sizes, f.Bytes)
	if err := m.enc.Encode(&f); err != nil || f.From == 0 {
		return err
	}
	m.resumable = true
	return m.buf.Flush() // an attempt that continues after a crash reads it
}

func (m *manifest) open() (err error) {
	if m.f != nil {
		return nil
	}
	if m.f, err = m.fs.CreateNew(m.path); err != nil {
		return err
	}
	m.ref.Path = m.path
	m.buf = bufio.NewWriter(m.f)
	m.enc = json.NewEncoder(summing{m})
	m.enc.SetEscapeHTML(false)
	return nil
}

// summing is the file of the manifest. It counts the bytes and computes their checksum.
type summing struct{ m *manifest }

func (s summing) Write(b []byte) (int, error) {
	s.m.ref.Bytes += int64(len(b))
	s.m.ref.CRC = crc32.Update(s.m.ref.CRC, castagnoli, b)
	return s.m.buf.Write(b)
}

// close ends the manifest. All files in it must be synced. It syncs the directory with the manifest, so that all names
// are durable afterwards.
func (m *manifest) close() (model.ManifestRef, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.open(); err != nil {
		return model.ManifestRef{}, err
	}
	err := m.buf.Flush()
	if err == nil {
		err = m.f.Sync()
	}
	if err = errors.Join(err, m.f.Close()); err != nil {
		return model.ManifestRef{}, err
	}
	m.f = nil
	return m.ref, m.fs.SyncDir(filepath.Dir(m.path))
}

// abort removes the manifest. Nothing may be added afterwards.
func (m *manifest) abort() (err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.f != nil {
		err = m.f.Close()
		m.f = nil
	}
	return errors.Join(err, removeStaged(m.fs, m.path))
}

// removeStaged removes a file, which may not exist.
func removeStaged(fsys vfs.FS, path string) error {
	if err := fsys.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// countSize adds a file to a histogram as in model.WriteOutput.Sizes.
func countSize(sizes []int64, size int64) []int64 {
	i := max(bits.Len64(uint64(size))-1, 0)
	for len(sizes) <= i {
		sizes = append(sizes, 0)
	}
	sizes[i]++
	return sizes
}

// hottest returns the MaxHotKeys largest values, largest first; equal ones by key.
func hottest(v []model.ValueSize) []model.ValueSize {
	slices.SortFunc(v, func(a, b model.ValueSize) int {
		return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), a.Key.Compare(b.Key))
	})
	return v[:min(len(v), model.MaxHotKeys)]
}
