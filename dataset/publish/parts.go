package publish

import (
	"errors"
	"fmt"
	"hash/fnv"
	"path/filepath"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// A job that replaces a part of an output exchanges the directories in which it replaces files, one by one, so that a
// reader that only lists files finds either the old or the new files of a directory. Each such directory has places
// of its own, whose side is in the job's side. Files that are kept are linked into the new directory.

// part returns the places for the exchange of one directory of the output. The directory is exchanged if the side of
// these places exists.
func (l places) part(dir string) places {
	h := fnv.New128a()
	_, _ = h.Write([]byte(dir)) // a hash never returns an error
	return places{fs: l.fs, job: l.job, out: filepath.Join(l.out, dir),
		side: filepath.Join(l.side, "parts", fmt.Sprintf("%x", h.Sum(nil)))}
}

// byDir groups files by their directory below the output. Their paths become file names.
func byDir(files []layout.OldFile) map[string][]layout.OldFile {
	dirs := map[string][]layout.OldFile{}
	for _, f := range files {
		dir := filepath.Dir(f.Path)
		f.Path = filepath.Base(f.Path)
		dirs[dir] = append(dirs[dir], f)
	}
	return dirs
}

// chooseParts prepares the directories that are exchanged: those in which new files replace old ones. In other
// directories new files get their names next to the old ones.
func (l places) chooseParts(a commit.StepArgs, remove []layout.OldFile, added []string) error {
	if len(remove) == 0 || filepath.Dir(l.side) == l.control() || !mayExchangeParts(&a.Replacement, remove, added) {
		return nil
	}
	full := filepath.Join(l.side, "b.tmp")
	if err := l.tryOwn(full); err != nil {
		return errors.Join(notIf(cannotBe, err), l.fs.RemoveAll(full))
	}
	written := map[string]bool{}
	for _, name := range added {
		written[filepath.Dir(name)] = true
	}
	err := l.eachDir(remove, func(dir string, old []layout.OldFile) error {
		if dir == "." || !written[dir] { // the output's own directory contains the claim
			return nil
		}
		p := l.part(dir)
		if chosen, err := exists(l.fs, p.exchangeSign()); chosen || err != nil {
			return err
		}
		if err := l.fs.RemoveAll(p.side); err != nil {
			return err
		}
		if err := p.prepare(a, full, old); err != nil {
			return errors.Join(notIf(cannotBe, err), l.fs.RemoveAll(p.side))
		}
		return nil
	})
	return errors.Join(err, l.fs.RemoveAll(full))
}

// eachDir calls do for every directory of the files, concurrently.
func (l places) eachDir(files []layout.OldFile, do func(dir string, files []layout.OldFile) error) error {
	var g parallel.Group
	g.SetLimit(atOnce)
	for dir, files := range byDir(files) {
		g.Go(func() error { return do(dir, files) })
	}
	return g.Wait()
}

// prepare creates the new directory of a part, with the files that are kept.
func (l places) prepare(a commit.StepArgs, full string, old []layout.OldFile) error {
	if err := l.tryMove(full); err != nil {
		return err
	}
	if err := l.fs.MkdirAll(l.side); err != nil {
		return err
	}
	if err := l.fs.MkdirPrivate(l.next()); err != nil {
		return err
	}
	if err := l.fs.CopyAccess(l.next(), l.out); err != nil {
		return err
	}
	if err := l.linkOthers(a, old); err != nil {
		return err
	}
	if err := l.fs.Mkdir(l.nextControl()); err != nil {
		return err
	}
	if err := vfs.WriteFile(l.fs, filepath.Join(l.nextControl(), l.newMark()), nil); err != nil {
		return err
	}
	return vfs.WriteFile(l.fs, l.exchangeSign(), nil)
}

// pending reports whether the exchange of a part has not happened yet.
func (l places) pending() (bool, error) {
	return exists(l.fs, filepath.Join(l.nextControl(), l.newMark()))
}

// exchangeParts exchanges the prepared directories, after the commit point.
func (l places) exchangeParts(rec *record) error {
	return l.eachDir(rec.Remove, func(dir string, old []layout.OldFile) error {
		p := l.part(dir)
		chosen, err := exists(l.fs, p.side)
		if !chosen || err != nil {
			return err
		}
		whole, err := p.exchanges()
		if err != nil {
			return err
		}
		if whole {
			err = p.finishByExchange(old, rec.sparesWriters())
		}
		if !whole || errors.Is(err, errInPlace) {
			// next is still the new directory: the job's files are moved into the one that is kept.
			if err = p.removeLinks(); err == nil {
				err = p.emptyOld()
			}
		}
		if err != nil {
			return err
		}
		if err := removeIfThere(l.fs, filepath.Join(p.control(), p.newMark())); err != nil {
			return err
		}
		return removeEmptyDirs(l.fs, p.out, p.control())
	})
}

// anyPending reports whether new files may still be in a directory that was prepared for an exchange.
func (l places) anyPending(remove []layout.OldFile) (bool, error) {
	if pending, err := l.pending(); pending || err != nil {
		return pending, err
	}
	for dir := range byDir(remove) {
		if pending, err := l.part(dir).pending(); pending || err != nil {
			return pending, err
		}
	}
	return false, nil
}

// wasExchanged reports whether a directory was prepared and exchanged.
func (l places) wasExchanged(dir string) (bool, error) {
	p := l.part(dir)
	chosen, err := p.exchanges()
	if !chosen || err != nil {
		return false, err
	}
	pending, err := p.pending()
	return !pending, err
}
