package compact

import (
	"fmt"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/units"
)

// NoteOfFilesLeft returns the note of a compaction that leaves a number of files to the next job.
func NoteOfFilesLeft(files int64, inTable bool) string {
	if inTable {
		return fmt.Sprintf("one job compacts about %s of a table; left for the next one: %s",
			model.Size(maxTableBytes), units.Counted(files, "file"))
	}
	return fmt.Sprintf(
		"%d small files have other columns: one run writes files of one schema, and the next run merges these with each other",
		files)
}
