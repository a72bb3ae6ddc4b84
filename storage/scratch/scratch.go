// Package scratch manages the directories for temporary data of a process: it creates them, takes over those of dead
// processes, and divides the space of their disks.
//
// # Names and locks
//
// Below each temporary directory a process has one run directory, KIND-<time>-<random>, whose name is never reused. The
// process holds a lock on the file "lock" in it as long as it runs. A process that gets the lock of a run directory may
// use or remove it, because its owner is dead. The file "cluster", if present, has the name of the cluster to whose
// jobs the content belongs.
//
// # Space
//
// All data that is written through FS below the run directories is counted, by file. A directory may have a limit, and
// its disk has a reserve, which is kept free for other programs. An attempt reserves the space that it needs before it
// begins, and gets a directory with enough space.
package scratch

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/storage/unsynced"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Dir is one temporary directory.
type Dir struct {
	Path string // absolute
	// Limit is the maximum size of the content in bytes; 0 stands for the size of its disk. Writing always ends at the
	// reserve of the disk.
	Limit int64
}

// Config is the configuration of a process's scratch space.
type Config struct {
	FS   vfs.FS
	Dirs []Dir
	// Kind is the prefix of the names of run directories, and of those that this process adopts.
	Kind string
	// Reserve remains free on each disk. If it is too small, a full disk stops other programs on the machine. If it is
	// too large, space remains unused. Without one, no attempt starts in the last twentieth of a disk, at most 1 GiB,
	// but a running attempt may fill it.
	Reserve Reserve
	// Alone states that attempts cannot run elsewhere. They then start in spite of Reserve, as many write nothing.
	Alone bool
	// Keep is how long the run directories of dead processes are kept if no process adopts them; 0 stands for 24 hours.
	Keep time.Duration
	// Usage returns the usage of a disk; nil stands for the values of the kernel.
	Usage func(path string) (Usage, error)
	Log   *slog.Logger
}

// DefaultKeep is the default of Config.Keep: enough time to examine the files of a dead process.
const DefaultKeep = 24 * time.Hour

const maxLowWater = 1 << 30

const (
	lockFile    = "lock"
	clusterFile = "cluster"
)

// Space is the scratch space of one process. Its methods may be called concurrently.
type Space struct {
	c    Config
	runs []*run // of this process, one for each of Config.Dirs

	watch watch

	renewing sync.Mutex // held while run directories are created again; locked before mu

	mu       sync.Mutex // guards the following fields; not held during I/O
	cluster  string     // see Belong
	adopted  []*run     // run directories of dead processes
	files    map[string]*file
	used     map[*run]int64
	peak     int64
	limit    int64 // see SetLimit
	reserved map[*Reservation]bool
}

// run is a run directory whose lock this process holds.
type run struct {
	dir  string // absolute
	on   int    // index of Config.Dirs
	lock *os.File

	unchecked atomic.Int64 // bytes written since the reserve was last checked
}

// file is the recorded state of a file below a run directory.
type file struct {
	of   *run
	size int64
}

// Open creates a run directory below each of the temporary directories.
func Open(c Config) (*Space, error) {
	c.Keep = cmp.Or(c.Keep, DefaultKeep)
	if c.Usage == nil {
		c.Usage = usage
	}
	if len(c.Dirs) == 0 {
		return nil, errors.New("no directory for scratch")
	}
	s := &Space{c: c, files: map[string]*file{}, used: map[*run]int64{}, reserved: map[*Reservation]bool{}}
	name := c.Kind + "-" + RandomName()
	for i, d := range c.Dirs {
		r, err := makeRun(c.FS, d.Path, name)
		if err != nil {
			return nil, errors.Join(fmt.Errorf("--temp-dir %s: %w", d.Path, err), s.Close())
		}
		r.on = i
		s.runs = append(s.runs, r)
	}
	return s, nil
}

func makeRun(fsys vfs.FS, temp, name string) (*run, error) {
	if temp == Default() {
		if err := makeOwn(temp); err != nil {
			return nil, err
		}
	} else if err := vfs.MkdirAll(fsys, temp); err != nil { // it can get the journal of a job
		return nil, err
	}
	dir := filepath.Join(temp, name)
	if err := fsys.MkdirPrivate(dir); err != nil { // the rows of any job can come here
		return nil, err
	}
	// The file gets its name only when it is locked. Before that, another job would take the directory for a dead one.
	lock, err := os.Create(filepath.Join(dir, lockFile+".new"))
	if err != nil {
		return nil, errors.Join(err, fsys.RemoveAll(dir))
	}
	err = unix.Flock(int(lock.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	if err == nil {
		err = os.Rename(lock.Name(), filepath.Join(dir, lockFile))
	}
	if err != nil {
		return nil, errors.Join(err, lock.Close(), fsys.RemoveAll(dir))
	}
	return &run{dir: dir, lock: lock}, nil
}

// remove removes the directory, the lock file last: if the process dies before, other processes find the directory.
func (r *run) remove(fsys vfs.FS) error {
	entries, err := fsys.ReadDir(r.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return r.lock.Close() // another process has removed the directory
	}
	errs := []error{err}
	for _, e := range entries {
		if e.Name() != lockFile {
			errs = append(errs, fsys.RemoveAll(filepath.Join(r.dir, e.Name())))
		}
	}
	if errors.Join(errs...) == nil {
		errs = append(errs, fsys.RemoveAll(r.dir))
	}
	return errors.Join(append(errs, r.lock.Close())...)
}

// Close removes the run directories of this process, and those that it adopted, with their content.
func (s *Space) Close() error {
	s.mu.Lock()
	all := append(s.runs, s.adopted...)
	s.runs, s.adopted = nil, nil
	s.mu.Unlock()
	errs := lists.Of(all, func(r *run) error { return r.remove(s.c.FS) })
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("removing the scratch directories: %w", err)
	}
	return nil
}

// Dirs returns this process's own run directories, in the order of the temporary directories.
func (s *Space) Dirs() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return lists.Of(s.runs, func(r *run) string { return r.dir })
}

// Touch records that this process is alive. After its death, other processes compute the age of its directories from
// the last call.
func (s *Space) Touch() error {
	var errs []error
	now := time.Now()
	for _, dir := range s.Dirs() {
		errs = append(errs, os.Chtimes(filepath.Join(dir, lockFile), now, now))
	}
	return errors.Join(errs...)
}

// SetCluster records the cluster to whose jobs the data in this process's run directories belongs.
func (s *Space) SetCluster(cluster string) error { return s.writeCluster(s.c.FS, cluster) }

// SetClusterUnsynced is SetCluster for data that is of no use after a power failure.
func (s *Space) SetClusterUnsynced(cluster string) error {
	return s.writeCluster(unsynced.FS{FS: s.c.FS}, cluster)
}

func (s *Space) writeCluster(fsys vfs.FS, cluster string) error {
	s.mu.Lock()
	s.cluster = cluster
	s.mu.Unlock()
	for _, dir := range s.Dirs() {
		if err := vfs.ReplaceFile(fsys, filepath.Join(dir, clusterFile), []byte(cluster+"\n")); err != nil {
			return err
		}
	}
	return nil
}

// at returns the run directory that contains a path.
func (s *Space) at(path string) *run {
	for _, runs := range [][]*run{s.runs, s.adopted} {
		for _, r := range runs {
			if rest, ok := strings.CutPrefix(path, r.dir); ok && strings.HasPrefix(rest, "/") {
				return r
			}
		}
	}
	return nil
}

// resize records the size of a file. It returns an error if the limit of the directory would be exceeded. A negative
// size removes the record.
func (s *Space) resize(path string, size int64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.files[path]
	if f == nil {
		r := s.at(path)
		if r == nil || size < 0 {
			return nil
		}
		f = &file{of: r}
		s.files[path] = f
	}
	grows := max(size, 0) - f.size
	if grows > 0 {
		if limit := s.c.Dirs[f.of.on].Limit; limit > 0 && s.usedOn(f.of.on)+grows > limit {
			return fmt.Errorf("the limit of %d bytes for %s is reached: %w", limit, s.c.Dirs[f.of.on].Path, unix.ENOSPC)
		}
		if s.limit > 0 && s.usedOnAll()+grows > s.limit {
			return fmt.Errorf("the limit of %d bytes of --max-scratch is reached: %w", s.limit, unix.ENOSPC)
		}
		if err := s.charge(path, grows); err != nil {
			return err
		}
	}
	s.used[f.of] += grows
	if grows > 0 {
		s.peak = max(s.peak, s.usedOnAll())
	}
	f.size = max(size, 0)
	if size < 0 {
		delete(s.files, path)
	}
	return nil
}

// SetLimit limits the content of all directories together; 0 is no limit.
func (s *Space) SetLimit(bytes int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.limit = bytes
}

// withinLimit returns the part of some free bytes that SetLimit leaves. It must be called with mu held.
func (s *Space) withinLimit(free int64) int64 {
	if s.limit == 0 {
		return free
	}
	return min(free, s.limit-s.usedOnAll())
}

// Used returns the total size of the files in the scratch directories of this process.
func (s *Space) Used() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.usedOnAll()
}

// Peak returns the highest value of Used after a write.
func (s *Space) Peak() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.peak
}

// usedOnAll must be called with mu held.
func (s *Space) usedOnAll() (n int64) {
	for _, used := range s.used {
		n += used
	}
	return n
}

// Size returns how many bytes the disks of the scratch directories have, or their limits permit. Disks that cannot be
// read do not count.
func (s *Space) Size() (n int64) {
	for _, d := range s.c.Dirs {
		u, err := s.c.Usage(d.Path)
		switch {
		case err != nil:
		case d.Limit > 0:
			n += min(d.Limit, u.Total)
		default:
			n += u.Total
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return min(n, cmp.Or(s.limit, n))
}

// usedOn must be called with mu held.
func (s *Space) usedOn(dir int) (n int64) {
	for r, used := range s.used {
		if r.on == dir {
			n += used
		}
	}
	return n
}

// below returns the total size of the files below a path, and removes their records if forget is set. It must be called
// with mu held.
func (s *Space) below(path string, forget bool) (n int64) {
	prefix := path + "/"
	for name, f := range s.files {
		if name != path && !strings.HasPrefix(name, prefix) {
			continue
		}
		n += f.size
		if forget {
			s.used[f.of] -= f.size
			delete(s.files, name)
		}
	}
	return n
}

// RandomName returns a unique name: the time, which helps people, and 48 random bits.
func RandomName() string {
	var b [6]byte
	_, _ = rand.Read(b[:]) // never fails: crypto/rand ends the process instead
	return time.Now().UTC().Format("20060102-150405") + "-" + hex.EncodeToString(b[:])
}
