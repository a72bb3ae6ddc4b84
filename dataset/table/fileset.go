package table

import (
	"cmp"
	"net/url"
	"path"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// FileSet is a set of files that must stay in the directory of a table, however their locations are spelled. In doubt
// it contains a file. It must not be used concurrently.
type FileSet struct {
	root   string // loose, with a slash at its end
	places *Places
	// paths has the files inside the directory, and names the last names of the others: a mount, a link or another name
	// of the bucket can lead back into it.
	// The values are the owners that have added a file first.
	paths, names map[string]*Owner
}

// Owner is a table, or other metadata, that needs files.
type Owner struct {
	// Name describes it in a message. Release says how to give up its files, and may be "".
	Name, Release string
}

// NewFileSet returns an empty set for a directory.
func NewFileSet(dir string) *FileSet {
	return &FileSet{root: Loose(RealPath(dir)) + "/", places: NewPlaces(), paths: map[string]*Owner{},
		names: map[string]*Owner{}}
}

// Relative returns the loose path of a location in the directory.
func (s *FileSet) Relative(location string) (name string, inside bool) {
	return strings.CutPrefix(Loose(s.places.Real(location)), s.root)
}

// Add adds files that an owner needs.
func (s *FileSet) Add(owner *Owner, locations ...string) {
	for _, location := range locations {
		if name, inside := s.Relative(location); inside {
			s.paths[name] = cmp.Or(s.paths[name], owner)
			continue
		}
		for _, spelling := range []string{location, RealPath(location)} {
			name := path.Base(Loose(spelling))
			s.names[name] = cmp.Or(s.names[name], owner)
		}
	}
}

// OwnerOf returns who needs the file at a location, or nil.
func (s *FileSet) OwnerOf(location string) *Owner {
	name, _ := s.Relative(location)
	return cmp.Or(s.paths[name], s.names[path.Base(name)])
}

// Loose returns the same text for all spellings of a path, and for a few different paths, whose files then stay.
// Writers differ in how often they escape and whether they join slashes, and file systems in case and accents.
func Loose(name string) string {
	parts := strings.Split(name, "/")
	for i := range parts {
		for strings.Contains(parts[i], "%") {
			decoded, err := url.PathUnescape(parts[i])
			if err != nil {
				break
			}
			parts[i] = decoded
		}
	}
	return strings.ToLower(norm.NFC.String(strings.ReplaceAll(path.Clean(strings.Join(parts, "/")), "+", " ")))
}
