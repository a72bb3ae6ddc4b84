// Package landing compares the files of an input with the list of those that an output has read (package readlist), and
// makes the next version of the list.
//
// A Run begins with Open. Its Wanted filters the listing of the input, and Compare classifies the files that remain.
// Package newfiles sets aside those that do not fit and calls Conclude, and Next returns the version that the job
// publishes.
//
//	compare.go      which files are opened; content.go computes their hashes
//	excluded.go     the files that stay new, because the condition excludes their directories
//	duplicates.go   the entries with the same content; moves.go finds a zone under another path
//	classify.go     which files are read, skipped or set aside; rewritten.go refuses files that Sluice made from others
//	grown.go        files that begin with the content of an entry; prefixes.go computes the hashes
//	snapshots.go    equal files that are no duplicates; inplace.go finds out whether the file of an entry exists
//	order.go        the order of the files of an upsert
//	holdback.go     the files that must not overtake an unread one; late.go finds those that were overtaken
//	again.go        the files that --again reads; gone.go counts those that it cannot read
//	standins.go     which files can take the place of one that was read
//	revision.go     files that have changed or grown; named.go has the paths of --as-they-are
//	readings.go     the options with which the runs have read their files
//	changes.go      the partitions whose rows must not be read again
//	table.go        the list of a table
//	pending.go      a version that the next job of a chain publishes
package landing

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/dataset/readlist"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/filenames"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Run is the comparison for one job.
type Run struct {
	Markers publish.Markers // of the output; for a table only the version of its list
	Dir     string          // of the list
	List    *readlist.List  // without versions if the job starts the list

	// Writer describes the job for later jobs. The caller sets it.
	Writer readlist.Writer
	// Queries replace the entries of the list that have the same names. The caller sets them.
	Queries map[string]readlist.Query
	// Reading describes how the job reads its files; nil if it reads none. The caller sets it, and Again.
	Reading *readlist.Reading
	Again   Rereading

	// New are the files that the list lacks, ordered by path. Listed are those that it has, for a job that reads them
	// again. Compare sets both, and Notes.
	New    []File
	Listed []parquet.Found
	Notes  model.Notes
	// Revised has the files that the job takes as they are; those with new content are in both New and Listed. Altered
	// has the other files that have changed or grown, and are not read.
	Revised, Altered Revision
	// Missing are the paths that were listed, but then not found. Most often they were moved or deleted in between.
	Missing []string

	job     compiled.Job
	fs      vfs.FS
	now     time.Time
	zones   *zones
	inputOf map[string]int // see parquet.Listing
	unread  unread
	present entrySet         // the entries whose files the listing has shown with their content
	touched []readlist.Entry // the entries of known files that have another version now
	covers  readlist.Spans   // the earlier runs whose files the job reads
	// withdrawn has the entries whose rows the job removes, by Entry.Path.
	withdrawn   map[uint64]readlist.Entry
	origins     map[string]readlist.Entry // by path: the entry of a file, or of its earlier version
	changedRows *publish.Changes          // nil until ChangedRows
	lastRead    lastRead
	// pending is set if another job has made the comparison. Apart from it, only Markers and Dir are set then.
	pending *pending
}

// unread has what a job finds in its input or in its list, and does not read.
type unread struct {
	aside    []readlist.Aside
	skipped  []skipped
	gone     []readlist.Entry // for a job that reads files again: the entries with rows that have no file
	known    int64            // the number of files that were read before
	settling []string         // the paths of the files that have changed too recently
	held     int64            // the number of files that wait for those
	excluded map[string]bool  // the paths of the files whose directories rule out the condition
	// asideBefore has the files that the list has set aside, by path.
	asideBefore map[string]readlist.Aside
	// details has the values and the commands of the reasons in aside, by path.
	details map[string]model.Phrase
}

// Open reads the list of the output of a job. hasRows reports whether the output has data files; it is called only if
// the output has no list.
func Open(ctx context.Context, fsys vfs.FS, job compiled.Job, now time.Time,
	hasRows func() (bool, error)) (r *Run, err error) {
	r = &Run{job: job, fs: fsys, now: now}
	if r.Dir, err = dirOf(&job); err != nil {
		return nil, err
	}
	if r.Markers, err = readfs.Markers(ctx, fsys, job.Out); err != nil {
		return nil, err
	}
	list, err := Load(ctx, fsys, job.Out, r.Dir, r.Markers)
	return r, begin(r, list, err, func() error { return r.mayStart(hasRows) })
}

// begin continues the list that was loaded with an error, or starts one if there is none and mayStart permits it.
func begin(r *Run, list *readlist.List, err error, mayStart func() error) error {
	r.List, r.unread.asideBefore = &readlist.List{}, map[string]readlist.Aside{}
	var refused *Unusable
	switch {
	case errors.As(err, &refused) && r.job.FromNow:
		r.Notes = append(r.Notes, model.CodeReadList.Note("a new read list begins, because "+refused.Why))
		err = mayStart()
	case err == nil && list == nil:
		err = mayStart()
	case err == nil:
		r.List = list
	}
	if err != nil {
		return err
	}
	for _, a := range r.List.SetAside {
		r.unread.asideBefore[a.Path] = a
	}
	r.zones = newZones(r.fs, r.job.Input, r.List.Roots)
	return nil
}

// Dir returns the directory of the list of an output: the given one, or else the default; "" if there is no default.
func Dir(out, given string) string {
	return cmp.Or(strings.TrimRight(given, "/"), readlist.DefaultDir(resolved(out)+"/"))
}

// dirOf returns the directory of the list of a job. It refuses one that readers of the output or the input would find.
func dirOf(job *compiled.Job) (string, error) {
	dir := Dir(job.Out, job.ReadList)
	if dir == "" {
		return "", model.Failf(model.ReasonUser,
			"the read list is kept next to the output, and %s has no directory above it: name a place with --read-list",
			job.Out)
	}
	if within(resolved(job.Out), resolved(dir)) {
		return "", model.Failf(model.ReasonUser,
			"read_list: %s is in the output, where readers would take its files for data: name a directory outside of %s",
			dir, job.Out)
	}
	for _, in := range job.Input {
		if rel, ok := strings.CutPrefix(resolved(dir)+"/", resolved(in)+"/"); ok &&
			filenames.Classify(rel) == filenames.Data {
			return "", model.Failf(model.ReasonUser,
				"read_list: %s is in the input, so its files would be read as data: name a directory outside of %s", dir, in)
		}
	}
	return dir, nil
}

// fromNowAdvice is what helps for an output whose rows come from unknown files.
const fromNowAdvice = "if the output has the rows of all input files, run the job once with --from-now, which " +
	"marks them as read; otherwise remove the output, and --new reads all files"

// Unusable is the failure of an output whose list does not show what it has read.
type Unusable struct {
	Why string
	error
}

// Unwrap returns the *model.Failure.
func (u *Unusable) Unwrap() error { return u.error }

func unusable(why, advice string) error {
	return &Unusable{Why: why, error: model.Failf(model.ReasonUser, "%s, so nothing is read: %s", why, advice)}
}

// Load reads the version of a list that the markers of an output name. It returns nil if there are no markers.
func Load(ctx context.Context, fsys vfs.FS, out, dir string, m publish.Markers) (*readlist.List, error) {
	n := len(m.Versions)
	switch {
	case n == 0 && len(m.Lists) == 0:
		return nil, nil
	case n == 0:
		return nil, unusable(
			"the output "+out+" has lost the file _sluice/read-N-ID, which names the version of its read list (it was copied in part, or an earlier version of sluice has compacted it)",
			"if you know the version, create this empty file, with N and ID from a name in "+dir+"; "+fromNowAdvice)
	case n > 1 && m.Versions[n-2].Number == m.Versions[n-1].Number:
		return nil, unusable("the output "+out+" has two markers of one version, "+
			publish.VersionMarker(m.Versions[n-2])+" and "+publish.VersionMarker(m.Versions[n-1])+
			", as if two outputs were copied into one", fromNowAdvice)
	}
	overwritten := unusable("the output "+out+" was overwritten, or copied in part, since its read list was written",
		fromNowAdvice)
	if len(m.Lists) == 0 {
		return nil, overwritten
	}
	list, err := loadVersion(ctx, fsys, out, dir, m.Newest())
	if err == nil && !slices.Contains(m.Lists, list.List) {
		return nil, overwritten
	}
	return list, err
}

// loadVersion reads a version of the list of an output.
func loadVersion(ctx context.Context, fsys vfs.FS, out, dir string, v layout.ListVersion) (*readlist.List, error) {
	list, err := readlist.Load(ctx, fsys, dir, v)
	if damaged := new(readlist.Damaged); errors.As(err, &damaged) {
		return nil, unusable("the read list of the output "+out+" cannot be used, because "+damaged.Error(),
			"restore this file, or name its directory with --read-list\nif the read list is lost: "+fromNowAdvice)
	}
	if err != nil {
		return nil, model.AsFailure(err, model.ReasonIO)
	}
	return list, nil
}

// mayStart returns an error unless the job may start a list.
func (r *Run) mayStart(hasRows func() (bool, error)) error {
	out := r.job.Out
	if r.job.Again {
		return model.Failf(model.ReasonUser,
			"again: the output %s has no read list, so there are no files to read again: use --mode overwrite_partitions instead", out)
	}
	if r.job.ReadList == "" && r.isMountPoint(out) {
		return model.Failf(model.ReasonUser,
			"the output %s is a mount point, so its read list %s would be on another disk, which a container may lose: write to a directory below it, or name a lasting place with --read-list", out, r.Dir)
	}
	if r.job.Glue != nil {
		return mayStartInTable(&r.job, hasRows)
	}
	if r.job.FromNow || len(r.job.UniqueBy) > 0 { // with a key, a row that is read again is not added twice
		return nil
	}
	rows, err := hasRows()
	if err == nil && rows {
		err = model.Failf(model.ReasonUser,
			"the output %s has rows, but no read list (it was overwritten, or written without --new): %s", out, fromNowAdvice)
	}
	return err
}

func (r *Run) isMountPoint(dir string) bool {
	if storage.IsURL(dir) {
		return false
	}
	device := func(dir string) (uint64, bool) {
		info, err := r.fs.Stat(dir)
		if err != nil {
			return 0, false
		}
		st, ok := info.Sys().(*syscall.Stat_t)
		if !ok {
			return 0, false
		}
		return uint64(st.Dev), true //nolint:unconvert // 32 bits on macOS
	}
	own, ok := device(dir)
	above, known := device(filepath.Dir(resolved(dir)))
	return ok && known && own != above
}

// maxWhy limits the reason why a file is set aside.
const maxWhy = 600

// SetAside records that a file is not read. waits reports that the file conflicts only with other files of the job, so
// that the next job tries it again.
func (r *Run) SetAside(f parquet.Found, why string, waits bool) {
	if len(why) > maxWhy {
		why = strings.ToValidUTF8(why[:maxWhy], "") + "..."
	}
	a := readlist.Aside{Path: f.Path, Why: why, Since: r.now.UTC(), Version: versionOf(f), Waits: waits}
	if r.WasSetAside(f) {
		a.Since = r.unread.asideBefore[f.Path].Since
	}
	r.unread.aside = append(r.unread.aside, a)
}

// SetAsideQuoting is SetAside for a reason that comes from the content of the file.
func (r *Run) SetAsideQuoting(f parquet.Found, why model.Phrase, waits bool) {
	r.SetAside(f, why.Text, waits)
	r.unread.addDetails(f.Path, why)
}

func (u *unread) addDetails(path string, why model.Phrase) {
	if u.details == nil {
		u.details = map[string]model.Phrase{}
	}
	u.details[path] = model.Phrase{Values: why.Values.With(u.details[path].Values), Command: why.Command}
}

// TakeAsBlank records that a file of New has neither rows nor columns. The caller removes it from there.
func (r *Run) TakeAsBlank(f parquet.Found) {
	i, _ := slices.BinarySearchFunc(r.New, f.Path, func(own File, path string) int { return cmp.Compare(own.Path, path) })
	r.unread.skipped = append(r.unread.skipped, skipped{File: r.New[i], state: readlist.NoRows})
}

// WasSetAside reports whether the last job has set a file aside, and the file has not changed since.
func (r *Run) WasSetAside(f parquet.Found) bool {
	a, ok := r.unread.asideBefore[f.Path]
	return ok && a.Version == versionOf(f)
}

// Unsettled records that a new file has changed since it was listed. A later job reads it.
func (r *Run) Unsettled(file string) { r.unread.settling = append(r.unread.settling, file) }

func (r *Run) sortAside() {
	slices.SortFunc(r.unread.aside, func(a, b readlist.Aside) int { return cmp.Compare(a.Path, b.Path) })
}

// Receipt returns what the run has found.
func (r *Run) Receipt() *model.LandingReceipt {
	if r.pending != nil {
		found := r.pending.receipt
		found.ReadList = r.Dir
		return &found
	}
	r.sortAside()
	out := &model.LandingReceipt{ReadList: r.Dir, Version: r.List.Version.Number, Known: r.unread.known,
		Settling: int64(len(r.unread.settling)), NumSetAside: int64(len(r.unread.aside))}
	if r.job.FromNow {
		out.Marked = int64(len(r.New))
	}
	for _, a := range r.unread.aside[:min(len(r.unread.aside), model.MaxSetAside)] {
		why := r.reasonOf(a)
		out.SetAside = append(out.SetAside, model.SetAside{Path: a.Path, Why: a.Why, Command: why.Command,
			Values: why.Values})
	}
	duplicates := r.duplicates()
	out.NumDuplicates = int64(len(duplicates))
	for _, d := range duplicates[:min(len(duplicates), model.MaxSetAside)] {
		out.Duplicates = append(out.Duplicates, model.SetAside{Path: d.Path, Why: d.Why})
	}
	return out
}

// NumBlank returns the number of the new files that count as read without a task, because they contain nothing.
func (r *Run) NumBlank() int {
	return lists.Count(r.unread.skipped, func(f skipped) bool { return f.state == readlist.NoRows })
}

// Contains returns one of some files that is located where the jobs of a list find their input; "" if there is none.
func Contains(fsys vfs.FS, list *readlist.List, inputs []string, files []layout.File) string {
	z := newZones(fsys, inputs, list.Roots)
	for _, f := range files {
		if len(z.containing(f.Path)) > 0 {
			return f.Path
		}
	}
	return ""
}
