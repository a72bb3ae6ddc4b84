package landing

import (
	"io/fs"
	"path"
	"slices"

	"github.com/sluice-engine/sluice/dataset/readlist"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// named has the paths of --as-they-are.
type named struct {
	zones *zones
	paths map[string]string // the paths as the job has them, by each of their spellings
	// removed has the named files that no longer exist, by Entry.Path.
	removed map[uint64]string
}

func newNamed(z *zones, paths []string) named {
	n := named{zones: z, paths: map[string]string{}, removed: map[uint64]string{}}
	for _, p := range paths {
		for _, spelling := range spellings(p) {
			n.paths[spelling] = p
		}
	}
	return n
}

// spellings returns a path, also without the symbolic links in its directory, and without any.
func spellings(p string) []string {
	return []string{p, resolved(dirOfFile(p)) + "/" + path.Base(p), resolved(p)}
}

// ofFile returns the named path that is a file; "" if there is none.
func (n named) ofFile(file string) string {
	if len(n.paths) == 0 {
		return ""
	}
	for _, name := range n.zones.names(file) {
		if p, ok := n.paths[name]; ok {
			return p
		}
	}
	return ""
}

func (n named) hasFile(file string) bool { return n.ofFile(file) != "" }

// above returns the named directories that contain a file.
func (n named) above(file string) (dirs []string) {
	for _, name := range n.zones.names(file) {
		eachParent(name, func(dir string) bool {
			if p, ok := n.paths[dir]; ok {
				dirs = append(dirs, p)
			}
			return true
		})
	}
	return dirs
}

// takes reports whether the job takes a file as it is now.
func (n named) takes(f candidate) bool {
	return n.hasFile(f.Path) || (f.altered() && len(n.above(f.Path)) > 0)
}

// findRemoved finds the entries of the named files that no longer exist. It refuses every other path that the job has
// not examined: taking such a file for a removed one would remove its rows.
func (c *comparison) findRemoved(listed []parquet.Found, examined []File) error {
	if len(c.named.paths) == 0 {
		return nil
	}
	r := c.run
	opened := lists.Set(lists.Of(examined, func(f File) string { return f.Path }))
	present := map[string]bool{}
	for _, f := range listed {
		p := c.named.ofFile(f.Path)
		if p != "" && !opened[f.Path] {
			return r.unexamined(f.Path)
		}
		for _, p := range append(c.named.above(f.Path), p) {
			present[p] = true
		}
	}
	for _, p := range r.job.AsTheyAre {
		if present[p] {
			continue
		}
		info, err := r.fs.Stat(p)
		switch {
		case err != nil && !isUnsettled(err):
			return model.AsFailure(err, model.ReasonIO)
		case err == nil && hasBytes(info):
			return model.Failf(model.ReasonUser, "as_they_are: %s exists, but the input of this job has no such data file: "+
				"name an input that contains it, without a pattern or --exclude that leaves it out", p)
		}
		known := false
		for _, spelling := range spellings(p)[:2] { // a link is not the file that it has led to
			if e, ok := r.zones.find(r.List, spelling); ok {
				known, c.named.removed[e.Path] = true, p
			}
		}
		if !known {
			return model.Failf(model.ReasonUser, "as_they_are: %s is no file of the input, and %s has read none with this "+
				"path: correct the path", p, r.job.Out)
		}
	}
	return nil
}

// hasBytes reports whether a path is a file that a listing does not leave out as empty.
func hasBytes(info fs.FileInfo) bool { return !info.IsDir() && info.Size() > 0 }

// unexamined returns why a file of the listing was not examined.
func (r *Run) unexamined(file string) error {
	if i := slices.IndexFunc(r.unread.aside, func(a readlist.Aside) bool { return a.Path == file }); i >= 0 {
		return model.Failf(model.ReasonUser, "as_they_are: %s cannot be read: %s", file, r.reasonOf(r.unread.aside[i]))
	}
	return changedMeanwhile(file)
}

func changedMeanwhile(file string) error {
	return model.Failf(model.ReasonInput, "%s changed while the job was planned: run the job again", file)
}
