// Package unsynced writes files that are useless after the end of their process, without waiting for the disk.
package unsynced

import (
	"errors"

	"github.com/sluice-engine/sluice/storage/vfs"
)

// FS syncs no directory, and none of the files that it creates. It hides the object stores of the file system below it.
type FS struct{ vfs.FS }

func (u FS) Create(name string) (vfs.File, error) { return wrap(u.FS.Create(name)) }

func (u FS) CreateNew(name string) (vfs.File, error) { return wrap(u.FS.CreateNew(name)) }

func (u FS) CreatePrivate(name string) (vfs.File, error) { return wrap(u.FS.CreatePrivate(name)) }

func (FS) SyncDir(string) error { return nil }

func (FS) OpenBarrier(string) (vfs.Barrier, error) { return nil, errors.ErrUnsupported }

type file struct{ vfs.File }

func wrap(f vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	return file{f}, nil
}

func (file) Sync() error { return nil }
