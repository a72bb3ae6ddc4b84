package tableformat

import (
	"strings"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/uuidtext"
	"github.com/sluice-engine/sluice/model"
)

const guardPrefix = "incomplete-"

// GuardName returns the name of the files that mark the directories of a Delta table before its first commit. id is
// the UUID of the job.
func GuardName(id string) string { return guardPrefix + id + ".parquet" }

var guardName = lazy.Regexp(`^` + guardPrefix + `` + uuidtext.Pattern + `\.parquet$`)

// CheckFinished refuses the files of a Delta table that has no commit yet. A job that skips damaged files would skip
// the guard, and take a part of the rows for a dataset.
func CheckFinished(found []parquet.Found) error {
	for _, f := range found {
		if name := f.Path[strings.LastIndexByte(f.Path, '/')+1:]; guardName().MatchString(name) {
			return model.Failf(model.ReasonConflict, "%s shows that a job creates a Delta table there, or has died doing "+
				"that, so the files next to it have only a part of the rows: wait for that job, repeat it, or run `sluice gc` "+
				"on the table", f.Path)
		}
	}
	return nil
}
