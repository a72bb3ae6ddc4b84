package landing

import (
	"maps"
	"slices"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
)

// IsUnread reports whether the job may take a file for a new one.
func (r *Run) IsUnread(f parquet.Found) bool {
	e, listed := r.zones.find(r.List, f.Path)
	mayBeOther := e.Version != versionOf(f) && (r.job.Changed == model.ChangedRead || !e.State.HasRows())
	return !listed || mayBeOther || r.readsSkipped(e)
}

// Exclude records the paths of unread files that the listing for Compare lacks, because their directories rule out the
// condition of the job. They get no entry.
func (r *Run) Exclude(files map[string]bool) {
	r.unread.excluded = files
	format := "%s stay new, because the condition excludes their directories: %s"
	switch len(files) {
	case 0:
		return
	case 1:
		format = "%s stays new, because the condition excludes its directory: %s"
	}
	r.Notes = append(r.Notes, model.CodeFilesLeft.Notef(format, model.NumberOf(r.NumExcluded(), "file"),
		model.NameFirst(1, slices.Sorted(maps.Keys(files)))))
}

// NumExcluded returns the number of the files of Exclude.
func (r *Run) NumExcluded() int64 { return int64(len(r.unread.excluded)) }
