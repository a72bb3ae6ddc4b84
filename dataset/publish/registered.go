package publish

import (
	"strings"

	"github.com/sluice-engine/sluice/dataset/glue"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model/layout"
)

// This file applies a layout.Replacement to the directory of a table in Glue. It does no I/O.

// OfTable returns the files of an output that a job on its table may remove: those of the partitions that are in their
// own directories, and the markers and summaries of the output.
func OfTable(t *glue.Table, all *glue.Partitions, files []layout.OldFile) []layout.OldFile {
	return lists.Filter(files, func(f layout.OldFile) bool {
		if p := all.Of(t.Location + "/" + f.Path); p != nil {
			return !p.IsForeign()
		}
		isAtTop := !strings.Contains(f.Path, "/") || strings.HasPrefix(f.Path, "../")
		return IsMarker(f.Path) || commit.IsEmptyFile(f.Path) || (isAtTop && !IsData(f))
	})
}

// CheckForeign refuses a job with some new files whose scope has a partition that Sluice does not change. Its rows would
// stay next to the new ones.
func CheckForeign(t *glue.Table, all *glue.Partitions, a commit.StepArgs, added []string) error {
	foreign := all.Foreign()
	if len(foreign) == 0 {
		return nil
	}
	files := lists.Of(foreign, func(p *glue.Partition) layout.OldFile {
		return layout.OldFile{Path: t.NameOf(p) + "/file.parquet"}
	})
	a.Replacement.Files = files
	inScope, err := scopeOf(a, lists.Filter(added, func(file string) bool { return !IsMarker(file) }))
	if err != nil {
		return err
	}
	for i, f := range files {
		if in, err := inScope(f.Path); err != nil {
			return err
		} else if in {
			return t.RefuseChange(foreign[i])
		}
	}
	return nil
}
