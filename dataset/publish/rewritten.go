package publish

import (
	"path/filepath"
	"strings"

	datanames "github.com/sluice-engine/sluice/dataset/names"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// This file has what differs in a directory for a job with layout.Replacement.ChangesRows.

// originals finds the files that a job writes again one by one, also those that keep their names. The zero value has
// none.
type originals struct {
	// paths has the result of key for the new name as its key.
	paths map[string]string
	key   func(final string) string
}

func (l places) originalsOf(a commit.StepArgs) originals {
	r, uuid := &a.Replacement, a.Conf.UUID
	o := originals{paths: map[string]string{}, key: func(final string) string {
		if !r.ChangesRows && strings.Contains(final, "."+uuid) {
			return datanames.Place(final)
		}
		stem, _, _ := strings.Cut(final, uuid) // the rest can change with the codec
		return stem
	}}
	for _, f := range r.Files {
		switch dir, name := filepath.Split(f.Path); {
		case r.ChangesRows && f.Fate == layout.Carried:
			o.paths[o.key(dir+model.RewrittenName(name, uuid, nil))] = filepath.Join(l.out, f.Path)
		case !r.ChangesRows && r.KeepsNames && r.PassesOn(f):
			o.paths[datanames.Place(f.Path)] = filepath.Join(l.out, f.Path)
		}
	}
	return o
}

// of returns the path of the file whose place a new file takes; "" if it has the rows of others.
func (o originals) of(final string) string {
	if len(o.paths) == 0 {
		return ""
	}
	return o.paths[o.key(final)]
}

// refuseLinks refuses a job that removes rows of a symbolic link. The plan has seen the version of the target, so the
// link would stay as a changed file, with all its rows.
func (l places) refuseLinks(r *layout.Replacement) error {
	if !r.ChangesRows {
		return nil
	}
	for _, f := range r.Files {
		info, err := l.fs.Lstat(filepath.Join(l.out, f.Path))
		if err != nil && !missing(err) { // the commit reports a missing file
			return err
		}
		if err == nil && f.Fate == layout.Carried && !info.Mode().IsRegular() {
			return RefuseLink(l.out, f.Path)
		}
	}
	return nil
}

// mayExchangeParts reports whether a job that removes and adds some files may exchange single directories. Between two
// exchanges, and after a crash there, the output has the old rows of one partition and the new rows of another. No
// reader could find a whole state then, not even the plan of the next job: a row that moves would be missing or double.
func mayExchangeParts(r *layout.Replacement, remove []layout.OldFile, added []string) bool {
	if !r.ChangesRows {
		return true
	}
	dirs := map[string]bool{}
	for _, name := range append(pathsOf(remove), added...) {
		if !IsMarker(name) && !commit.IsSummary(name) {
			dirs[filepath.Dir(name)] = true
		}
	}
	return len(dirs) == 1
}
