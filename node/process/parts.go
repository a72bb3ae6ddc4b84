package process

import (
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/scratch"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// NewPartBuffers returns the memory for the parts of all uploads of a process with the given memory limit.
func NewPartBuffers(memory int64) *storage.Buffers { return storage.NewBuffers(transferBytes(memory)) }

// tightShare is the divisor of the scratch space for the parts of an attempt, if attempts have reserved all of it. A
// part can stay in memory, but a task fails if it finds no room for its rows.
const tightShare = 16

var errNoRoom = errors.New("the scratch space is needed for rows")

// partFiles is the storage.Scratch of an attempt. Its directory is not that of the attempt's rows, which is removed
// before the last uploads have ended.
type partFiles struct {
	fs    vfs.FS
	space *scratch.Space
	dir   string // created with the first file

	files   atomic.Int64 // numbers them
	held    atomic.Int64 // bytes of the files that exist
	written atomic.Int64 // bytes of all files

	// using is held for reading during Keep, which the writer of another attempt can call.
	using  sync.RWMutex
	closed bool
}

// Keep implements storage.Scratch.
func (s *partFiles) Keep(pieces [][]byte) (_ storage.ScratchFile, err error) {
	s.using.RLock()
	defer s.using.RUnlock()
	size := lists.Sum(pieces, func(p []byte) int64 { return int64(len(p)) })
	if s.closed || !s.hasRoom(size) {
		return nil, errNoRoom
	}
	name := filepath.Join(s.dir, fmt.Sprint(s.files.Add(1)))
	if err := s.fs.MkdirAll(s.dir); err != nil {
		return nil, err
	}
	var f vfs.File
	if err = writePieces(s.fs, name, pieces); err == nil {
		f, err = s.fs.Open(name) // files that are only read share their descriptors
	}
	if err != nil {
		return nil, errors.Join(err, s.fs.Remove(name))
	}
	s.held.Add(size)
	s.written.Add(size)
	return &partFile{File: f, of: s, name: name, size: size}, nil
}

func (s *partFiles) hasRoom(size int64) bool {
	if s.held.Load()+size <= s.space.Size()/tightShare {
		return true
	}
	free, _ := s.space.Free()
	return size <= free
}

func writePieces(fsys vfs.FS, name string, pieces [][]byte) error {
	f, err := fsys.CreateNew(name)
	if err != nil {
		return err
	}
	for _, p := range pieces {
		if _, err := f.Write(p); err != nil {
			return errors.Join(err, f.Close())
		}
	}
	return f.Close()
}

// addTo counts the parts that have waited here as one spill.
func (s *partFiles) addTo(out *model.WriteOutput) {
	if bytes := s.written.Load(); bytes > 0 {
		out.Spills++
		out.SpilledBytes += bytes
	}
}

// close removes the directory, after the attempt has ended.
func (s *partFiles) close() error {
	s.using.Lock()
	defer s.using.Unlock()
	s.closed = true
	if s.files.Load() == 0 {
		return nil
	}
	return s.fs.RemoveAll(s.dir)
}

// partFile is the result of one call of Keep.
type partFile struct {
	vfs.File
	of   *partFiles
	name string
	size int64
}

func (f *partFile) Close() error {
	f.of.held.Add(-f.size)
	return errors.Join(f.File.Close(), f.of.fs.Remove(f.name))
}
