package landing

import (
	"context"
	"math"
	"sync"

	"github.com/sluice-engine/sluice/dataset/names"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
)

// A file can turn up after its successors were loaded: it was delivered late, or it was excluded until somebody had
// corrected it. This file finds such files, as far as their successors are still in the zone.

// lastRead describes the last files that were read.
type lastRead struct {
	mu sync.Mutex
	// keys has the greatest names.SortKey of the paths that differ only in digits, by what these have in common.
	keys   map[string]string
	newest int64 // see timeOf
}

func (l *lastRead) add(f parquet.Found) {
	series, key := names.WithoutDigits(f.Path), names.SortKey(f.Path)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.keys == nil {
		l.keys = map[string]string{}
	}
	l.keys[series], l.newest = max(l.keys[series], key), max(l.newest, timeOf(f))
}

// timeOf returns when a file was written. A first load precedes all changes, even if it takes longer than they do.
func timeOf(f parquet.Found) int64 {
	if names.IsLoad(f.Path) {
		return 0
	}
	return f.ModTime
}

// Overtaken returns the paths of the new files that come late, and the files that follow them and were read before. It
// finds none unless the job keeps the order of its feed.
//
// Without versions, the names must prove the order. Versions decide between the rows themselves, so a file also counts
// if its date or its time is later. To compare all files would cost more each day.
func (r *Run) Overtaken(ctx context.Context, p Planner) (late map[string]bool, later []parquet.Found, err error) {
	hasVersions, oldest := !r.job.LaterFileWins(), int64(math.MaxInt64)
	late, bySeries := map[string]bool{}, map[string][]string{}
	for i := range r.New {
		f := r.New[i].Found
		if _, listed := r.zones.find(r.List, f.Path); listed { // it is read again because an option says so
			continue
		}
		if series := names.WithoutDigits(f.Path); names.SortKey(f.Path) < r.lastRead.keys[series] {
			bySeries[series] = append(bySeries[series], f.Path)
		}
		if hasVersions && timeOf(f) < r.lastRead.newest {
			late[f.Path], oldest = true, min(oldest, timeOf(f))
		}
	}
	if len(bySeries)+len(late) == 0 {
		return nil, nil, nil
	}
	// follows returns the late files of its series that a file follows, and whether it follows any late file.
	follows := func(f parquet.Found) ([]string, bool) {
		if e, unchanged := r.unchanged(f); !unchanged || !e.State.HasRows() {
			return nil, false
		}
		files := lists.Filter(bySeries[names.WithoutDigits(f.Path)], func(file string) bool {
			return names.CountsUp(file, f.Path) || (hasVersions && names.HasLaterDate(file, f.Path))
		})
		return files, len(files) > 0 || timeOf(f) > oldest
	}
	listed, err := p.List(ctx, r.job.Input, func(f parquet.Found) bool {
		_, isLater := follows(f)
		return isLater
	})
	for _, f := range listed {
		files, isLater := follows(f)
		if isLater {
			later = append(later, f)
		}
		for _, file := range files {
			late[file] = true
		}
		if len(files) > 0 && r.inputOf != nil {
			r.inputOf[f.Path] = r.inputOf[files[0]]
		}
	}
	return late, later, err
}
