package landing

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/readlist"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/filenames"
)

// The numbers of the files that a list names as set aside, and as duplicates.
const (
	maxAside      = 1000
	maxDuplicates = 100
)

// Changes reports whether a job that reads no file has to publish a version nevertheless.
func (r *Run) Changes() bool {
	// New files count as read without a task if the job marks them, or if all their rows are superseded.
	marks := len(r.New) > 0 || (r.job.FromNow && r.List.List == "")
	if marks || r.job.Again || len(r.touched)+len(r.unread.skipped) > 0 || r.zones.changed {
		return true
	}
	aside, count := r.allAside()
	return count != r.List.NumSetAside || !slices.EqualFunc(aside, r.List.SetAside, func(a, b readlist.Aside) bool {
		hasValues := !b.NoValues && a.Why != b.Why // it may have, at least
		return a.Path == b.Path && a.Version == b.Version && a.Waits == b.Waits && !hasValues
	})
}

// allAside returns the first files that are set aside after the job, and the number of all. Files that the job may not
// have listed stay among them as long as they exist.
func (r *Run) allAside() ([]readlist.Aside, int64) {
	if r.job.Again || len(r.job.AsTheyAre) > 0 { // the job decides only about the files that it names
		entered := r.gettingEntries(r.List.SetAside)
		left := slices.DeleteFunc(lists.Of(r.List.SetAside, toKeep),
			func(a readlist.Aside) bool { return entered[a.Path] || slices.Contains(r.job.AsTheyAre, a.Path) })
		return left, r.List.NumSetAside - int64(len(r.List.SetAside)-len(left))
	}
	all := lists.Of(r.unread.aside, r.toStore)
	decided := r.gettingEntries(r.List.SetAside)
	for _, a := range all {
		decided[a.Path] = true
	}
	for _, a := range r.List.SetAside {
		isData := filenames.Of(path.Base(a.Path), false) == filenames.Data // earlier releases have tried documents
		if decided[a.Path] || r.unread.excluded[a.Path] || !isData || r.isAlwaysListed(a.Path) {
			continue
		}
		// A local file with another version was corrected, or restored.
		if info, err := r.fs.Stat(a.Path); err == nil && (storage.IsURL(a.Path) ||
			a.Version == readlist.VersionHash(info.Size(), info.ModTime().UnixNano(), "")) {
			all = append(all, toKeep(a))
		}
	}
	slices.SortFunc(all, func(a, b readlist.Aside) int { return cmp.Compare(a.Path, b.Path) })
	return all[:min(len(all), maxAside)], int64(len(all))
}

// gettingEntries reports for the path of each of some files whether the job gives it an entry.
func (r *Run) gettingEntries(files []readlist.Aside) map[string]bool {
	entered := map[string]bool{}
	for _, a := range files {
		entered[a.Path] = false
	}
	enter := func(path string) {
		if _, ok := entered[path]; ok {
			entered[path] = true
		}
	}
	for i := range r.New {
		enter(r.New[i].Path)
	}
	for i := range r.unread.skipped {
		enter(r.unread.skipped[i].Path)
	}
	return entered
}

// allDuplicates returns the last files that are duplicates after the job.
func (r *Run) allDuplicates() []readlist.Aside {
	entered := r.gettingEntries(r.List.Duplicates)
	all := slices.DeleteFunc(slices.Clone(r.List.Duplicates), func(d readlist.Aside) bool { return entered[d.Path] })
	all = append(all, r.duplicates()...)
	return all[max(len(all)-maxDuplicates, 0):]
}

// isAlwaysListed reports whether a file is in an input that is no pattern.
func (r *Run) isAlwaysListed(path string) bool {
	return slices.ContainsFunc(r.job.Input, func(in string) bool { return within(strings.TrimRight(in, "/"), path) })
}

// Next returns the version that a job publishes, in which the files in New are read.
func (r *Run) Next(id model.JobID, uuid string) (*readlist.File, *layout.ListChange) {
	base := r.Markers.Newest()
	if p := r.pending; p != nil {
		p.next.HandOver(uuid)
		return p.next, &layout.ListChange{Dir: r.Dir, List: p.next.List, Version: p.next.Version, Base: base}
	}
	version := layout.ListVersion{Number: base.Number + 1, ID: uuid}
	run := readlist.Run{Job: id, Time: r.now.UTC()}
	aside, numAside := r.allAside()
	entries := slices.Grow(slices.Clone(r.touched), len(r.New)+len(r.unread.skipped))
	add := func(f *File, state readlist.State) {
		entries = r.appendEntry(entries, f, state, version.Number)
		switch {
		case r.job.FromNow:
			run.FilesMarked++
		case state.WasRead():
			run.FilesRead, run.BytesRead = run.FilesRead+1, run.BytesRead+f.Size
		}
	}
	for i := range r.New {
		add(&r.New[i], r.stateOfNew(&r.New[i]))
	}
	for i := range r.unread.skipped {
		add(&r.unread.skipped[i].File, r.unread.skipped[i].state)
	}
	var taken readlist.Totals // the totals leave out a run that reads again, but they count each entry; see Gone
	if r.job.Again {
		taken = readlist.Totals{FilesRead: run.FilesRead, BytesRead: run.BytesRead}
		entries = r.appendWithdrawn(entries, version.Number, &taken)
		run = r.runAgain(id)
	}
	next := r.List.Next(version, run, entries)
	next.Before.FilesRead += taken.FilesRead
	next.Before.BytesRead += taken.BytesRead
	next.Duplicates = r.allDuplicates()
	next.Covers = r.covers.With(r.Again.Covers)
	if len(r.New) > 0 && !r.job.FromNow {
		next.Covers = next.Covers.With(readlist.Spans{{version.Number, version.Number}})
	}
	next.Replaces = r.Again.Replaces
	r.recordReading(next)
	next.Queries = map[string]readlist.Query{}
	maps.Copy(next.Queries, r.List.Queries)
	maps.Copy(next.Queries, r.Queries)
	next.Out = r.job.Out
	next.Roots = r.zones.list()
	next.SetAside, next.NumSetAside = aside, numAside
	if len(r.New) > 0 && !r.job.FromNow && !r.job.Again {
		next.Writer = r.Writer
		next.Writer.UUID = uuid
		next.Writer.WhereSince = version.Number
		if last := r.List.Writer; last.Where == r.Writer.Where {
			next.Writer.WhereSince = last.WhereSince
		}
	}
	return next, &layout.ListChange{Dir: r.Dir, List: next.List, Version: next.Version, Base: base}
}

// runAgain returns the run of a job that reads files again.
func (r *Run) runAgain(id model.JobID) readlist.Run {
	run := readlist.Run{Job: id, Time: r.now.UTC(), Again: r.job.Where, FilesRead: int64(len(r.Listed)),
		Continues: r.Again.Continues}
	if len(r.job.PartitionBy) == 0 {
		run.Again = readlist.AllRows
	}
	run.BytesRead += lists.Sum(r.Listed, func(f parquet.Found) int64 { return f.Size })
	return run
}

// appendWithdrawn appends the withdrawn entries whose paths no other entry takes. It adds those to totals that did not
// count as read before.
func (r *Run) appendWithdrawn(entries []readlist.Entry, version int64, totals *readlist.Totals) []readlist.Entry {
	left := maps.Clone(r.withdrawn)
	for _, e := range entries {
		delete(left, e.Path)
	}
	for _, e := range left {
		entries = append(entries, e.Withdrawn(version, r.now))
		if !e.State.WasRead() {
			totals.FilesRead++
		}
	}
	return entries
}

func (r *Run) stateOfNew(f *File) readlist.State {
	switch {
	case f.rows == blank:
		return readlist.NoRows
	case r.job.FromNow:
		return readlist.Marked
	}
	return readlist.Read
}

// appendEntry appends the entry of a file. The entry of a file that was read under the same path stays in the list.
func (r *Run) appendEntry(entries []readlist.Entry, f *File, state readlist.State, version int64) []readlist.Entry {
	e := readlist.Entry{Content: f.content, Version: versionOf(f.Found), Details: readlist.Details{
		Sum: f.sum, Values: f.values, Node: f.node, Run: uint32(version), Time: uint32(r.now.Unix()), State: state}}
	e.Path, e.Dir = r.zones.place(f.Path)
	e.Beginning = f.beginning()
	if r.Again.Later[f.Path] {
		e.Run = r.origins[f.Path].Run
	}
	if old, listed := r.zones.find(r.List, f.Path); listed {
		e.Path = old.Path
		if _, withdrawn := r.withdrawn[old.Path]; withdrawn {
			old = old.Withdrawn(version, r.now)
		}
		if old.State.WasRead() {
			entries = append(entries, old.Retired(version))
		}
	}
	return append(entries, e)
}
