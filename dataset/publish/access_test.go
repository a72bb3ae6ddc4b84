package publish

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// acl is the ACL u::rwx,u:12345:r-x,g::r-x,m::r-x,o::--- in the binary form of Linux.
const acl = "\x02\x00\x00\x00" + "\x01\x00\x07\x00\xff\xff\xff\xff" + "\x02\x00\x05\x00\x39\x30\x00\x00" +
	"\x04\x00\x05\x00\xff\xff\xff\xff" +
	"\x10\x00\x05\x00\xff\xff\xff\xff" + "\x20\x00\x00\x00\xff\xff\xff\xff"

// access returns the owner, mode and ACLs of a file or directory as text.
func access(t *testing.T, path string) string {
	t.Helper()
	var st unix.Stat_t
	if err := unix.Lstat(path, &st); err != nil {
		t.Fatal(err)
	}
	text := fmt.Sprintf("%o %d:%d", st.Mode, st.Uid, st.Gid)
	for _, name := range []string{"user.owner", "system.posix_acl_access", "system.posix_acl_default"} {
		b := make([]byte, 200)
		if n, err := unix.Getxattr(path, name, b); err == nil {
			text += fmt.Sprintf(" %s=%x", name, b[:n])
		}
	}
	return text
}

// prepared is a directory with access that a user has set, as a parent of an output or as the output itself.
type prepared struct {
	path          string
	mode          uint32
	uid, gid      int
	acl, defaults bool
}

func (p prepared) make(t *testing.T) {
	t.Helper()
	if err := os.MkdirAll(p.path, 0o777); err != nil {
		t.Fatal(err)
	}
	if os.Getuid() != 0 {
		p.uid, p.gid = os.Getuid(), os.Getgid()
	}
	err := os.Chown(p.path, p.uid, p.gid)
	if err == nil {
		err = unix.Chmod(p.path, p.mode)
	}
	if err != nil {
		t.Fatal(err)
	}
	attrs := map[string]string{"user.owner": "sales"}
	if p.acl {
		attrs["system.posix_acl_access"] = acl
	}
	if p.defaults {
		attrs["system.posix_acl_default"] = acl
	}
	for name, value := range attrs {
		if err := unix.Setxattr(p.path, name, []byte(value), 0); err != nil {
			t.Skipf("%s lacks the extended attribute %s: %v", p.path, name, err)
		}
	}
}

func TestOutputsKeepTheirAccessInEveryMode(t *testing.T) {
	for _, inside := range []bool{false, true} {
		for _, mode := range []model.Mode{model.ModeError, model.ModeIgnore, model.ModeAppend, model.ModeOverwrite,
			model.ModeOverwritePartitions, model.ModeCompact} {
			for _, empty := range []bool{true, false} {
				if !empty && (mode == model.ModeError || mode == model.ModeIgnore) {
					continue
				}
				t.Run(fmt.Sprintf("%s, empty %v, inside %v", mode, empty, inside), func(t *testing.T) {
					out := filepath.Join(t.TempDir(), "mart")
					if !empty {
						seed(t, out)
					}
					dirs := []prepared{
						{path: out, mode: 0o2750, uid: 1001, gid: 12345, acl: true, defaults: true},
						{path: filepath.Join(out, "type=a"), mode: 0o2770, uid: 1002, gid: 12346},
					}
					for _, d := range dirs {
						d.make(t)
					}
					for _, d := range dirs { // remove the access that inner directories have inherited
						if !d.defaults {
							_ = unix.Removexattr(d.path, "system.posix_acl_default")
							_ = unix.Removexattr(d.path, "system.posix_acl_access")
							d.make(t)
						}
					}
					before := []string{access(t, out), access(t, dirs[1].path)}
					want := madeThere(t, out, dirs[1].path)

					w := &world{t: t, fs: vfs.OS, out: out, job: "j1", inside: inside}
					if err := w.prepare(mode); err != nil {
						t.Fatal(err)
					}
					if err := w.publish(); err != nil {
						t.Fatal(err)
					}
					for i, path := range []string{out, dirs[1].path} {
						if got := access(t, path); got != before[i] {
							t.Errorf("%s had %s and has %s", path, before[i], got)
						}
					}
					got := []string{access(t, filepath.Join(out, "type=b/part-0.parquet")),
						access(t, filepath.Join(out, "type=a/part-0.parquet"))}
					if fmt.Sprint(got) != fmt.Sprint(want) {
						t.Errorf("new files have %s, and files made there %s", got, want)
					}
				})
			}
		}
	}
}

// madeThere returns the access of files that are created in a new directory of an output, and in an existing one.
func madeThere(t *testing.T, out, dir string) (got []string) {
	t.Helper()
	made := filepath.Join(out, "made")
	if err := os.Mkdir(made, 0o777); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{made, dir} {
		path := filepath.Join(dir, "file")
		if err := os.WriteFile(path, nil, 0o666); err != nil {
			t.Fatal(err)
		}
		got = append(got, access(t, path))
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Remove(made); err != nil {
		t.Fatal(err)
	}
	return got
}

// A directory that another program creates during the exchange, and a prepared directory without files, keep their
// access.
func TestOtherDirectoriesOfAnOutputAreKept(t *testing.T) {
	needExchange(t)
	out := filepath.Join(t.TempDir(), "mart")
	seed(t, out)
	ready := prepared{path: filepath.Join(out, "type=c"), mode: 0o2770, gid: 12345, defaults: true}
	ready.make(t)
	late := prepared{path: filepath.Join(out, "type=d"), mode: 0o700, uid: 1001}
	fsys := vfs.Simulated(func(call vfs.Call, names ...string) error {
		if call == vfs.CallExchange && names[1] == out {
			late.make(t)
			return os.WriteFile(filepath.Join(late.path, "late.parquet"), []byte("late"), 0o666)
		}
		return nil
	})
	before := access(t, ready.path)
	w := &world{t: t, fs: fsys, out: out, job: "j1"}
	if err := w.prepare(model.ModeOverwrite); err != nil {
		t.Fatal(err)
	}
	if err := w.publish(); err != nil {
		t.Fatal(err)
	}
	if got := access(t, ready.path); got != before {
		t.Errorf("%s had %s and has %s", ready.path, before, got)
	}
	if info, err := os.Stat(late.path); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("%s: %v, %v; want the permissions 0700", late.path, info, err)
	}
	if got := tree(t, out); got != newTree+"\ntype=d/late.parquet=late" {
		t.Errorf("got:\n%s\nwant the new files and the late one", got)
	}
}

// If a new directory cannot get the access of the old one, the old one is kept. This is decided before the job runs.
func TestDirectoryIsKeptIfItsAccessCannotBeCopied(t *testing.T) {
	out := filepath.Join(t.TempDir(), "mart")
	seed(t, out)
	if err := os.Chmod(out, 0o750); err != nil {
		t.Fatal(err)
	}
	before := inode(t, out)
	w := &world{t: t, out: out, job: "j1",
		fs: vfs.Simulated(always(map[vfs.Call]error{vfs.CallSetAccess: unix.EPERM})(out))}
	if err := w.prepare(model.ModeOverwrite); err != nil {
		t.Fatal(err)
	}
	if side := filepath.Join(out, controlDir); !strings.HasPrefix(w.args.Conf.StagingDir, side) {
		t.Errorf("files of an output with mode 0750 are staged in %s", w.args.Conf.StagingDir)
	}
	if err := w.publish(); err != nil {
		t.Fatal(err)
	}
	if inode(t, out) != before || tree(t, out) != newTree {
		t.Errorf("another directory, or:\n%s", tree(t, out))
	}
}

// If directories above the output restrict the access of other users, the side has the same restrictions.
func TestTheSideIsAsPrivateAsTheOutput(t *testing.T) {
	for _, c := range []struct{ lake, out, want fs.FileMode }{
		{0o755, 0o755, 0o755}, {0o755, 0o700, 0o700}, {0o755, 0o750, 0o750}, {0o700, 0o755, 0o700}, {0o750, 0o777, 0o750},
	} {
		lake := filepath.Join(t.TempDir(), "lake")
		out := filepath.Join(lake, "day=1")
		seed(t, out)
		if err := os.Chmod(lake, c.lake); err != nil {
			t.Fatal(err)
		}
		if err := os.Chmod(out, c.out); err != nil {
			t.Fatal(err)
		}
		w := &world{t: t, fs: vfs.OS, out: out, job: "j1"}
		if err := w.prepare(model.ModeOverwrite); err != nil {
			t.Fatal(err)
		}
		side := filepath.Join(filepath.Dir(lake), "_sluice-j1.tmp")
		if info, err := os.Stat(side); err != nil || info.Mode().Perm() != c.want {
			t.Errorf("%o in %o: the side has %v, %v", c.out, c.lake, info, err)
		}
		if err := w.publish(); err != nil {
			t.Fatal(err)
		}
		if info, err := os.Stat(out); err != nil || info.Mode().Perm() != c.out {
			t.Errorf("%o: the output has %v, %v", c.out, info, err)
		}
	}
}
