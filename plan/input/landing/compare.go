package landing

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/dataset/readlist"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

const (
	// filesAtOnce limits the files that are read at the same time.
	filesAtOnce = 32
	// firstBatch is the number of files after which a job finds out that its input has moved. Each batch takes one pass
	// over the list, so the next one is batchGrowth times as large.
	firstBatch  = 64
	batchGrowth = 16
)

// Planner is what a comparison needs to know about the way in which a job reads files.
type Planner interface {
	// Values returns for each file a hash of the values that its path gives to columns; 0 if it gives none.
	Values(files []parquet.Found) ([]uint32, error)
	// IsBlank reports whether a short file has neither rows nor columns. It is called concurrently.
	IsBlank(ctx context.Context, f parquet.Found) bool
	// LacksRows reports whether a file is known to have no rows. It is called concurrently.
	LacksRows(ctx context.Context, f parquet.Found) (bool, error)
	// ContentLacksRows is LacksRows for a file if it had another content, which is not compressed.
	ContentLacksRows(ctx context.Context, f parquet.Found, content []byte) (bool, error)
	// List lists some inputs now. It returns the files that wanted accepts, and perhaps others.
	List(ctx context.Context, inputs []string, wanted func(parquet.Found) bool) ([]parquet.Found, error)
}

func versionOf(f parquet.Found) uint32 { return readlist.VersionHash(f.Size, f.ModTime, f.ETag) }

// Wanted reports whether Compare needs a file of the listing: it does not need most of those that were read. RelPath is
// not used. Wanted may be called concurrently.
func (r *Run) Wanted(f parquet.Found) bool {
	e, unchanged := r.unchanged(f)
	if unchanged {
		r.present.add(e.Path)
	}
	if unchanged && r.job.KeepsFeedOrder() {
		r.lastRead.add(f)
	}
	return r.job.Again || len(r.job.AsTheyAre) > 0 || !unchanged
}

// unchanged returns the entry of a file that need not be opened.
func (r *Run) unchanged(f parquet.Found) (readlist.Entry, bool) {
	e, ok := r.zones.find(r.List, f.Path)
	return e, ok && e.Version == versionOf(f) && !r.readsSkipped(e)
}

// readsSkipped reports whether the job reads the file of an entry, which an earlier job has skipped.
func (r *Run) readsSkipped(e readlist.Entry) bool {
	return e.State == readlist.Duplicate && r.job.Duplicates == model.DuplicatesRead
}

// settled reports whether a file has been unchanged for long enough. Most objects are complete when they appear, so
// they wait only if the job states a time.
func (r *Run) settled(f parquet.Found) bool {
	wait := r.job.SettleTime()
	complete := storage.IsURL(f.Path) && !f.Grows && r.job.Settle == ""
	if wait == 0 || r.job.FromNow || r.job.Again || complete {
		return true
	}
	changed := time.Unix(0, f.ModTime)
	if changed.After(r.now) { // a wrong clock has set the time, or the file is being written
		var st unix.Stat_t
		if !storage.IsURL(f.Path) && unix.Stat(f.Path, &st) == nil {
			changed = time.Unix(st.Ctim.Unix())
		}
	}
	return r.now.Sub(changed) >= wait
}

// Compare decides which files of a listing are new, known, duplicates or set aside. The listing was made with Wanted.
func (r *Run) Compare(ctx context.Context, all parquet.Listing, p Planner) error {
	r.unread.known = all.Unwanted
	r.Missing, r.inputOf = all.Missing, all.InputOf
	c := &comparison{run: r, planner: p, examiner: newExaminer(r.fs), found: map[uint64]bool{},
		replaced: map[uint64]bool{}, originals: newOriginals(), equal: map[rowsKey]*equalFiles{},
		prefixRows: map[uint64]bool{}, named: newNamed(r.zones, r.job.AsTheyAre)}
	if err := c.checkMovedFrom(); err != nil {
		return err
	}
	out := resolved(r.job.Out)
	for _, f := range all.Files {
		if _, real := r.zones.locate(f.Path); within(out, real) {
			return model.Failf(model.ReasonUser,
				"the input contains %s, a file of the output, whose rows would be added again and again: choose an --out outside of the input", f.Path)
		}
	}
	files := make([]File, 0, len(all.Files))
	for left, size := all.Files, firstBatch; len(left) > 0; size *= batchGrowth {
		n := min(size, len(left))
		batch, err := c.examineAll(ctx, c.toOpen(left[:n]))
		if err == nil {
			err = c.findOriginals(ctx, batch)
		}
		if err == nil {
			err = c.followMoves(batch)
		}
		if err != nil {
			return err
		}
		files, left = append(files, batch...), left[n:]
	}
	c.assumeMove()
	if len(r.Missing) > 0 {
		r.Notes = append(r.Notes, model.CodeFileLeftOut.Note(
			"listed, but then not found, and not read by this job: "+model.NameSome(r.Missing)))
	}
	if err := c.findRemoved(all.Files, files); err != nil {
		return err
	}
	switch {
	case r.job.Again:
		return c.selectListed(ctx, files)
	case r.job.FromNow:
		return c.mark(ctx, files)
	}
	return c.classify(ctx, files)
}

// comparison is the state of Compare.
type comparison struct {
	run         *Run
	planner     Planner
	examiner    *examiner
	found       map[uint64]bool // the entries whose files were found, if the job reads again or they have another version
	replaced    map[uint64]bool // the entries whose files were found with other content
	prefixRows  map[uint64]bool // by the sums of the entries that new files begin with: whether they have rows
	originals   originals
	equal       map[rowsKey]*equalFiles // for a job with --file-name-column
	named       named
	substitutes []substitute // for a job that reads again
}

// toOpen returns the files whose content decides what the job does with them.
func (c *comparison) toOpen(found []parquet.Found) (open []parquet.Found) {
	for _, f := range found {
		switch e, unchanged := c.run.unchanged(f); {
		case unchanged && !c.named.hasFile(f.Path): // a named file is compared with the files that are gone
			c.recordKnown(File{Found: f, content: e.Content}, e)
		case !c.run.settled(f):
			c.run.Unsettled(f.Path)
		default:
			open = append(open, f)
		}
	}
	return open
}

// hasContentOf reports whether a file has the content of an entry. Without a hash of the whole content, size and end
// decide.
func (f *File) hasContentOf(e readlist.Entry) bool {
	if e.Sum != 0 {
		return e.Sum == f.sum
	}
	return e.Content != 0 && e.Content == f.content
}

// recordKnown records a file that has the content of its entry.
func (c *comparison) recordKnown(f File, e readlist.Entry) {
	if c.found[e.Path] {
		return // two inputs are the same directory
	}
	c.run.unread.known++
	c.run.present.add(e.Path)
	version := versionOf(f.Found)
	if c.run.job.Again || version != e.Version {
		c.found[e.Path] = true
	}
	if c.run.job.Again {
		c.listAgain(f.Found, e)
	}
	if version != e.Version {
		e.Version = version
		e.Content, e.Node = f.content, f.node
		if e.Sum != 0 {
			e.Beginning = f.beginning()
		}
		c.run.touched = append(c.run.touched, e)
	}
}

// examineAll returns the files that can be read. --from-now also gets the others.
func (c *comparison) examineAll(ctx context.Context, found []parquet.Found) ([]File, error) {
	values, err := c.planner.Values(found)
	if err != nil {
		return nil, err
	}
	files, errs, err := c.examiner.examineEach(ctx, found)
	if err != nil {
		return nil, err
	}
	read := files[:0]
	for i, err := range errs {
		files[i].values = values[i]
		unreadable := errors.Is(err, fs.ErrPermission) || storage.IsKind(err, storage.Invalid)
		switch {
		case err == nil, unreadable && c.run.job.FromNow:
			read = append(read, files[i])
		case errors.Is(err, fs.ErrNotExist) && !storage.IsKind(err, storage.NoBucket):
			c.run.Missing = append(c.run.Missing, found[i].Path)
		case errors.Is(err, errChanged) || storage.IsKind(err, storage.Changed):
			c.run.Unsettled(found[i].Path)
		case unreadable && !c.run.job.KeepsFeedOrder(): // otherwise later files must not overtake it
			c.run.SetAside(found[i], err.Error(), true) // another mode, owner or class of storage is not another version
		default:
			return nil, model.AsFailure(fmt.Errorf("reading %s: %w", found[i].Path, err), model.ReasonIO)
		}
	}
	return read, nil
}
