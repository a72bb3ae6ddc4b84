package landing

import (
	"context"
	"sync"

	"github.com/sluice-engine/sluice/dataset/names"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
)

// A file can turn up after its successors were loaded: it was delivered late, or it was excluded until somebody had
// corrected it. This file finds such files, as far as their successors are still in the zone.

// lastRead has the last file that was read of the paths that differ only in digits, by what these have in common.
type lastRead struct {
	mu   sync.Mutex
	keys map[string]string // see names.SortKey
}

func (l *lastRead) add(file string) {
	series, key := names.WithoutDigits(file), names.SortKey(file)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.keys == nil {
		l.keys = map[string]string{}
	}
	l.keys[series] = max(l.keys[series], key)
}

// Overtaken returns the paths of the new files that come late, and the files that follow them and were read before. It
// finds none unless only the order of the files decides which row wins.
func (r *Run) Overtaken(ctx context.Context, p Planner) (late map[string]bool, later []parquet.Found, err error) {
	bySeries := map[string][]string{}
	for i := range r.New {
		file := r.New[i].Path
		series := names.WithoutDigits(file)
		// A file that has an entry is read again because an option says so.
		if _, listed := r.zones.find(r.List, file); !listed && names.SortKey(file) < r.lastRead.keys[series] {
			bySeries[series] = append(bySeries[series], file)
		}
	}
	if len(bySeries) == 0 {
		return nil, nil, nil
	}
	overtakenBy := func(f parquet.Found) []string {
		if e, unchanged := r.unchanged(f); !unchanged || !e.State.HasRows() {
			return nil
		}
		return lists.Filter(bySeries[names.WithoutDigits(f.Path)], func(file string) bool { return names.CountsUp(file, f.Path) })
	}
	listed, err := p.List(ctx, r.job.Input, func(f parquet.Found) bool { return len(overtakenBy(f)) > 0 })
	late = map[string]bool{}
	for _, f := range listed {
		files := overtakenBy(f)
		for _, file := range files {
			late[file] = true
		}
		if len(files) > 0 {
			later = append(later, f)
			if r.inputOf != nil {
				r.inputOf[f.Path] = r.inputOf[files[0]]
			}
		}
	}
	return late, later, err
}
