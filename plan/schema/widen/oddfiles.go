package widen

import (
	"strings"

	"github.com/sluice-engine/sluice/dataset/names"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
)

// keepOddFiles marks those of the files with an old type that keep their names: the only one of a directory whose name
// is data, such as backfill.parquet. Each needs a task of its own, so the job loses its shuffle. If it cannot do
// without one, no file is marked, and package loss refuses the job.
func (w *widening) keepOddFiles(retyped []layout.File) {
	job := *w.Job
	// The names of the other files must not look like kept ones.
	hasOwnNames := job.FileName.FromData() || strings.Contains(string(job.FileName), ".{uuid}")
	// Only a query with the option can stage its result, from which such tasks can be made.
	if job.DropFileNames || job.MovesRows() || hasOwnNames || (w.Purpose != schemas.ForFiles && !job.Widen) {
		return
	}
	all := lists.Of(w.old.Files, func(f layout.File) string { return f.RelPath })
	isRetyped, pathOf := lists.Set(lists.Of(retyped, func(f layout.File) string { return f.Path })), map[string]string{}
	for _, f := range w.old.Files {
		pathOf[f.RelPath] = f.Path
	}
	var kept []string
	for _, named := range names.NewDataset(job.Out, func() []string { return all }).DataAmong(all, 2) {
		if named = lists.Filter(named, func(file string) bool { return isRetyped[pathOf[file]] }); len(named) == 1 {
			kept = append(kept, named[0])
		}
	}
	if len(kept) == 0 || !names.CanKeep(kept, all, model.DirectoryColumns(job.PartitionBy)) {
		return
	}
	keeps := lists.Set(lists.Of(kept, func(file string) string { return pathOf[file] }))
	for i := range retyped {
		retyped[i].KeepsName = keeps[retyped[i].Path]
	}
	job.NoShuffle = true
	w.Job = &job
}
