package commit

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/uuidtext"
	"github.com/sluice-engine/sluice/model/layout"
)

// SummaryFiles contain the footers or the schema of all files in their directory and below it, as dask, fastparquet and
// old releases of Spark write them. Readers that find _metadata do not list the directory, so an outdated one hides new
// files, and names files that are gone.
var SummaryFiles = []string{"_metadata", "_common_metadata"}

// EmptyPrefix begins the results of EmptyFile.
const EmptyPrefix = "empty-"

// emptyFile matches the results of EmptyFile in a partition or at the top, also of a dataset above the output.
var emptyFile = regexp.MustCompile(`^(\.\./)*([^/]+=[^/]*/)*empty-` + uuidtext.Pattern + `\.parquet$`)

// EmptyFile returns the name of the file that shows the columns of an output without rows. As soon as other files do
// that, it is removed like a summary.
func EmptyFile(uuid string) string { return EmptyPrefix + uuid + ".parquet" }

// IsEmptyFile reports whether a file of an output is the one that EmptyFile names.
func IsEmptyFile(file string) bool {
	return strings.Contains(file, EmptyPrefix) && emptyFile.MatchString(file)
}

// IsSummary reports whether a file becomes outdated when files are added to the output.
func IsSummary(file string) bool {
	return slices.Contains(SummaryFiles, path.Base(file)) || IsEmptyFile(file)
}

// Summaries returns the summaries among some files.
func Summaries(files []layout.OldFile) []layout.OldFile {
	return lists.Filter(files, func(f layout.OldFile) bool { return IsSummary(f.Path) })
}

// Outdated returns the summaries that no longer fit when files of an output were added or removed. A summary above the
// output, whose path begins with "..", covers all of it, and so does an empty file.
func Outdated(summaries []layout.OldFile, added []string, removed []layout.OldFile) []layout.OldFile {
	if len(summaries) == 0 || len(added)+len(removed) == 0 {
		return nil
	}
	changed := map[string]bool{".": true}
	change := func(file string) {
		for dir := path.Dir(file); !changed[dir]; dir = path.Dir(dir) {
			changed[dir] = true
		}
	}
	for _, name := range added {
		change(name)
	}
	for _, f := range removed {
		change(f.Path)
	}
	return slices.DeleteFunc(slices.Clone(summaries), func(f layout.OldFile) bool {
		return !changed[path.Dir(f.Path)] && !strings.HasPrefix(f.Path, "../") && !IsEmptyFile(f.Path)
	})
}
