package publish

import (
	"path/filepath"
	"strings"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// This file has what differs in a directory for a job with layout.Replacement.ChangesRows.

// originals finds the files that a job writes again. The zero value has none.
type originals struct {
	uuid string
	// paths has the part of the new name before the UUID as its key. The rest can change with the codec.
	paths map[string]string
}

func (l places) originalsOf(a commit.StepArgs) originals {
	o := originals{uuid: a.Conf.UUID, paths: map[string]string{}}
	for _, f := range a.Replacement.Files {
		if a.Replacement.ChangesRows && f.Fate == layout.Carried {
			dir, name := filepath.Split(f.Path)
			stem, _, _ := strings.Cut(dir+model.RewrittenName(name, o.uuid, nil), o.uuid)
			o.paths[stem] = filepath.Join(l.out, f.Path)
		}
	}
	return o
}

// of returns the path of the file whose place a new file takes; "" if it has new rows.
func (o originals) of(final string) string {
	stem, _, _ := strings.Cut(final, o.uuid)
	return o.paths[stem]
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
