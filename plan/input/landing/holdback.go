package landing

import (
	"path"
	"slices"

	"github.com/sluice-engine/sluice/dataset/names"
	"github.com/sluice-engine/sluice/dataset/readlist"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// A change feed stores nothing about a deleted row, and an upsert without versions nothing about the age of a row. So
// if a job applied a file while an earlier one is still unread, that one would undo its changes later. This file keeps
// later files from overtaking one that the job cannot read.

// seriesOf is equal for the files of a directory whose names differ only in digits.
func seriesOf(file string) string { return path.Dir(file) + "/" + names.WithoutDigits(path.Base(file)) }

// HoldBack removes the files from New that have to wait for one that still settles, if the job keeps the order of its
// feed. It is called again after Unsettled.
//
// If names are random, or several writers have a directory each, some early name may be settling at any time. A later
// name therefore does not wait if its file is older than one that the job reads: it would be overtaken, or wait for
// ever. But nothing passes a first load, or an earlier file of its own series.
func (r *Run) HoldBack() {
	if !r.job.KeepsFeedOrder() || len(r.unread.settling) == 0 {
		return
	}
	times := map[string]int64{}
	for i := range r.New {
		times[r.New[i].Path] = r.New[i].ModTime
	}
	unsettled := lists.Set(r.unread.settling)
	all := slices.Concat(r.unread.settling, r.newPaths())
	slices.SortFunc(all, names.Order(all, r.inputOf))
	waits, waitingSeries := map[string]bool{}, map[string]bool{}
	var newestRead int64
	for _, file := range slices.Compact(all) {
		switch {
		case unsettled[file] && names.IsLoad(file):
			newestRead = 0
		case unsettled[file]:
		case len(waits) == 0 && names.IsLoad(file): // it can be written long after the first changes
			continue
		case len(waits) == 0:
			newestRead = max(newestRead, times[file])
			continue
		case times[file] < newestRead && !waitingSeries[seriesOf(file)]:
			continue
		default:
			r.unread.held++
		}
		waits[file], waitingSeries[seriesOf(file)] = true, true
	}
	r.New = slices.DeleteFunc(r.New, func(f File) bool { return waits[f.Path] })
	r.unread.skipped = slices.DeleteFunc(r.unread.skipped, func(f skipped) bool { // an original precedes its copies
		waits[f.Path] = waits[f.original.path]
		return waits[f.Path]
	})
}

func (r *Run) newPaths() []string { return lists.Of(r.New, func(f File) string { return f.Path }) }

// NumHeld returns the number of the files that HoldBack has removed, apart from those that settle.
func (r *Run) NumHeld() int64 { return r.unread.held }

func (r *Run) noteOnHeld() model.Notes {
	if r.unread.held == 0 {
		return nil
	}
	return model.Notes{model.CodeFilesLeft.Notef("%s changed too recently (--settle), and this upsert applies files in "+
		"order, so the next job reads it and %s", slices.MinFunc(r.unread.settling, names.Order(r.unread.settling, r.inputOf)),
		model.NumberOf(r.unread.held, "later file"))}
}

// RefuseOvertaking returns an error if the job keeps the order of its feed, and would read a file that follows one
// which is set aside. Such a file does not become readable by waiting, so a job that only left the later ones would
// hide that the feed has stopped.
func (r *Run) RefuseOvertaking() error {
	if !r.job.KeepsFeedOrder() || r.job.FromNow || len(r.unread.aside) == 0 {
		return nil
	}
	aside := lists.Of(r.unread.aside, func(a readlist.Aside) string { return a.Path })
	inFeed := names.Order(slices.Concat(aside, r.newPaths()), r.inputOf)
	first := slices.MinFunc(r.unread.aside, func(a, b readlist.Aside) int { return inFeed(a.Path, b.Path) })
	if !slices.ContainsFunc(r.New, func(f File) bool { return inFeed(first.Path, f.Path) < 0 }) {
		return nil
	}
	return model.Failf(model.ReasonUser, "the upsert stops at %s, because loading it after later files could "+
		"undo their changes\n%[1]s: %[2]s", first.Path, r.reasonOf(first))
}
