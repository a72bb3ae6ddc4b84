package publish

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/storage/unsynced"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// valueDirs matches the names of directories that are a part of a data set: those of Hive, and dates and hours without
// a column name, as in 2024/05/01.
var valueDirs = lazy.Regexp(`=|^[0-9][0-9T:.-]*$`)

// sideLevels returns the directories that can contain the side, as numbers of levels above the output, in order of
// preference. 0 is the output's control directory, which is always the last choice.
func sideLevels(o Order) (heights []int) {
	up := levels(o.Out, AboveValues(o.Out))
	if up > 1 && (o.Allowed == nil || o.Allowed(parent(o.Out, up))) {
		heights = append(heights, up)
	}
	if filepath.Dir(o.Out) != o.Out {
		heights = append(heights, 1)
	}
	return append(heights, 0)
}

// AboveValues returns the directory that contains the data set of an output: the parent of the output, above all
// directories that are a part of the data set. It returns the root of the file system for itself.
func AboveValues(out string) string {
	for valueDirs().MatchString(filepath.Base(out)) && filepath.Dir(out) != out {
		out = filepath.Dir(out)
	}
	return filepath.Dir(out)
}

// cannotBe reports whether an error means that a directory cannot be used for its purpose, by this process or on this
// file system. The caller then tries another directory or method.
func cannotBe(err error) bool {
	causes := []error{fs.ErrPermission, errors.ErrUnsupported, unix.EROFS, unix.EXDEV, unix.EBUSY, unix.EINVAL,
		unix.EMLINK, unix.ENAMETOOLONG}
	return slices.ContainsFunc(causes, func(e error) bool { return errors.Is(err, e) })
}

// makeSide creates the side in the first of the places from which files can be renamed into the output.
func (c *Claim) makeSide(l *places, heights []int) error {
	for _, up := range heights {
		l.side = sideAt(l.out, l.job, up)
		if err := c.moveSide(l.side); err != nil {
			return err
		}
		if up == 0 {
			return l.fs.MkdirAll(l.stage())
		}
		err := l.tryStage(up)
		if err == nil {
			return nil
		}
		if rerr := l.fs.RemoveAll(l.side); rerr != nil || !cannotBe(err) {
			return errors.Join(err, rerr)
		}
	}
	return nil
}

// tryStage creates the staging directory outside of the output. Its permissions are restricted by those of the output
// and of the directories above it, so that staged files are readable only for users who can read the output. New files
// inherit the same access as in the output.
func (l places) tryStage(up int) error {
	if err := l.fs.MkdirPrivate(l.side); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	var above []string
	for n := 1; n < up; n++ {
		above = append(above, parent(l.out, n))
	}
	if err := l.fs.CopyAccess(l.side, l.out, above...); err != nil {
		return err
	}
	if err := l.fs.MkdirAll(l.stage()); err != nil {
		return err
	}
	if err := l.fs.CopyAccess(l.stage(), l.out); err != nil {
		return err
	}
	// Equal device numbers are not sufficient: with bind mounts, quotas and subvolumes, a rename on one device can
	// fail.
	from, to := filepath.Join(l.stage(), "try.tmp"), l.tryName()
	err := vfs.WriteFile(unsynced.FS{FS: l.fs}, from, nil)
	if err != nil && !errors.Is(err, fs.ErrExist) { // of a job that is resumed
		return err
	}
	if err := l.fs.Rename(from, to); err != nil {
		return err
	}
	return l.fs.Remove(to)
}

func (l places) tryName() string { return filepath.Join(l.control(), "try-"+string(l.job)+".tmp") }

// prepareExchange creates the new output, still empty, if it can replace the output by an exchange of directories with
// the same owner, group, mode, ACLs and extended attributes. Otherwise files get their names in the output.
func (c *Claim) prepareExchange(l places) error {
	if filepath.Dir(l.side) == l.control() {
		return nil // a directory cannot be exchanged with one that contains it
	}
	entries, err := l.fs.ReadDir(l.out)
	if err != nil || slices.ContainsFunc(entries, isSystemDir) {
		return err
	}
	if err = l.tryExchange(); err == nil {
		err = c.makeNext(l)
	}
	if err != nil {
		err = errors.Join(notIf(cannotBe, err), l.fs.RemoveAll(l.next()), removeIfThere(l.fs, l.exchangeSign()))
	}
	return err
}

// notIf returns an error unless it is of some kind.
func notIf(kind func(error) bool, err error) error {
	if kind(err) {
		return nil
	}
	return err
}

// tryExchange tests whether the output can be exchanged. If not, cannotBe is true for the error. It changes no name in
// the output or next to it.
func (l places) tryExchange() error {
	full := filepath.Join(l.side, "b.tmp")
	err := l.tryOwn(full)
	if err == nil {
		err = l.tryMove(full)
	}
	return errors.Join(err, l.fs.RemoveAll(full))
}

// tryOwn tests the operations of an exchange with directories in the side, and leaves a directory at full that is not
// empty.
func (l places) tryOwn(full string) (err error) {
	other := filepath.Join(l.side, "a.tmp")
	if err := errors.Join(l.fs.MkdirAll(other), l.fs.MkdirAll(filepath.Join(full, "full"))); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, l.fs.RemoveAll(other)) }()
	for range 2 { // the second exchange restores the directories
		if err := l.fs.Exchange(other, full); err != nil {
			return err
		}
	}
	return l.tryRename(other, full)
}

// tryMove is tryRename for the output. The working directory must stay, too: the shell that has started the job would
// be left in a removed directory.
func (l places) tryMove(full string) error {
	if current, err := os.Getwd(); err == nil {
		current, err = filepath.EvalSymlinks(current)
		if err == nil && strings.HasPrefix(current+"/", l.out+"/") {
			return errors.ErrUnsupported
		}
	}
	return l.tryRename(l.out, full)
}

// tryRename tests whether a directory can be renamed, with a rename that must fail: a directory does not replace one
// that is not empty. File systems detect this only after they have checked that the directory can be moved at all. A
// mount point, a directory of another user or one of a container's image cannot.
//
// A known weakness: os.Rename returns EEXIST for such a target without calling the system, so only the wrappers of a
// file system can refuse. The other cases are found after the commit point, by finishByExchange.
func (l places) tryRename(dir, full string) error {
	err := l.fs.Rename(dir, full)
	switch {
	// the file system replaced it; tests with directories of the side come first, so the output is never affected
	case err == nil:
		return errors.Join(errors.ErrUnsupported, l.fs.Rename(full, dir))
	case errors.Is(err, unix.ENOTEMPTY) || errors.Is(err, unix.EEXIST):
		return nil
	}
	return err
}

// makeNext creates the directory that is exchanged with the output. Its subdirectories must get the access of the
// output's subdirectories, so this is tested as well.
func (c *Claim) makeNext(l places) error {
	if err := l.fs.MkdirPrivate(l.next()); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if err := l.fs.CopyAccess(l.next(), l.out); err != nil {
		return err
	}
	try := filepath.Join(l.side, "try")
	if err := l.fs.MkdirPrivate(try); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if err := l.tryAccess(l.out, try); err != nil {
		return errors.Join(err, l.fs.Remove(try))
	}
	if err := l.fs.Remove(try); err != nil {
		return err
	}
	if err := l.fs.MkdirAll(l.nextControl()); err != nil {
		return err
	}
	if err := c.mirrorTo(l.nextControl()); err != nil {
		return err
	}
	for _, sign := range []string{filepath.Join(l.nextControl(), l.newMark()), l.exchangeSign()} {
		if err := vfs.WriteFile(l.fs, sign, nil); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return l.fs.SyncDir(l.next())
}

// tryAccess copies the access of every directory below dir to the directory try.
func (l places) tryAccess(dir, try string) error {
	entries, err := l.fs.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if !e.IsDir() || e.Name() == controlDir {
			continue
		}
		below := filepath.Join(dir, e.Name())
		if err := l.fs.CopyAccess(try, below); err != nil {
			return err
		}
		if err := l.tryAccess(below, try); err != nil {
			return err
		}
	}
	return nil
}
