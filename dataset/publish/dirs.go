package publish

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"sync"

	"golang.org/x/sys/unix"
)

// dirs creates the directories in which new files get their names.
//
// A directory of the new output gets the access of the directory with the same name in the old output. New files must
// have the access that they would have if they had been created in their directory. They were created in the staging
// directory, which has the access of the output itself, so only files in other directories are changed.
type dirs struct {
	l      places
	target string
	staged string // the access that new files inherit in the staging directory

	mu   sync.Mutex // guards made; make is called by one goroutine
	made map[string]madeDir
}

// madeDir is a directory that exists.
type madeDir struct {
	path string
	like string // a file with the access that new files must get, "" if they have it already
}

func (l places) newDirs(target string) (*dirs, error) {
	staged, err := l.fs.Inherited(l.stage()) // missing if all files already have their final names
	return &dirs{l: l, target: target, staged: staged, made: map[string]madeDir{}}, notIf(missing, err)
}

// of returns the directory of a file. make must have been called for it.
func (d *dirs) of(final string) madeDir {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.made[filepath.Dir(final)]
}

// make creates a directory below the target, and the directories above it.
func (d *dirs) make(rel string) error {
	d.mu.Lock()
	_, made := d.made[rel]
	d.mu.Unlock()
	if made {
		return nil
	}
	dir := filepath.Join(d.target, rel)
	if rel != "." {
		if err := d.make(filepath.Dir(rel)); err != nil {
			return err
		}
		part := d.l.part(rel)
		chosen, err := exists(d.l.fs, part.exchangeSign())
		if err != nil {
			return err
		}
		if chosen {
			dir = part.next()
		} else if err := d.makeOne(dir, filepath.Join(d.l.out, rel)); err != nil {
			return err
		}
	}
	like, err := d.example(dir)
	if err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.made[rel] = madeDir{dir, like}
	return nil
}

func (d *dirs) makeOne(dir, old string) error {
	err := d.l.fs.Mkdir(dir)
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if dir == old {
		return nil
	}
	info, err := d.l.fs.Lstat(old)
	isFile := err == nil && !info.IsDir()
	if errors.Is(err, fs.ErrNotExist) || isFile {
		return nil
	}
	if err != nil {
		return err
	}
	return d.l.fs.CopyAccess(dir, old)
}

// example creates an empty file in a directory and moves it to the staging directory at once, so that readers do not
// find it. Its access is copied to new files. No file is needed if the access in the directory equals that of staged
// files.
func (d *dirs) example(dir string) (string, error) {
	inherited, err := d.l.fs.Inherited(dir)
	if err != nil || inherited == d.staged || d.staged == "" {
		return "", err
	}
	made, like := filepath.Join(dir, d.l.exampleName()),
		filepath.Join(d.l.stage(), fmt.Sprintf("like-%d.tmp", len(d.made)))
	if err := removeIfThere(d.l.fs, made); err != nil {
		return "", err
	}
	f, err := d.l.fs.CreateNew(made)
	if err != nil {
		return "", err
	}
	if err := f.Close(); err != nil {
		return "", err
	}
	return like, d.l.fs.Rename(made, like)
}

// nearestExample is example for a directory that must not be created yet. It will inherit from the nearest one that
// exists.
func (d *dirs) nearestExample(rel string) (string, error) {
	if made, known := d.made[rel]; known {
		return made.like, nil
	}
	like, err := d.example(filepath.Join(d.target, rel))
	if (missing(err) || errors.Is(err, unix.ENOTDIR)) && rel != "." {
		like, err = d.nearestExample(filepath.Dir(rel))
	}
	d.made[rel] = madeDir{like: like}
	return like, err
}

func (l places) exampleName() string { return "_like-" + string(l.job) + ".tmp" }
