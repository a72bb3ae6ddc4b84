package vfs

import (
	"errors"
	"io/fs"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// OS is the file system of the operating system.
var OS FS = osFS{}

// Call is a system call whose result differs between file systems.
type Call string

// The calls that are passed to an Answer.
const (
	CallStat         Call = "stat"
	CallOpen         Call = "open"
	CallReadDir      Call = "readdir"
	CallRename       Call = "rename"
	CallExchange     Call = "exchange"
	CallLink         Call = "link"
	CallRemove       Call = "remove"
	CallSyncDir      Call = "fsync of a directory"
	CallSyncToDrive  Call = "fsync that ends in the cache of the drive"
	CallFlushDrive   Call = "flush of the cache of the drive"
	CallLock         Call = "flock"
	CallLockReadOnly Call = "flock of a file that is open for reading"
	CallSetAccess    Call = "chmod, chown, setxattr"
)

// Answer returns the error of a file system for a call, or nil to perform the call. names are the arguments of the
// call; for a rename the old path comes first.
type Answer func(call Call, names ...string) error

// Simulated returns the file system of the operating system with the errors of another kind of file system: a network
// file system, one of a container, one in user space. Tests use it.
func Simulated(answer Answer) FS { return osFS{answer: answer} }

// SimulatedMac is Simulated with the Barrier of macOS on every system. answer may be nil.
func SimulatedMac(answer Answer) FS { return osFS{answer: answer, mac: true} }

type osFS struct {
	answer Answer
	mac    bool
}

func (o osFS) ask(call Call, names ...string) error {
	if o.answer == nil {
		return nil
	}
	if err := o.answer(call, names...); err != nil {
		return &fs.PathError{Op: string(call), Path: names[0], Err: err}
	}
	return nil
}

func wrap(f *os.File, err error) (File, error) {
	if err != nil {
		return nil, err
	}
	return f, nil
}

func (o osFS) Open(name string) (File, error) {
	if err := o.ask(CallOpen, name); err != nil {
		return nil, err
	}
	return wrap(openToRead(name))
}

func (osFS) Create(name string) (File, error) { return wrap(os.Create(name)) }

func (osFS) CreateNew(name string) (File, error) {
	return wrap(os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o666))
}

func (osFS) CreatePrivate(name string) (File, error) {
	return wrap(os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600))
}

func (o osFS) Rename(from, to string) error {
	if err := o.ask(CallRename, from, to); err != nil {
		return err
	}
	return os.Rename(from, to)
}

func (o osFS) Link(from, to string) error {
	if err := o.ask(CallLink, from, to); err != nil {
		return err
	}
	return os.Link(from, to)
}

func (o osFS) Remove(name string) error {
	if err := o.ask(CallRemove, name); err != nil {
		return err
	}
	return os.Remove(name)
}

func (o osFS) RemoveAll(name string) error {
	if o.answer == nil {
		return os.RemoveAll(name)
	}
	entries, err := os.ReadDir(name) // one name at a time, so that the answer applies to each
	for _, e := range entries {
		err = errors.Join(err, o.RemoveAll(name+"/"+e.Name()))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, unix.ENOTDIR) {
		return err
	}
	if err := o.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func (osFS) Mkdir(name string) error        { return os.Mkdir(name, 0o777) }
func (osFS) MkdirPrivate(name string) error { return os.Mkdir(name, 0o700) }

func (osFS) MkdirAll(name string) error {
	if os.Mkdir(name, 0o777) == nil { // the parent usually exists, which os.MkdirAll would check first
		return nil
	}
	return os.MkdirAll(name, 0o777)
}

func (o osFS) Stat(name string) (fs.FileInfo, error) {
	if err := o.ask(CallStat, name); err != nil {
		return nil, err
	}
	return os.Stat(name)
}

func (o osFS) Lstat(name string) (fs.FileInfo, error) {
	if err := o.ask(CallStat, name); err != nil {
		return nil, err
	}
	return os.Lstat(name)
}

func (o osFS) ReadDir(name string) ([]fs.DirEntry, error) {
	if err := o.ask(CallReadDir, name); err != nil {
		return nil, err
	}
	return os.ReadDir(name)
}

func (osFS) Touch(name string) error {
	now := time.Now()
	return os.Chtimes(name, now, now)
}

func (o osFS) Exchange(a, b string) error {
	err := o.ask(CallExchange, a, b)
	if err == nil {
		err = exchange(a, b)
	}
	if unsupported(err) {
		err = errUnsupported
	}
	if err != nil {
		return &os.LinkError{Op: "exchange", Old: a, New: b, Err: err}
	}
	return nil
}

// unsupported reports whether an error means that the file system does not support the call.
// errors.ErrUnsupported matches ENOSYS, ENOTSUP and EOPNOTSUPP; the last two differ on macOS.
func unsupported(err error) bool {
	return errors.Is(err, errUnsupported) || errors.Is(err, unix.EINVAL) || errors.Is(err, unix.ENOTTY)
}

func (o osFS) OpenBarrier(dir string) (Barrier, error) {
	if o.mac {
		return o.openDrive(dir)
	}
	return o.openBarrier(dir)
}

func (o osFS) SyncDir(name string) (err error) {
	d, err := os.Open(name)
	if errors.Is(err, fs.ErrPermission) {
		return nil // the directory is writable but not readable, and only an open directory can be synced
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	if err = o.ask(CallSyncDir, name); err == nil {
		err = d.Sync()
	}
	return ofDirSync(err)
}

// ofDirSync returns the error of the sync of a directory, or nil if the file system cannot sync directories: SMB and
// file systems in user space return one of several errors, and there is no alternative call.
func ofDirSync(err error) error {
	if unsupported(err) || errors.Is(err, unix.EBADF) || errors.Is(err, fs.ErrPermission) {
		return nil
	}
	return err
}
