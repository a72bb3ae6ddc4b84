package landing

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/dataset/readlist"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// skipped is a file that gets an entry although the job does not read it.
type skipped struct {
	File
	state    readlist.State // NoRows, Duplicate or Link
	original original
}

// candidate is a file that is new, or has other content than its entry.
type candidate struct {
	*File
	entry    readlist.Entry
	listed   bool // entry is set
	symbolic bool // its path contains a symbolic link below the input
	// grownFrom are the entries whose content it begins with, as a log does after lines were appended.
	grownFrom []readlist.Entry
}

// changed reports whether the file has taken the path of one whose rows the output may have.
func (f *candidate) changed() bool {
	isContent := f.entry.State != readlist.NoRows && f.entry.State != readlist.Link
	return f.listed && isContent && !f.hasContentOf(f.entry)
}

// originalFirst orders files so that the original comes first among those with the same content.
func originalFirst(a, b candidate) int {
	wasLink := func(f candidate) bool { return f.symbolic || f.entry.State == readlist.Link }
	return cmp.Or(
		lists.TrueFirst(!wasLink(a), !wasLink(b)), lists.TrueFirst(!a.listed, !b.listed),
		lists.TrueFirst(a.values != 0, b.values != 0), lists.TrueFirst(!a.compressed, !b.compressed),
		cmp.Compare(a.ModTime, b.ModTime), strings.Compare(a.Path, b.Path))
}

// candidates records the files that have the content of their entries, and returns the others.
func (c *comparison) candidates(files []File) (all []candidate) {
	taken := map[string]bool{} // by their real paths, if there are several inputs
	for i := range files {
		f := candidate{File: &files[i]}
		f.entry, f.listed = c.run.zones.find(c.run.List, f.Path)
		_, real := c.run.zones.locate(f.Path)
		if f.listed && f.hasContentOf(f.entry) && !c.run.readsSkipped(f.entry) {
			c.recordKnown(files[i], f.entry)
			continue
		}
		if f.listed && !f.hasContentOf(f.entry) {
			c.replaced[f.entry.Path] = true
		}
		if taken[real] {
			continue
		}
		if len(c.run.zones.inputs) > 1 {
			taken[real] = true
		}
		all = append(all, f)
	}
	return all
}

// findLinks sets symbolic for the files that can be another name of a file of the list or of the job.
func (c *comparison) findLinks(all []candidate) {
	names := map[fileKey]int{}
	for _, f := range all {
		names[f.fileKey()]++
	}
	for i := range all {
		f := &all[i]
		if _, listed := c.sameFile(f.File); !storage.IsURL(f.Path) && (listed || names[f.fileKey()] > 1) {
			f.symbolic = c.isSymbolic(f.Path)
		}
	}
}

// isSymbolic reports whether a file, or a directory between the input and the file, is a symbolic link.
func (c *comparison) isSymbolic(file string) bool {
	for name := file; strings.LastIndexByte(name, '/') > 0; name = path.Dir(name) {
		if _, isInput := c.run.zones.inputs[name]; isInput {
			break
		}
		if info, err := c.run.fs.Lstat(name); err == nil && info.Mode()&fs.ModeSymlink != 0 {
			return true
		}
	}
	return false
}

// sameFile returns the first name of a file. Entries of earlier versions have no inode.
func (c *comparison) sameFile(f *File) (original, bool) {
	key := f.fileKey()
	if first, ok := c.originals.byFile[key]; ok {
		return first, true
	}
	key.node = 0
	first, ok := c.originals.byFile[key]
	return first, ok
}

// classify decides for each file that was examined whether it is read, skipped or set aside.
func (c *comparison) classify(ctx context.Context, files []File) error {
	all, err := c.withGrowth(ctx, c.candidates(files))
	if err == nil {
		err = c.prepareSkipping(ctx, all)
	}
	if err != nil {
		return err
	}
	var copies []string
	for _, f := range all {
		if c.skip(f) || c.setAsideAltered(f) {
			continue
		}
		if why := c.reasonToSetAside(f); why != "" {
			c.run.SetAside(f.Found, why, false)
			continue
		}
		c.accept(f)
		if c.originals.bySizeAndEnd[f.content] && f.rows == withRows && !f.listed {
			copies = append(copies, f.Path)
		}
	}
	if len(copies) > 0 {
		c.run.Notes = append(c.run.Notes, model.CodeDuplicate.Note(
			"new, but with the size and the last 64 KiB of a file that was read under another name: "+
				model.NameSome(copies)))
	}
	slices.SortFunc(c.run.New, func(a, b File) int { return strings.Compare(a.Path, b.Path) })
	err = c.refuseRewritten(ctx)
	c.run.HoldBack()
	return err
}

// mark selects the files that a job with --from-now marks as read.
func (c *comparison) mark(ctx context.Context, files []File) (err error) {
	all := c.candidates(files)
	if len(c.run.job.AsTheyAre) > 0 {
		all, err = c.withGrowth(ctx, all)
		all = slices.DeleteFunc(all, func(f candidate) bool { return !c.named.takes(f) })
	}
	c.run.New = lists.Of(all, func(f candidate) File { return *f.File })
	return err
}

// withGrowth sets grownFrom. It leaves out the files that have changed meanwhile.
func (c *comparison) withGrowth(ctx context.Context, all []candidate) ([]candidate, error) {
	g, err := c.findGrown(ctx, lists.Of(all, func(f candidate) *File { return f.File }))
	for i := range all {
		all[i].grownFrom = g.of[all[i].Path]
		if err == nil && g.unsettled[all[i].Path] && c.named.hasFile(all[i].Path) {
			err = changedMeanwhile(all[i].Path)
		}
	}
	c.run.unread.settling = slices.AppendSeq(c.run.unread.settling, maps.Keys(g.unsettled))
	return slices.DeleteFunc(all, func(f candidate) bool { return g.unsettled[f.Path] }), err
}

// prepareSkipping finds what skip needs to know about some files, and sorts them in the order in which it gets them.
func (c *comparison) prepareSkipping(ctx context.Context, all []candidate) error {
	c.findLinks(all)
	slices.SortFunc(all, originalFirst)
	return c.findEqual(ctx, all)
}

// skip records a file that is a link or a duplicate, and reports whether it is one.
func (c *comparison) skip(f candidate) bool {
	first, isLink := c.sameFile(f.File)
	wasSkipped := f.listed && f.hasContentOf(f.entry) // the first name is its own
	if isLink && !wasSkipped && (f.symbolic || f.hardLinked) {
		c.run.unread.skipped = append(c.run.unread.skipped, skipped{File: *f.File, state: readlist.Link, original: first})
		return true
	}
	if f.node != 0 {
		c.originals.addFile(f.fileKey(), original{path: f.Path})
	}
	first, isCopy := c.originals.byRows[f.rowsKey()]
	if !isCopy || f.rows != withRows || c.run.job.Duplicates == model.DuplicatesRead || c.ofOtherZone(f.File, first) {
		return false
	}
	f.resent = c.run.upsertsEqualFiles()
	if c.isDeliveredAgain(f) {
		return false
	}
	f.equalTo = c.snapshotOf(f.File)
	if f.equalTo != "" {
		return false
	}
	c.run.unread.skipped = append(c.run.unread.skipped, skipped{File: *f.File, state: readlist.Duplicate, original: first})
	return true
}

// reasonToSetAside returns why a file may not be read; "" if it may.
func (c *comparison) reasonToSetAside(f candidate) string {
	// An entry of an earlier version has no proof of a duplicate. The same name below the same zone is a strong sign.
	mayBeCopy := c.originals.bySizeAndEnd[f.content] && f.rows == withRows && !f.listed
	if !mayBeCopy || c.run.job.Duplicates == model.DuplicatesRead {
		return ""
	}
	if t, ok := c.run.zones.twinOf(c.run.List, f.File); ok && slices.Contains(c.run.zones.containing(f.Path), t.zone) {
		return fmt.Sprintf("it has the name, the size and the end of %s/%s, which was read before: "+
			"leave its directory out with --exclude, or read it with --duplicates read", t.root, t.rel)
	}
	return ""
}

// accept records a file that counts as read after the job, unless the planner sets it aside.
func (c *comparison) accept(f candidate) {
	if f.rows == blank {
		c.run.unread.skipped = append(c.run.unread.skipped, skipped{File: *f.File, state: readlist.NoRows})
		return
	}
	c.originals.addRows(f.rowsKey(), original{path: f.Path})
	c.addEqual(f.File)
	c.run.New = append(c.run.New, *f.File)
}

// Conclude is called when New has the files that the job reads. It sets aside the copies of the others, and returns an
// error if a first job has found only files that are set aside.
func (r *Run) Conclude() error {
	r.Notes = append(r.Notes, r.noteOnHeld()...)
	taken := map[string]bool{"": true}
	var equal []string
	for i := range r.New {
		f := &r.New[i]
		taken[f.Path] = true
		if f.equalTo != "" {
			equal = append(equal, f.Path+" (equal to "+f.equalTo+")")
		}
	}
	if len(equal) > 0 {
		r.Notes = append(r.Notes, model.CodeDuplicate.Note(
			"read although another file has the same content, because that file is still in place "+
				"and --file-name-column gives the rows another value: "+model.NameSome(equal)))
	}
	var links []string
	kept, unsettled := r.unread.skipped[:0], lists.Set(r.unread.settling)
	for _, f := range r.unread.skipped { // an original precedes its copies
		if unsettled[f.original.path] { // the next job reads both
			unsettled[f.Path] = true
			r.Unsettled(f.Path)
			continue
		}
		if !taken[f.original.path] {
			r.SetAside(f.Found, "it has the content of "+f.original.path+", which is not read", false)
			continue
		}
		taken[f.Path] = true
		kept = append(kept, f)
		if f.state == readlist.Link {
			links = append(links, f.Path)
		}
	}
	r.unread.skipped = kept
	if len(links) > 0 {
		r.Notes = append(r.Notes, model.CodeFileLeftOut.Note(
			"not read, because it is a link and the file has another name: "+model.NameSome(links)))
	}
	if len(r.unread.aside) == 0 || len(r.New)+len(r.unread.skipped) > 0 || r.List.Len() > 0 {
		return nil
	}
	first := r.unread.aside[0]
	first.Why = strings.TrimPrefix(first.Why, first.Path+": ")
	return model.Failf(model.ReasonUser, "none of the %d new files can be read, and %s has read no file yet: %s: %s",
		len(r.unread.aside), r.job.Out, first.Path, r.reasonOf(first))
}

// duplicates returns the duplicates that the job has found, ordered by path.
func (r *Run) duplicates() (all []readlist.Aside) {
	for _, f := range r.unread.skipped {
		if f.state != readlist.Duplicate {
			continue
		}
		of := cmp.Or(f.original.path, "a file that was read at "+formatTime(time.Unix(int64(f.original.time), 0)))
		all = append(all, readlist.Aside{Path: f.Path, Since: r.now.UTC(), Version: versionOf(f.Found),
			IsCopy: f.original.path != "" || r.present.has(f.original.entry),
			Why:    "it has the content of " + of + ", so it is skipped; if its rows really are new, use --duplicates read"})
	}
	slices.SortFunc(all, func(a, b readlist.Aside) int { return strings.Compare(a.Path, b.Path) })
	return all
}

func formatTime(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05 UTC") }
