package landing

import (
	"maps"
	"slices"

	"github.com/sluice-engine/sluice/dataset/readlist"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// The reasons why an altered file is set aside. Advise adds the command.
const (
	whyChanged = "it was read before, and its content has changed: if it is a new file, use --changed read to add " +
		"all its rows"
	whyGrown = "it has grown since it was read, so rows would be added twice; a longer --settle prevents this"
)

// Revision is a set of files that take the place of others which the output has read.
type Revision struct {
	// Files are their present versions.
	Files []parquet.Found
	// earlier has the entries of the versions whose rows they replace, by Entry.Path.
	earlier map[uint64]readlist.Entry
	// grown has the files that have grown from an entry, by Entry.Path.
	grown map[uint64][]File
}

// With returns the union of two revisions.
func (v Revision) With(other Revision) Revision {
	both := Revision{Files: slices.Concat(v.Files, other.Files), earlier: map[uint64]readlist.Entry{}}
	maps.Copy(both.earlier, v.earlier)
	maps.Copy(both.earlier, other.earlier)
	return both
}

func (v *Revision) replace(entries ...readlist.Entry) {
	if v.earlier == nil {
		v.earlier = map[uint64]readlist.Entry{}
	}
	for _, e := range entries {
		v.earlier[e.Path] = e
	}
}

// addGrowth records the entries from which a file has grown.
func (v *Revision) addGrowth(f candidate) {
	v.replace(f.grownFrom...)
	if v.grown == nil {
		v.grown = map[uint64][]File{}
	}
	for _, e := range f.grownFrom {
		// Of equal files only one is read.
		if !slices.ContainsFunc(v.grown[e.Path], func(other File) bool { return other.sum == f.sum }) {
			v.grown[e.Path] = append(v.grown[e.Path], *f.File)
		}
	}
}

// HasGrown reports whether one of the files has grown.
func (v Revision) HasGrown() bool { return len(v.grown) > 0 }

// DescribeCopies returns why the files cannot be read together, if several have grown from one file; otherwise "".
func (v Revision) DescribeCopies() string {
	for _, path := range slices.Sorted(maps.Keys(v.grown)) {
		if files := v.grown[path]; len(files) > 1 {
			return model.NameSome(lists.Of(files, func(f File) string { return f.Path })) + " have all grown from one " +
				"file, so its rows would be read more than once: keep only the most complete one in the input"
		}
	}
	return ""
}

// altered reports whether a file is another version of one whose rows the output may have.
func (f *candidate) altered() bool { return f.changed() || len(f.grownFrom) > 0 }

// setAsideAltered sets aside a file that has changed or grown, unless the job reads such files, and reports whether it
// has done so.
func (c *comparison) setAsideAltered(f candidate) bool {
	job := &c.run.job
	switch {
	case len(f.grownFrom) > 0 && job.Duplicates != model.DuplicatesRead:
		c.run.SetAside(f.Found, whyGrown, false)
	case f.changed() && job.Changed != model.ChangedRead:
		c.run.SetAside(f.Found, whyChanged, false)
	default:
		return false
	}
	c.addAltered(f)
	return true
}

// addAltered records a file that has changed or grown, and that the job does not read.
func (c *comparison) addAltered(f candidate) {
	c.run.setEarlier(f)
	v := &c.run.Altered
	v.Files = append(v.Files, f.Found)
	v.addGrowth(f)
	if f.changed() {
		v.replace(f.entry)
	}
}

// PlacesOf returns the directories below the output to which the runs have written that read the earlier versions of a
// revision. They include readlist.Anywhere if a run is not known.
func (r *Run) PlacesOf(v Revision) (dirs []string) {
	copies := map[rowsKey]bool{} // the rows of a duplicate were read with its original
	for _, e := range v.earlier {
		if e.State == readlist.Duplicate {
			copies[rowsKey{e.Sum, e.Values}] = true
		}
	}
	if len(v.earlier) == 0 {
		return nil
	}
	runs := map[int64]bool{}
	for e := range r.List.All() {
		_, replaced := v.earlier[e.Path]
		switch concerned := replaced || copies[rowsKey{e.Sum, e.Values}] || copies[rowsKey{sum: e.Sum}]; {
		case !concerned || !e.State.HasRows():
		case e.State == readlist.Read:
			runs[int64(e.Run)] = true
		default:
			return []string{readlist.Anywhere}
		}
	}
	numbers := slices.Collect(maps.Keys(runs))
	for _, p := range r.List.Places {
		if slices.ContainsFunc(numbers, p.Runs.Has) {
			dirs = append(dirs, p.Dir)
		}
	}
	return dirs
}

// maxNamed is the number of files above which a command names the directories of the input instead.
const maxNamed = 16

// NamesOf returns the values of --as-they-are for the altered files of a revision.
func (r *Run) NamesOf(v Revision) []string {
	if len(v.Files) > maxNamed {
		return slices.Sorted(maps.Keys(r.zones.inputs))
	}
	return slices.Sorted(slices.Values(lists.Of(v.Files, func(f parquet.Found) string { return f.Path })))
}

// maxAdviceBytes limits the advice for all files of a job, which is stored in the list and in the receipt.
const maxAdviceBytes = 256 << 10

// Advise adds the same advice to the reasons of the files of Altered, which are set aside.
func (r *Run) Advise(advice model.Phrase) {
	altered := lists.Set(lists.Of(r.Altered.Files, func(f parquet.Found) string { return f.Path }))
	r.sortAside()
	first, bytes := "", 0
	for i := range r.unread.aside {
		switch a := &r.unread.aside[i]; {
		case !altered[a.Path]:
		case first == "":
			first = a.Path
			r.unread.addDetails(first, advice)
			fallthrough
		case bytes < maxAdviceBytes:
			a.Why += "; " + advice.Text
			bytes += len(advice.Text)
		default:
			a.Why += "; the command for " + first + " applies to this file, too"
		}
	}
}
