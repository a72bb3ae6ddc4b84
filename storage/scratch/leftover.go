package scratch

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Adopt takes over the run directories that dead processes of this kind used for a cluster, and returns them. They
// belong to this process until Drop or Close. Directories of other clusters are not changed.
func (s *Space) Adopt(cluster string) []string { return s.AdoptKind(s.c.Kind, cluster) }

// AdoptKind is Adopt for processes of another kind.
func (s *Space) AdoptKind(kind, cluster string) []string {
	var out []string
	for i, d := range s.c.Dirs {
		wanted := func(dir string, _ time.Time) bool {
			return strings.HasPrefix(filepath.Base(dir), kind+"-") && clusterOf(s.c.FS, dir) == cluster
		}
		for _, r := range s.dead(d.Path, wanted) {
			r.on = i
			s.mu.Lock()
			s.adopted = append(s.adopted, r)
			s.mu.Unlock()
			s.count(r)
			out = append(out, r.dir)
		}
	}
	return out
}

// runName matches the names of run directories of every kind.
var runName = regexp.MustCompile(`^[a-z]+-[0-9]{8}-[0-9]{6}-[0-9a-f]{12}$`)

// IsRun reports whether a directory is the run directory of a process, which may be dead.
func IsRun(dir string) bool {
	if !runName.MatchString(filepath.Base(dir)) {
		return false
	}
	_, err := os.Lstat(filepath.Join(dir, lockFile))
	return err == nil
}

// Sweep removes the run directories of processes that have been dead for longer than Config.Keep, of every kind and
// cluster. Errors are only logged.
func (s *Space) Sweep() {
	before := time.Now().Add(-s.c.Keep)
	for _, d := range s.c.Dirs {
		for _, r := range s.dead(d.Path, func(_ string, used time.Time) bool { return used.Before(before) }) {
			s.c.Log.Info("removing the scratch of a process that died", "dir", r.dir)
			if err := r.remove(s.c.FS); err != nil {
				s.c.Log.Warn("cannot remove an old scratch directory", "dir", r.dir, "error", err)
			}
		}
	}
}

// Drop removes a run directory that was adopted.
func (s *Space) Drop(dir string) error {
	s.mu.Lock()
	i := slices.IndexFunc(s.adopted, func(r *run) bool { return r.dir == dir })
	if i < 0 {
		s.mu.Unlock()
		return nil
	}
	r := s.adopted[i]
	s.adopted = slices.Delete(s.adopted, i, i+1)
	s.below(r.dir, true)
	delete(s.used, r)
	s.mu.Unlock()
	return r.remove(s.c.FS)
}

// Leave releases run directories, of this process or adopted, without removing their content: a process that adopts
// them later continues with it.
func (s *Space) Leave(dirs ...string) error {
	s.mu.Lock()
	var left []*run
	given := func(r *run) bool {
		if !slices.Contains(dirs, r.dir) {
			return false
		}
		left = append(left, r)
		return true
	}
	s.runs, s.adopted = slices.DeleteFunc(s.runs, given), slices.DeleteFunc(s.adopted, given)
	s.mu.Unlock()
	return errors.Join(lists.Of(left, func(r *run) error { return r.lock.Close() })...)
}

// dead locks and returns the run directories below a temporary directory whose processes are dead and that wanted
// accepts. used is the last time at which the process of a directory was known to be alive.
func (s *Space) dead(temp string, wanted func(dir string, used time.Time) bool) []*run {
	entries, err := s.c.FS.ReadDir(temp)
	if err != nil {
		s.c.Log.Warn("cannot search for old scratch directories", "error", err)
		return nil
	}
	var out []*run
	for _, e := range entries {
		dir := filepath.Join(temp, e.Name())
		if !e.IsDir() || !runName.MatchString(e.Name()) || s.holds(dir) {
			continue
		}
		r, used, err := takeDead(dir)
		if r != nil && !wanted(dir, used) {
			err = r.lock.Close()
			r = nil
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			s.c.Log.Warn("cannot read an old scratch directory", "dir", dir, "error", err)
		}
		if r != nil {
			out = append(out, r)
		}
	}
	return out
}

func (s *Space) holds(dir string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	is := func(r *run) bool { return r.dir == dir }
	return slices.ContainsFunc(s.runs, is) || slices.ContainsFunc(s.adopted, is)
}

// takeDead locks a run directory if no process holds its lock. The result is nil if one does, or if the directory is
// not a run directory.
func takeDead(dir string) (*run, time.Time, error) {
	f, err := os.OpenFile(filepath.Join(dir, lockFile), os.O_RDWR, 0)
	if err != nil {
		return nil, time.Time{}, err
	}
	info, err := f.Stat()
	if err == nil {
		err = unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	}
	if errors.Is(err, unix.EWOULDBLOCK) {
		return nil, time.Time{}, f.Close()
	}
	if err != nil {
		return nil, time.Time{}, errors.Join(err, f.Close())
	}
	// The previous holder of the lock may have removed the directory after it was opened here.
	if _, err := os.Lstat(filepath.Join(dir, lockFile)); err != nil {
		return nil, time.Time{}, errors.Join(err, f.Close())
	}
	return &run{dir: dir, lock: f}, info.ModTime(), nil
}

func clusterOf(fsys vfs.FS, dir string) string {
	b, err := vfs.ReadFile(fsys, filepath.Join(dir, clusterFile), 1<<10)
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(b))
}

// count adds the files in an adopted directory to the used space. Files that cannot be read are not counted.
func (s *Space) count(r *run) {
	var walk func(dir string)
	walk = func(dir string) {
		entries, err := s.c.FS.ReadDir(dir)
		if err != nil {
			s.c.Log.Warn("cannot read an old scratch directory", "dir", dir, "error", err)
			return
		}
		for _, e := range entries {
			name := filepath.Join(dir, e.Name())
			if e.IsDir() {
				walk(name)
				continue
			}
			if info, err := e.Info(); err == nil {
				s.mu.Lock()
				s.files[name] = &file{of: r, size: info.Size()}
				s.used[r] += info.Size()
				s.mu.Unlock()
			}
		}
	}
	walk(r.dir)
}
