package sink

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"sync"

	"github.com/sluice-engine/sluice/storage/vfs"
)

// inPlace has the files that an attempt writes under their final names on a disk, and the directories that it has made
// for them. Its methods may be called concurrently.
type inPlace struct {
	fs      vfs.FS
	private bool // as in model.TableWriting

	mu          sync.Mutex // guards the rest
	files, dirs []string
}

// maxCreates limits how often a file is created again because another attempt has removed its empty directory.
const maxCreates = 5

// create creates a file and the directories above it. The publication syncs the directories.
func (p *inPlace) create(name string) (f vfs.File, err error) {
	p.note(&p.files, name)
	create := p.fs.CreateNew
	if p.private {
		create = p.fs.CreatePrivate
	}
	for range maxCreates {
		if f, err = create(name); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		if err := p.makeDir(filepath.Dir(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	return f, err
}

func (p *inPlace) makeDir(dir string) error {
	err := p.fs.Mkdir(dir)
	if parent := filepath.Dir(dir); errors.Is(err, fs.ErrNotExist) && parent != dir {
		if err = p.makeDir(parent); err == nil {
			err = p.fs.Mkdir(dir)
		}
	}
	if err == nil {
		p.note(&p.dirs, dir)
	}
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	return err
}

func (p *inPlace) note(list *[]string, name string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	*list = append(*list, name)
}

// remove removes the files that are not kept, and the directories that are empty then. No file may be created
// meanwhile.
func (p *inPlace) remove(kept map[string]bool) error {
	var errs []error
	for _, name := range p.files {
		if !kept[name] {
			errs = append(errs, removeStaged(p.fs, name))
		}
	}
	slices.Sort(p.dirs)
	for _, dir := range slices.Backward(p.dirs) {
		_ = p.fs.Remove(dir) // it stays if it has other files
	}
	p.files, p.dirs = nil, nil
	return errors.Join(errs...)
}
