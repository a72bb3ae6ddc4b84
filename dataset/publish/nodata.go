package publish

import (
	"path"
	"slices"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

const compressions = `gz|gzip|bz2|bzip2|zstd?|snappy|sz|deflate|lz4|lzo|xz|br`

var (
	// rowsName matches the names of files with rows, also compressed, numbered or as a backup. Those of Hive and Trino
	// have no suffix, and begin with a digit.
	rowsName = lazy.Regexp(`(?i)^part-|^\d[^.]*(\.(` + compressions + `))?$|` +
		`\.((geo)?parquet|parq|pqt?|orc|avro|arrows?|feather|ipc|[ctp]sv|tab|(nd)?json|jsonl(ines)?)` +
		`(\.(` + compressions + `|zip|bak|orig|old|\d+))*~?$`)
	// writersPath matches what Sluice, Hadoop, Spark, Flink and Databricks store next to their data files.
	writersPath = lazy.Regexp(`(^|/)([._]sluice|_temporary/|\.(spark|hive)-staging|\.part-|_started_|_committed_)|` +
		`(\.crc|\$folder\$|/)$`)
	// jobSuffix is what a job adds to the name of a rewritten file that has no suffix.
	jobSuffix         = lazy.Regexp(`\b(\.[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})+$`)
	checksumName      = lazy.Regexp(`(?i)\.(md5|sha\d+)$`)
	compressionSuffix = lazy.Regexp(`(?i)\.(` + compressions + `)$`)
	// typeSuffix also matches the shards of models, such as model.ckpt-1000, and numbered files such as train.log.1.
	typeSuffix = lazy.Regexp(`\.\d?[A-Za-z]`)
)

// NotesOnRemoved returns the notes about the removed files that are no data, and that a user or a scheduler can miss.
func NotesOnRemoved(removed []layout.OldFile) (notes model.Notes) {
	var marks, others []string
	for _, f := range removed {
		switch name := path.Base(f.Path); {
		case f.Fate != layout.Dropped, f.Path == successFile, IsMarker(f.Path), commit.IsSummary(f.Path):
		case rowsName().MatchString(name), writersPath().MatchString(f.Path):
		case name == successFile:
			marks = append(marks, f.Path)
		default:
			others = append(others, f.Path)
		}
	}
	if len(marks) > 0 {
		notes = append(notes, model.CodeOtherFiles.Notef(
			"the job removes the _SUCCESS of %s, such as %q, and writes this file only at "+
				"the top of the output", model.NumberOf(int64(len(marks)), "replaced partition"), slices.Min(marks)))
	}
	if len(others) > 0 {
		notes = append(notes, model.CodeOtherFiles.Notef(
			"the job also removes %s without the name of a data file, such as %q",
			model.NumberOf(int64(len(others)), "file"), slices.Min(others)))
	}
	return notes
}
