package publish

import (
	"errors"
	"io/fs"
	"path"
	"path/filepath"
	"strings"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/internal/uuidtext"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// A program that runs a day again writes 2026-03-02.parquet again, and relies on replacing the old rows by that. So a
// file that has lost rows gets its name back, and so does one that a job keeps apart. It is published under a name of
// its own first, because a commit needs the old and the new file at the same time, and is renamed when the old
// one is gone.

// oldName is the name To that the new file From gets back. Both are paths below the output. It is durable.
type oldName struct {
	From string `json:"from"`
	To   string `json:"to"`
}

// oldNamesOf returns the new files of a job that get the names of old ones. An object cannot be renamed.
func oldNamesOf(a *commit.StepArgs, added []string) (names []oldName) {
	switch {
	case storage.IsURL(a.Conf.Out):
		return nil
	case a.Replacement.KeepsNames && !a.Replacement.ChangesRows:
		return keptNames(a.Conf.UUID, added)
	case !a.Replacement.ChangesRows:
		return nil
	}
	// The ending of a new name can state another codec, and its beginning is ambiguous if only the old endings differ.
	exact, byStem := map[string]string{}, map[string][]string{}
	for _, f := range a.Replacement.Files {
		// No program writes a name with a UUID twice.
		if dir, name := path.Split(f.Path); f.Fate == layout.Carried && uuidtext.Find(name) == "" {
			rewritten := dir + model.RewrittenName(name, a.Conf.UUID, nil)
			stem, _, _ := strings.Cut(rewritten, a.Conf.UUID)
			exact[rewritten], byStem[stem] = f.Path, append(byStem[stem], f.Path)
		}
	}
	for _, final := range added {
		stem, _, _ := strings.Cut(final, a.Conf.UUID)
		if old, ok := exact[final]; ok {
			names = append(names, oldName{From: final, To: old})
		} else if len(byStem[stem]) == 1 {
			names = append(names, oldName{From: final, To: byStem[stem][0]})
		}
	}
	return names
}

// keptNames is oldNamesOf for model.KeptName.
func keptNames(uuid string, added []string) (names []oldName) {
	for _, final := range added {
		if stem, ending, isKept := strings.Cut(final, "."+uuid); isKept {
			names = append(names, oldName{From: final, To: stem + ending})
		}
	}
	return names
}

// lastingNames returns a function that gives the path which a new file has when its job has ended.
func lastingNames(a *commit.StepArgs, added []string) func(final string) string {
	to := map[string]string{}
	for _, n := range oldNamesOf(a, added) {
		to[n.From] = n.To
	}
	return func(final string) string {
		if old, ok := to[final]; ok {
			return old
		}
		return final
	}
}

// renamingSign exists once the old files are gone. From then on a file with an old name is a new one, also if its size
// and its time are those of the old one.
func (l places) renamingSign() string { return filepath.Join(l.side, "renaming") }

// restoreNames gives the old names back. It can be repeated from any point.
func (l places) restoreNames(names []oldName) error {
	if len(names) == 0 {
		return nil
	}
	err := vfs.WriteFile(l.fs, l.renamingSign(), nil)
	if errors.Is(err, fs.ErrExist) {
		err = l.fs.SyncDir(l.side)
	}
	if err != nil {
		return err
	}
	dirs := map[string]bool{}
	for _, n := range names {
		from, to := filepath.Join(l.out, n.From), filepath.Join(l.out, n.To)
		dirs[filepath.Dir(to)] = true
		taken, err := exists(l.fs, to)
		switch {
		case err != nil:
		case taken: // by this file, or by one that a program has written since the commit to replace these rows
			err = l.fs.Remove(from)
		default:
			err = l.fs.Rename(from, to)
		}
		if err := notIf(missing, err); err != nil {
			return err
		}
	}
	return l.syncRemovals(dirs)
}

// addRenaming adds the signs by which a reader notices that a file has got its old name during a listing. It reports
// whether the output has only new files.
func (v *view) addRenaming(l places, names []oldName) (bool, error) {
	if len(names) == 0 {
		return false, nil
	}
	renaming, err := exists(l.fs, l.renamingSign())
	for i := 0; err == nil && renaming && i < len(names); i++ {
		var waits bool
		if waits, err = exists(l.fs, filepath.Join(l.out, names[i].From)); waits {
			v.signs[filepath.Join(l.out, names[i].From)] = 1
		}
	}
	if renaming {
		v.signs[l.renamingSign()] = 1
	}
	return renaming, err
}
