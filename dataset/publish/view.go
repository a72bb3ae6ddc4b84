package publish

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// maxLists limits how often an input is listed until it does not change during the listing.
const maxLists = 10

// Settled lists inputs with list and removes the files that a publication in progress hides: its new files before its
// commit point, and the files that it replaces after it. So a reader sees either the old or the new data, never both.
//
// Files in object stores are returned as list has found them.
//
// The input is listed again if a publication made progress in the meantime. inputs are absolute paths or patterns.
func Settled(fsys vfs.FS, inputs []string, list func() ([]parquet.Found, error)) ([]parquet.Found, error) {
	return settled(fsys, inputs, list, false)
}

// SettledNextToWriters is Settled for a compaction, whose input may get files of other programs all the time. Its
// second listing counts even if the directory has changed. A file that it lacks is merely not merged, and an old file
// of a publication that has ended meanwhile cannot be opened.
func SettledNextToWriters(fsys vfs.FS, inputs []string, list func() ([]parquet.Found, error)) ([]parquet.Found, error) {
	return settled(fsys, inputs, list, true)
}

func settled(fsys vfs.FS, inputs []string, list func() ([]parquet.Found, error),
	nextToWriters bool) ([]parquet.Found, error) {
	before, err := look(fsys, inputs, nil)
	for try := range maxLists {
		if err != nil {
			return nil, err
		}
		found, err := list()
		if err != nil {
			return nil, err
		}
		after, err := look(fsys, inputs, found)
		if err != nil {
			return nil, err
		}
		if nextToWriters && try > 0 {
			for _, in := range inputs {
				delete(before.signs, in)
				delete(after.signs, in)
			}
		}
		if maps.Equal(before.signs, after.signs) {
			return slices.DeleteFunc(found, after.hides), nil
		}
		before = after
	}
	return nil, KeepsChanging(inputs...)
}

// Committed removes the files from a listing that a publication in progress hides. In contrast to Settled it accepts a
// listing that lacks some files of a publication, so the inputs may change all the time.
func Committed(fsys vfs.FS, inputs []string, found []parquet.Found) ([]parquet.Found, error) {
	v, err := look(fsys, inputs, found)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(found, v.hides), nil
}

// view contains the files that publications in progress hide.
type view struct {
	signs map[string]int64 // states of publications and modification times of directories, to detect changes
	old   map[string]layout.OldFile
	added map[string]bool
}

func newView() *view {
	return &view{signs: map[string]int64{}, old: map[string]layout.OldFile{}, added: map[string]bool{}}
}

func (v *view) hides(f parquet.Found) bool {
	old, ok := v.old[f.Path]
	unchangedOld := ok && old.Size == f.Size && old.ModTime == f.ModTime
	return v.added[f.Path] || unchangedOld
}

// look finds the publications in the outputs that contain the inputs, and in outputs below the inputs that contain the
// found files.
func look(fsys vfs.FS, inputs []string, found []parquet.Found) (*view, error) {
	v := newView()
	seen := map[string]bool{}
	up := func(dir string) error {
		for ; !seen[dir]; dir = filepath.Dir(dir) {
			seen[dir] = true
			if err := v.lookAt(fsys, dir); err != nil {
				return err
			}
		}
		return nil
	}
	for _, in := range inputs {
		if storage.IsURL(in) {
			continue
		}
		// The modification time changes when an output is exchanged or a publication ends.
		info, err := fsys.Stat(in)
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // a pattern, or a wrong path that list will report
			return nil, err
		}
		if err == nil && info.IsDir() {
			v.signs[in] = info.ModTime().UnixNano()
		}
		if err := up(in); err != nil {
			return nil, err
		}
	}
	for _, f := range found {
		if storage.IsURL(f.Path) {
			continue
		}
		if err := up(filepath.Dir(f.Path)); err != nil {
			return nil, err
		}
	}
	return v, nil
}

// lookAt reads the publish records in one directory, if it is an output.
func (v *view) lookAt(fsys vfs.FS, out string) error {
	entries, err := fsys.ReadDir(filepath.Join(out, controlDir))
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) || errors.Is(err, unix.ENOTDIR) {
		return nil
	}
	if err != nil {
		return err
	}
	if err := v.noteMarkers(fsys, out, entries); err != nil {
		return err
	}
	found, err := claims(fsys, filepath.Join(out, controlDir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	var publications []places
	for _, c := range found {
		body, err := c.body(fsys, out)
		if err != nil {
			return err
		}
		if c.owner != "" {
			publications = append(publications, places{fs: fsys, job: body.Job, out: out, side: body.Side})
		}
	}
	for _, l := range publications {
		if err := v.add(l); err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) {
			return err
		}
	}
	return v.addEarlier(fsys, out, entries)
}

// noteMarkers adds the signs of an output with a read list. Its control directory stays when a job ends, so the time of
// the output does not show a job that begins and ends during a listing.
func (v *view) noteMarkers(fsys vfs.FS, out string, control []fs.DirEntry) error {
	marked := false
	for _, e := range control {
		if rel := filepath.Join(controlDir, e.Name()); strings.HasPrefix(rel, versionPrefix) {
			v.signs[filepath.Join(out, rel)], marked = 1, true
		}
	}
	if !marked {
		return nil
	}
	info, err := fsys.Stat(filepath.Join(out, controlDir))
	if err == nil {
		v.signs[filepath.Join(out, controlDir)] = info.ModTime().UnixNano()
	}
	return notIf(missing, err)
}

// add records the files that one publication hides. If the whole output is exchanged, it hides none. A record or
// manifest that has been removed in the meantime is not an error: the next look finds a difference.
func (v *view) add(l places) error {
	committed, err := exists(l.fs, l.commit())
	if err != nil {
		return err
	}
	rec, err := readRecord(l.fs, l.record())
	if rec == nil || err != nil {
		return err
	}
	v.signs[l.record()] = 1
	if committed {
		v.signs[l.record()] = 2
	}
	l.side = rec.Side
	if renaming, err := v.addRenaming(l, rec.OldNames); renaming || err != nil {
		return err
	}
	if whole, err := l.exchanges(); whole || err != nil {
		return err
	}
	if rec.ReusesNames {
		if !committed {
			return nil
		}
		if renaming, err := exists(l.fs, l.next()); renaming || err != nil { // no choice of files is the old or the new data
			return cmp.Or(err, error(model.Failf(model.ReasonIO, "job %s is replacing the files in %s one by one: try "+
				"again, or run `%s` if that job has died", l.job, l.out, model.Command("sluice gc "+quote.Word(l.out)))))
		}
	}
	pending := false
	if committed {
		if pending, err = l.anyPending(rec.Remove); err != nil {
			return err
		}
	}
	if committed && !pending {
		for _, f := range rec.Remove {
			v.old[filepath.Join(l.out, f.Path)] = f
		}
		return nil
	}
	if pending { // directories that were already exchanged contain no old files
		v.signs[l.record()] = 3
	}
	added, err := l.added(rec.Manifests)
	if err != nil {
		v.signs[l.record()] = 0
		return err
	}
	for _, name := range added {
		exchanged := false
		if pending {
			if exchanged, err = l.wasExchanged(filepath.Dir(name)); err != nil {
				return err
			}
		}
		if !exchanged {
			v.added[filepath.Join(l.out, name)] = true
		}
	}
	return nil
}
