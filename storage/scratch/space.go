package scratch

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/storage/vfs"
)

// Usage is the usage of a disk.
type Usage struct {
	Total  int64
	Free   int64  // free bytes that this process may use
	Memory bool   // the disk is in memory, so its content counts as memory of the process
	Device string // identifies the disk on this machine; "" if it is not known
}

func usage(path string) (Usage, error) {
	var st unix.Statfs_t
	var dir unix.Stat_t
	if err := cmp.Or(unix.Statfs(path, &st), unix.Stat(path, &dir)); err != nil {
		return Usage{}, fmt.Errorf("reading the free space of %s: %w", path, err)
	}
	size := int64(st.Bsize) //nolint:unconvert // 32 bits on macOS
	return Usage{
		Total: int64(st.Blocks) * size, Free: int64(st.Bavail) * size,
		Memory: vfs.MediumOf(path) == vfs.Memory, Device: fmt.Sprint(dir.Dev),
	}, nil
}

// InMemory returns the indexes of the directories that are in memory. They need not exist yet.
func InMemory(dirs []Dir) ([]int, error) {
	var out []int
	for i, d := range dirs {
		u, err := usageAbove(d.Path)
		if err != nil {
			return nil, err
		}
		if u.Memory {
			out = append(out, i)
		}
	}
	return out, nil
}

// FreeIn returns about how many bytes a Space with the directories could hold. They need not exist yet.
func FreeIn(dirs []Dir) (free int64, err error) {
	seen := map[string]bool{}
	for _, d := range dirs {
		u, err := usageAbove(d.Path)
		if err != nil {
			return 0, err
		}
		room := max(u.Free-min(u.Total/20, maxLowWater), 0)
		if !seen[u.Device] || d.Limit > 0 {
			free += min(room, cmp.Or(d.Limit, room))
		}
		seen[u.Device] = true
	}
	return free, nil
}

// usageAbove returns the usage of the nearest existing parent directory: the missing directories will be created there.
func usageAbove(path string) (Usage, error) {
	for {
		u, err := usage(path)
		if err == nil || !errors.Is(err, unix.ENOENT) || path == filepath.Dir(path) {
			return u, err
		}
		path = filepath.Dir(path)
	}
}

// lowWater returns the free bytes of a disk below which no attempt starts.
func (s *Space) lowWater(u Usage) int64 {
	if reserve := s.c.Reserve.of(u); reserve > 0 && !s.c.Alone {
		return reserve
	}
	return min(u.Total/20, maxLowWater)
}

// room returns how many bytes may be written below each temporary directory, without subtracting reservations. It is 0
// for a disk whose usage cannot be read, and for a directory that was removed and cannot be created again; lost has the
// reason.
func (s *Space) room() (room []int64, lost []error) {
	room, lost = make([]int64, len(s.c.Dirs)), s.renew()
	for i, d := range s.c.Dirs {
		if lost[i] != nil {
			continue
		}
		u, err := s.c.Usage(d.Path)
		if err != nil {
			s.c.Log.Warn("cannot read the free space of a scratch disk", "error", err)
			continue
		}
		room[i] = u.Free - s.lowWater(u)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, d := range s.c.Dirs {
		if d.Limit > 0 {
			room[i] = min(room[i], d.Limit-s.usedOn(i))
		}
		room[i] = s.withinLimit(room[i])
	}
	return room, lost
}

// Free returns how many bytes attempts may still reserve on all disks. low reports that every disk has reached its
// reserve or its limit, so that no attempt that writes here should start. A lost directory is not low: waiting does not
// free space there, and attempts must fail with the reason.
func (s *Space) Free() (free int64, low bool) {
	room, lost := s.room()
	s.mu.Lock()
	defer s.mu.Unlock()
	low = true
	for i := range room {
		low = low && room[i] <= 0 && lost[i] == nil
		free += max(0, room[i]-s.outstanding(i))
	}
	return max(s.withinLimit(free), 0), low
}

// outstanding returns the reserved bytes on a disk that were not written yet. It must be called with mu held.
func (s *Space) outstanding(dir int) (n int64) {
	for r := range s.reserved {
		if r.on.on == dir && r.bytes > 0 {
			n += max(0, r.bytes-s.below(r.path, false))
		}
	}
	return n
}

// Reservation is reserved space for one attempt. It must be released when the attempt has ended. Files that the attempt
// leaves are counted until they are removed.
type Reservation struct {
	s     *Space
	on    *run
	bytes int64
	path  string // directory that the attempt writes to

	// Space.mu guards these fields; see SetQuota. written is an upper bound of the size of the attempt's files.
	quota, written int64
	exceeded       bool
}

// Reserve reserves bytes on the disk with the most space. name is the directory of the attempt relative to the run
// directory. The error is ENOSPC if no disk has enough space besides the other reservations. Since bytes is an
// estimate, an attempt without other reservations gets a directory in any case, and so does an attempt that writes
// nothing.
func (s *Space) Reserve(name string, bytes int64) (*Reservation, error) {
	room, lost := s.room()
	if err := errors.Join(lost...); err != nil && !slices.Contains(lost, nil) {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	best := max(slices.Index(lost, nil), 0)
	for i := range room {
		room[i] -= s.outstanding(i)
		if lost[i] == nil && room[i] > room[best] {
			best = i
		}
	}
	othersReserved := len(s.reserved) > 0
	if bytes > 0 && (room[best] <= 0 || (othersReserved && bytes > room[best])) {
		return nil, fmt.Errorf("%d bytes of scratch are needed, %d are left on %s: %w", bytes, max(0, room[best]),
			s.c.Dirs[best].Path, unix.ENOSPC)
	}
	if best >= len(s.runs) {
		return nil, fmt.Errorf("the scratch directories are closed")
	}
	r := &Reservation{s: s, on: s.runs[best], bytes: bytes}
	r.path = r.on.dir + "/" + name
	s.reserved[r] = true
	return r, nil
}

// SetQuota limits the files of the attempt: those in its directory, and in directories whose names add a dot and more
// to that. 0 is no limit.
func (r *Reservation) SetQuota(bytes int64) {
	r.s.mu.Lock()
	defer r.s.mu.Unlock()
	r.quota = bytes
}

// Exceeded reports whether a write has failed because of the quota.
func (r *Reservation) Exceeded() bool {
	r.s.mu.Lock()
	defer r.s.mu.Unlock()
	return r.exceeded
}

func (r *Reservation) owns(path string) bool {
	rest, ok := strings.CutPrefix(path, r.path)
	return ok && rest != "" && (rest[0] == '/' || rest[0] == '.')
}

// charge returns ENOSPC if a file cannot grow by some bytes within the quota of its attempt. It must be called with mu
// held.
func (s *Space) charge(path string, bytes int64) error {
	for r := range s.reserved {
		if r.quota == 0 || !r.owns(path) {
			continue
		}
		if r.written+bytes > r.quota { // some files may have been removed
			r.written = 0
			for name, f := range s.files {
				if r.owns(name) {
					r.written += f.size
				}
			}
		}
		if r.written+bytes > r.quota {
			r.exceeded = true
			return fmt.Errorf("the attempt has reached its %d bytes of --max-scratch: %w", r.quota, unix.ENOSPC)
		}
		r.written += bytes
	}
	return nil
}

// Dir returns the run directory that has the space.
func (r *Reservation) Dir() string { return r.on.dir }

// Release ends the reservation. It may be called again.
func (r *Reservation) Release() {
	r.s.mu.Lock()
	defer r.s.mu.Unlock()
	delete(r.s.reserved, r)
}
