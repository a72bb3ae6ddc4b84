package read

import (
	"github.com/sluice-engine/sluice/shuffle/merge"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/shuffle/store"
)

// newSpool returns the place for pieces that do not fit into memory.
func (r *reader) newSpool() *store.Spool {
	return &store.Spool{FS: r.FS, Dir: r.Dir, Attempt: r.Attempt, NextFile: r.nextFile,
		FileBytes: merge.SpoolFileBytes(r.limit(resources.Merges))}
}

// nextFile returns the number of the next scratch file.
func (r *reader) nextFile() int {
	r.files++
	return r.files - 1
}
