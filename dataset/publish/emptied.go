package publish

import (
	"path"
	"slices"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model/layout"
)

// Content returns the files because of which an output is not empty. It is empty if only its description is left, or
// only the file without rows and the markers of earlier jobs.
func Content(old []layout.OldFile) []layout.OldFile {
	old = WithoutDescriptions(old)
	if !slices.ContainsFunc(old, func(f layout.OldFile) bool { return commit.IsEmptyFile(f.Path) }) {
		return old
	}
	return slices.DeleteFunc(old, func(f layout.OldFile) bool {
		name := path.Base(f.Path)
		return commit.IsEmptyFile(f.Path) || IsMarker(f.Path) || name == successFile || name == "."+successFile+".crc"
	})
}

// WithoutHistory returns the files that a load removes from an output without Content. Keys and a read list stay, with
// the record of the deletes, because a repeated job would otherwise bring the deleted rows back.
func WithoutHistory(old []layout.OldFile) []layout.OldFile {
	if !slices.ContainsFunc(WithoutDescriptions(old), func(f layout.OldFile) bool { return IsMarker(f.Path) }) {
		return old
	}
	return lists.Filter(old, func(f layout.OldFile) bool { return !IsMarker(f.Path) || isDescription(path.Base(f.Path)) })
}

// EmptyPartition returns the one among the names in a dataset that can contain its file without rows, or "". own is the
// directory that leads to the output of the job. A dataset with further partitions is not searched, because the job
// that has added the first of them has removed the file.
func EmptyPartition(names []string, own string) string {
	others := lists.Filter(names, func(name string) bool {
		_, _, _, isPartition := hive.ParseDir(name)
		return isPartition && name != own
	})
	if len(others) != 1 || !hive.IsPlaceholder(others[0]) {
		return ""
	}
	return others[0]
}
