package vfs

import (
	"errors"
	"io/fs"
	"path/filepath"

	"github.com/sluice-engine/sluice/internal/parallel"
)

// MkdirAll creates a directory and those above it durably: it syncs the name of each one that was missing. If a sync
// fails, it removes the new directories, because a repeated call would not sync them.
func MkdirAll(fsys FS, name string) error {
	var made []string // the deepest first
	for dir := filepath.Clean(name); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		_, err := fsys.Stat(dir)
		if err == nil {
			break
		}
		if !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		made = append(made, dir)
	}
	if err := fsys.MkdirAll(name); err != nil || len(made) == 0 {
		return err
	}
	var g parallel.Group
	for _, dir := range made {
		g.Go(func() error {
			if err := fsys.SyncDir(filepath.Dir(dir)); !errors.Is(err, fs.ErrNotExist) {
				return err
			}
			return nil // another process has removed the empty directory, which the first write to it reports
		})
	}
	err := g.Wait()
	if err != nil {
		for _, dir := range made {
			_ = fsys.Remove(dir) // another process may have written to it
		}
	}
	return err
}
