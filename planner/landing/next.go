package landing

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan"
	"github.com/sluice-engine/sluice/publish/readlist"
	"github.com/sluice-engine/sluice/storage"
)

// maxAside is the number of files that a list names as set aside.
const maxAside = 1000

// Changes reports whether a job that reads no file has to publish a version nevertheless.
func (r *Run) Changes() bool {
	if r.spec.FromNow && (len(r.New) > 0 || r.List.List == "") || len(r.touched) > 0 || r.zones.changed {
		return true
	}
	aside, count := r.allAside()
	return count != r.List.NumSetAside || !slices.EqualFunc(aside, r.List.SetAside, func(a, b readlist.Aside) bool {
		return a.Path == b.Path && a.Version == b.Version && a.Waits == b.Waits
	})
}

// allAside returns the first files that are set aside after the job, and the number of all. Files that the job may not
// have listed stay among them as long as they exist.
func (r *Run) allAside() ([]readlist.Aside, int64) {
	if r.spec.Again {
		return r.List.SetAside, r.List.NumSetAside
	}
	all := slices.Clone(r.aside)
	decided := map[string]bool{}
	for _, a := range all {
		decided[a.Path] = true
	}
	for _, f := range r.New {
		if _, was := r.before[f.Path]; was {
			decided[f.Path] = true
		}
	}
	for _, a := range r.List.SetAside {
		if decided[a.Path] || r.listsAll(a.Path) {
			continue
		}
		// A local file with another version was corrected, or restored.
		if info, err := r.fs.Stat(a.Path); err == nil && (storage.IsURL(a.Path) ||
			a.Version == readlist.VersionHash(info.Size(), info.ModTime().UnixNano(), "")) {
			all = append(all, a)
		}
	}
	slices.SortFunc(all, func(a, b readlist.Aside) int { return cmp.Compare(a.Path, b.Path) })
	return all[:min(len(all), maxAside)], int64(len(all))
}

// listsAll reports whether a file is in an input that is no pattern.
func (r *Run) listsAll(path string) bool {
	return slices.ContainsFunc(r.spec.Input, func(in string) bool { return within(strings.TrimRight(in, "/"), path) })
}

// Next returns the version that a job publishes, in which the files in New are read. writer describes the job if it
// reads new files.
func (r *Run) Next(job model.JobID, uuid string, writer readlist.Writer) (*readlist.File, *plan.ListChange) {
	run := readlist.Run{Job: job, Time: r.now.UTC()}
	aside, numAside := r.allAside()
	entries := slices.Grow(slices.Clone(r.touched), len(r.New))
	for _, f := range r.New {
		e, listed := r.zones.find(r.List, f.Path)
		if !listed {
			e.Path = r.zones.place(f.Path)
		}
		e.Content, e.Version = f.content, versionOf(f.Found)
		entries = append(entries, e)
		if r.spec.FromNow {
			run.FilesMarked++
		} else {
			run.FilesRead, run.BytesRead = run.FilesRead+1, run.BytesRead+f.Size
		}
	}
	if r.spec.Again {
		run.Again = r.spec.Where
		for _, f := range r.Listed {
			run.FilesRead, run.BytesRead = run.FilesRead+1, run.BytesRead+f.Size
		}
	}
	base := r.Markers.Newest()
	next := r.List.Next(plan.ListVersion{Number: base.Number + 1, ID: uuid}, run, entries)
	next.Out, next.Roots = r.spec.Out, r.zones.list()
	next.SetAside, next.NumSetAside = aside, numAside
	if len(r.New) > 0 && !r.spec.FromNow {
		next.Writer = writer
		next.Writer.UUID = uuid
	}
	return next, &plan.ListChange{Dir: r.Dir, List: next.List, Version: next.Version, Base: base}
}
