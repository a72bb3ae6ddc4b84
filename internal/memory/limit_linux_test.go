//go:build !portable

package memory

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

const gib = 1 << 30

func TestFindTakesTheSmallestLimit(t *testing.T) {
	machine := meminfoWith(t, "MemTotal:        8388608 kB\nMemFree:         1000 kB\n")
	for _, c := range []struct {
		group uint64
		err   error
		want  Limit
	}{
		{gib, nil, Limit{Bytes: gib, Cgroup: true}},
		{16 * gib, nil, Limit{Bytes: 8 * gib}},
		{0, memlimit.ErrNoLimit, Limit{Bytes: 8 * gib}},
		{0, os.ErrNotExist, Limit{Bytes: 8 * gib}},
	} {
		got, err := find(machine, func() (uint64, error) { return c.group, c.err })
		if err != nil || got != c.want {
			t.Errorf("groups with %d, %v: got %+v, %v; want %+v", c.group, c.err, got, err, c.want)
		}
	}
}

func TestFindOnThisMachine(t *testing.T) {
	l, err := Find()
	if err != nil || l.Bytes < 1<<20 {
		t.Fatalf("got %+v, %v; want a limit of at least 1 MiB", l, err)
	}
}

func TestUnwritten(t *testing.T) {
	if n, err := Unwritten(); err != nil || n < 0 {
		t.Errorf("%d bytes, %v", n, err)
	}
	path := filepath.Join(t.TempDir(), "meminfo")
	for text, want := range map[string]int64{
		"Dirty:    12 kB\nWriteback:   3 kB\nWritebackTmp:  500 kB\n": 15 << 10,
		"Dirty:    12 kB\n":                     0,
		"Dirty:    12 kB\nWriteback: many kB\n": 0,
	} {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		if n, err := meminfo(path, "Dirty", "Writeback"); n != want || (err == nil) != (want > 0) {
			t.Errorf("%q: %d bytes, %v, want %d", text, n, err, want)
		}
	}
}

func TestFindReportsDamage(t *testing.T) {
	if _, err := find(meminfoWith(t, "MemTotal: many kB\n"), memlimit.Limit(gib)); err == nil {
		t.Fatal("want an error")
	}
}

func meminfoWith(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "meminfo")
	if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}
