package publish

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"

	"github.com/sluice-engine/sluice/model"
)

// refuseEqualNames refuses partitions whose directories are the same one on the output's file system, because readers
// would see one value for the rows of both. On macOS and SMB, type=A and type=a are one directory. On macOS so are a
// name with the character é and one with e and a combining accent. If a pattern takes the names of files
// from the data, one such file would replace the other.
func (l places) refuseEqualNames(manifests []model.ManifestRef, p model.FileName) error {
	what, pathOf := "directories", filepath.Dir
	if p.FromData() {
		what, pathOf = "names", filepath.Clean
	}
	folds, err := l.foldsNames()
	if err != nil || !folds {
		return err
	}
	target, err := l.target()
	if err != nil {
		return err
	}
	seen := map[string]map[string][]string{} // by directory: its entries, by their folded names
	checked := map[string]bool{".": true}
	var check func(dir string) error
	check = func(dir string) error {
		if checked[dir] {
			return nil
		}
		checked[dir] = true
		above, name := filepath.Dir(dir), filepath.Base(dir)
		if err := check(above); err != nil {
			return err
		}
		if seen[above] == nil {
			if seen[above], err = l.foldedNames(filepath.Join(target, above)); err != nil {
				return err
			}
		}
		similar := seen[above][folded(name)]
		if slices.Contains(similar, name) {
			return nil
		}
		seen[above][folded(name)] = append(similar, name)
		return l.refuseSimilar(what, above, name, similar)
	}
	return eachStaged(l.fs, manifests, func(f model.StagedFile) error { return check(pathOf(f.Final)) })
}

// folded returns the same text for all names that some file system does not distinguish.
func folded(name string) string { return norm.NFD.String(cases.Fold().String(norm.NFD.String(name))) }

func (l places) foldedNames(dir string) (map[string][]string, error) {
	names := map[string][]string{}
	entries, err := l.fs.ReadDir(dir)
	for _, e := range entries {
		key := folded(e.Name())
		names[key] = append(names[key], e.Name())
	}
	return names, notIf(missing, err)
}

// refuseSimilar refuses a name if the file system does not distinguish it from one of some others in a directory.
func (l places) refuseSimilar(what, dir, name string, others []string) error {
	for _, other := range others {
		same, err := l.sameName(other, name)
		if err != nil {
			return err
		}
		if !same {
			continue
		}
		a, b := filepath.Join(dir, other), filepath.Join(dir, name)
		ignored := "upper and lower case"
		if norm.NFD.String(a) == norm.NFD.String(b) { // the names look the same, unless they are escaped
			a, b = fmt.Sprintf("%+q", a), fmt.Sprintf("%+q", b)
			ignored = "composed and decomposed Unicode characters"
		}
		return model.Failf(model.ReasonUser,
			"output %s: the %s %s and %s are the same on its file system, which does not distinguish %s: nothing was published; choose another --out",
			l.out, what, a, b, ignored)
	}
	return nil
}

// foldsNames reports whether the file system ignores case or Unicode normalization.
func (l places) foldsNames() (bool, error) {
	folds, err := exists(l.fs, filepath.Join(l.stage(), strings.ToUpper(model.ShareTokenFile)))
	if err != nil || folds {
		return folds, err
	}
	folds, err = l.sameName("\u00e9.tmp", "e\u0301.tmp")
	// A file system that refuses these names cannot confuse them. The staging directory is missing if all files have
	// their final names.
	if errors.Is(err, unix.EINVAL) || errors.Is(err, unix.EILSEQ) || missing(err) {
		return false, nil
	}
	return folds, err
}

// sameName reports whether the file system finds a directory by another name. The rules differ: for example, some file
// systems do not distinguish ß and ss. So the directory is created in the staging directory, for a moment.
func (l places) sameName(name, other string) (bool, error) {
	made := filepath.Join(l.stage(), name)
	if err := l.fs.Mkdir(made); err != nil && !errors.Is(err, fs.ErrExist) {
		return false, err
	}
	same, err := exists(l.fs, filepath.Join(l.stage(), other))
	return same, errors.Join(err, l.fs.Remove(made))
}
