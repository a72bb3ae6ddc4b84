package landing

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/sluice-engine/sluice/columns/parquet"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/publish/readlist"
	"github.com/sluice-engine/sluice/storage"
)

const (
	// tailsAtOnce limits the files whose ends are read at the same time.
	tailsAtOnce = 32
	// tailsInBatch is the number of files after which a job finds out that its input has moved.
	tailsInBatch = 4096
)

// File is an input file whose end was read.
type File struct {
	parquet.Found
	content uint64 // readlist.ContentHash
}

func versionOf(f parquet.Found) uint32 { return readlist.VersionHash(f.Size, f.ModTime, f.ETag) }

// Wanted reports whether Compare needs a file of the listing: it does not need most of those that were read. RelPath is
// not used. Wanted may be called concurrently.
func (r *Run) Wanted(f parquet.Found) bool {
	if r.spec.Again {
		return true
	}
	e, ok := r.zones.find(r.List, f.Path)
	return !ok || e.Version != versionOf(f)
}

// Pending reports whether a job has something to do with the files of a listing. It opens none of them.
func (r *Run) Pending(found []parquet.Found) bool {
	return slices.ContainsFunc(found, func(f parquet.Found) bool {
		return r.Wanted(f) && r.settled(f) && (!r.WasSetAside(f) || r.before[f.Path].Waits)
	})
}

// settled reports whether a file has been unchanged for long enough. An object is complete when it appears.
func (r *Run) settled(f parquet.Found) bool {
	wait := r.spec.SettleTime()
	if wait == 0 || r.spec.FromNow || r.spec.Again || storage.IsURL(f.Path) {
		return true
	}
	changed := time.Unix(0, f.ModTime)
	if changed.After(r.now) { // a wrong clock has set the time, or the file is being written
		if info, err := r.fs.Stat(f.Path); err == nil {
			if st, ok := info.Sys().(*syscall.Stat_t); ok {
				changed = time.Unix(st.Ctim.Unix())
			}
		}
	}
	return r.now.Sub(changed) >= wait
}

// Compare sorts the files of a listing that was made with Wanted.
func (r *Run) Compare(ctx context.Context, all parquet.Listing) error {
	found := all.Files
	r.known = all.Unwanted
	r.Missing = all.Missing
	c := &comparison{Run: r, listed: map[uint64]bool{}, contents: sync.OnceValue(r.List.Contents)}
	if err := c.checkMovedFrom(); err != nil {
		return err
	}
	open := found[:0]
	out := resolved(r.spec.Out)
	for _, f := range found {
		if _, real := r.zones.locate(f.Path); within(out, real) {
			return model.Failf(model.ReasonUser,
				"the input contains %s, a file of the output, whose rows would be added again and again: choose an --out outside of the input", f.Path)
		}
		switch e, ok := r.zones.find(r.List, f.Path); {
		case ok && e.Version == versionOf(f):
			c.isKnown(f, e)
		case !r.settled(f):
			r.settling++
		default:
			open = append(open, f)
		}
	}
	files := make([]File, 0, len(open))
	for batch := range slices.Chunk(open, tailsInBatch) {
		read, err := c.readTails(ctx, batch)
		if err == nil {
			err = c.followMoves(read)
		}
		if err != nil {
			return err
		}
		files = append(files, read...)
	}
	c.assumeMove()
	c.sortAll(files)
	if len(r.Missing) > 0 {
		r.Notes = append(r.Notes, "listed, but then not found, and not read by this job: "+model.NameSome(r.Missing))
	}
	return c.checkListed()
}

// comparison is the state of Compare.
type comparison struct {
	*Run
	contents func() []uint64 // of the list
	listed   map[uint64]bool // the entries that were found, if they are read again or have another version
	copies   []string        // new files with the content of known ones
}

// isKnown records a file that has the content of its entry.
func (c *comparison) isKnown(f parquet.Found, e readlist.Entry) {
	if c.listed[e.Path] {
		return // two inputs are the same directory
	}
	c.known++
	version := versionOf(f)
	if c.spec.Again || version != e.Version {
		c.listed[e.Path] = true
	}
	if c.spec.Again {
		c.Listed = append(c.Listed, f)
	}
	if version != e.Version {
		e.Version = version
		c.touched = append(c.touched, e)
	}
}

// errChanged reports a file that is not the one that was listed.
var errChanged = errors.New("it has changed since it was listed")

// readTails returns the files whose ends can be read.
func (c *comparison) readTails(ctx context.Context, found []parquet.Found) ([]File, error) {
	files, errs := make([]File, len(found)), make([]error, len(found))
	buffers := sync.Pool{New: func() any { return new([readlist.TailBytes]byte) }}
	err := parallel.Each(ctx, tailsAtOnce, len(found), func(i int) error {
		buffer, _ := buffers.Get().(*[readlist.TailBytes]byte)
		defer buffers.Put(buffer)
		tail := buffer[:min(found[i].Size, readlist.TailBytes)]
		errs[i] = c.readTail(found[i], tail)
		files[i] = File{Found: found[i], content: readlist.ContentHash(found[i].Size, tail)}
		return nil
	})
	if err != nil {
		return nil, err
	}
	read := files[:0]
	for i, err := range errs {
		switch {
		case err == nil:
			read = append(read, files[i])
		case errors.Is(err, fs.ErrNotExist) && !storage.IsKind(err, storage.NoBucket):
			c.Missing = append(c.Missing, found[i].Path)
		case errors.Is(err, errChanged) || storage.IsKind(err, storage.Changed):
			c.settling++
		case errors.Is(err, fs.ErrPermission) && !c.spec.FromNow:
			c.SetAside(found[i], err.Error(), true) // another mode or owner is not another version
		default:
			return nil, model.AsFailure(fmt.Errorf("reading the end of %s: %w", found[i].Path, err), model.ReasonIO)
		}
	}
	return read, nil
}

func (c *comparison) readTail(f parquet.Found, tail []byte) (err error) {
	file, err := c.fs.Open(f.Path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	if n, err := file.ReadAt(tail, f.Size-int64(len(tail))); n < len(tail) {
		if errors.Is(err, io.EOF) {
			return errChanged
		}
		return err
	}
	info, err := file.Stat()
	if err == nil && f.ETag == "" && (info.Size() != f.Size || info.ModTime().UnixNano() != f.ModTime) {
		return errChanged
	}
	return err
}

// sortAll decides about the files whose ends were read.
func (c *comparison) sortAll(files []File) {
	taken := map[string]bool{} // by their real paths, if there are several inputs
	c.New = files[:0]
	for _, f := range files {
		e, listed := c.zones.find(c.List, f.Path)
		_, real := c.zones.locate(f.Path)
		switch {
		case listed && e.Content == f.content:
			c.isKnown(f.Found, e)
			continue
		case c.spec.Again || taken[real]:
			continue
		case c.spec.FromNow || c.spec.Changed == model.ChangedRead:
		case listed:
			c.SetAside(f.Found,
				"it was read before, and has other content now: --changed read reads all its rows, which is right only for a new file under an old name", false)
			continue
		case c.hasContent(f):
			if t, ok := c.zones.twinOf(c.List, f.Path, f.content); ok && slices.Contains(c.zones.of(f.Path), t.zone) {
				c.SetAside(f.Found, fmt.Sprintf(
					"it has the name and the content of %s/%s, which was read before: leave its directory out with --exclude, or read it with --changed read", t.root, t.rel), false)
				continue
			}
			c.copies = append(c.copies, f.Path)
		}
		if len(c.zones.inputs) > 1 {
			taken[real] = true
		}
		c.New = append(c.New, f)
	}
	if len(c.copies) > 0 {
		c.Notes = append(c.Notes, "new, but with the size and the last 64 KiB of a file that was read under another name: "+
			model.NameSome(c.copies))
	}
}

// hasContent reports whether some entry has the content of a file.
func (c *comparison) hasContent(f File) bool {
	_, found := slices.BinarySearch(c.contents(), f.content)
	return found
}

// checkListed refuses to read the files of the list again unless all of them were found.
func (c *comparison) checkListed() error {
	if !c.spec.Again {
		return nil
	}
	if gone := c.List.Len() - len(c.Listed); gone > 0 {
		return model.Failf(model.ReasonUser,
			"again: %d of the %d files that %s has read are gone, have other content now, or are not in this input, so the new partitions could lack rows: restore them, and name all inputs without patterns or --exclude that leave some out",
			gone, c.List.Len(), c.spec.Out)
	}
	slices.SortFunc(c.Listed, func(a, b parquet.Found) int { return strings.Compare(a.Path, b.Path) })
	return nil
}
