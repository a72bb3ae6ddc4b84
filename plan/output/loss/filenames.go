package loss

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/names"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/filenames"
)

// The name of a file can be data, as that of ACME.parquet is. It matters only where a job writes the rows of the file
// again. A compaction leaves such a file, and a delete or an upsert gives it its name back. So does an overwrite that
// need not mix files, and one odd file among made names also stays apart from a sort or a new type. Any other job is
// refused.

// givesUpNames reports whether the user does not need the names of the output's files, or keeps them in a column.
func givesUpNames(job *compiled.Job) bool {
	inputs := slices.Concat(job.Input, slices.Concat(slices.Collect(maps.Values(job.Inputs))...))
	readsOutput := job.QueriesOutput() || listing.ReplacesInput(job) // else the column has the names of other files
	return job.DropFileNames || (readsOutput && job.FileNameColumn != "") ||
		slices.ContainsFunc(inputs, func(in string) bool {
			_, hasColumn := filenames.ParseTemplate(path.Base(in))
			return hasColumn && listing.Replaces(in, job.Out)
		})
}

// movesRows reports whether an option of an overwrite decides into which file a row goes, or names that file.
func movesRows(job *compiled.Job) bool {
	columns := model.DirectoryColumns(job.PartitionBy)
	fillsDirectory := func(r model.Rename) bool { return slices.Contains(columns, r.To) }
	return job.MovesRows() || slices.ContainsFunc(job.Renames(), fillsDirectory) || job.FileName != "" ||
		job.MaxRowsPerFile > 0 || job.ChangesRows() || job.Limit > 0
}

// KeptApart returns the paths of the files that an overwrite of its own input writes again under their names, because
// some names are data. It returns none if the job has to mix such files, which Check then refuses.
func KeptApart(job *compiled.Job, read []parquet.Found) map[string]bool {
	roots := listing.ReplacedInputs(job)
	if job.Replaces != compiled.ReplaceAll || len(job.Input) != 1 || len(roots) != 1 || givesUpNames(job) ||
		movesRows(job) {
		return nil
	}
	root := strings.TrimSuffix(roots[0], "/") + "/"
	files := lists.Of(read, func(f parquet.Found) string { return strings.TrimPrefix(f.Path, root) })
	named := names.NewDataset(job.Out, func() []string { return files }).DataAmong(files, 2)
	kept := files
	if mergesOthers := len(job.SortWithin) > 0 || !job.PlansFileSize(); mergesOthers {
		if kept = slices.Concat(slices.Collect(maps.Values(named))...); len(kept) > len(named) {
			return nil // some directory has more than an odd file
		}
	}
	if len(named) == 0 || !names.CanKeep(kept, files, model.DirectoryColumns(job.PartitionBy)) {
		return nil
	}
	return lists.Set(lists.Of(kept, func(file string) string { return root + file }))
}

// readWith returns the paths below the output of those files that the job reads and that have a property.
func (g *gate) readWith(has func(layout.File) bool) map[string]bool {
	roots := append(listing.ReplacedInputs(&g.Job), g.Job.Out) // an input can reach the output by a link
	return lists.Set(lists.Of(lists.Filter(g.Files(), has), func(f layout.File) string {
		for _, root := range roots {
			if rel, isBelow := strings.CutPrefix(f.Path, strings.TrimSuffix(root, "/")+"/"); isBelow {
				return rel
			}
		}
		return f.Path
	}))
}

// checkNames refuses a job that mixes the rows of a file whose name is data with others.
func (g *gate) checkNames(ctx context.Context) error {
	r, kept := g.Replacement, g.readWith(func(f layout.File) bool { return f.KeepsName })
	g.warnOfRenamedObjects(kept)
	if r.Partial || givesUpNames(g.Given) { // a compaction has chosen its files by the same rule
		return nil
	}
	// A new type brings files into a job that would not read them otherwise.
	retyped := g.readWith(func(f layout.File) bool { return f.Rewritten })
	readsStored := !r.ChangesRows && (r.ReadsAll || listing.ReplacesInput(&g.Job))
	lost, named := g.namedAmong(lists.Filter(r.Files, func(f layout.OldFile) bool {
		return !kept[f.Path] && (retyped[f.Path] || (readsStored && r.PassesOn(f)))
	}), 2)
	if len(lost) > 0 && r.Scope == layout.ScopeWritten {
		if g.AwaitsRows { // the job that writes them passes the gate again
			return nil
		}
		isReplaced, err := g.inReplaced(ctx)
		if err != nil {
			return err
		}
		lost = lists.Filter(lost, isReplaced)
	}
	if len(lost) == 0 {
		return nil
	}
	dir, _ := path.Split(lost[0])
	examples := strings.Join(named[dir][:min(len(named[dir]), 2)], " and ")
	if retyped[lost[0]] {
		return model.Failf(model.ReasonUser, "a new type would merge files whose names are data, such as %s: first change "+
			"the type with --type and --mode overwrite from the dataset itself, which keeps the names, or give them up with "+
			"--drop-file-names", examples)
	}
	return model.Failf(model.ReasonUser, "the job would mix the rows of files whose names are data, such as %s: "+
		"keep the names in a column with --file-name-column file, or give them up with --drop-file-names", examples)
}

// namedAmong returns the sorted paths of those of some old files whose names are data, and all such paths of their
// directories. It leaves out the directories with fewer files than least.
func (g *gate) namedAmong(some []layout.OldFile, least int) (among []string, named map[string][]string) {
	isAmong, dirs := map[string]bool{}, map[string]bool{}
	for _, f := range some {
		isAmong[f.Path], dirs[path.Dir(f.Path)] = true, true
	}
	inDirs := func(isIn func(dir string) bool) (files []string) {
		for _, f := range g.Old {
			if isIn(path.Dir(f.Path)) && publish.IsData(f) && (isAmong[f.Path] || !publish.IsSpared(f.Path)) {
				files = append(files, f.Path)
			}
		}
		return slices.Sorted(slices.Values(files))
	}
	dataset := names.NewDataset(g.Job.Out, func() []string { return inDirs(func(string) bool { return true }) })
	named = dataset.DataAmong(inDirs(func(dir string) bool { return dirs[dir] }), least)
	for _, dir := range slices.Sorted(maps.Keys(named)) {
		among = append(among, lists.Filter(named[dir], func(file string) bool { return isAmong[file] })...)
	}
	return among, named
}

// warnOfRenamedObjects warns if an object cannot get a name back that is data. A store cannot give that name to a new
// object in the step in which all other objects change.
func (g *gate) warnOfRenamedObjects(kept map[string]bool) {
	r := g.Replacement
	if !storage.IsURL(g.Dir) || (!r.ChangesRows && len(kept) == 0) {
		return
	}
	least := 1 // a scheduler also writes 2026-03-02.parquet again if it is alone
	if !r.ChangesRows {
		least = 2
	}
	again := lists.Filter(r.Files,
		func(f layout.OldFile) bool { return kept[f.Path] || (0 < f.Lost && f.Lost < f.Rows) })
	if renamed, _ := g.namedAmong(again, least); len(renamed) > 0 {
		g.notes = append(g.notes, model.CodeFileNames.Warningf("an object that is written again, such as %s, gets a UUID "+
			"in its name: a program that writes it under the old name adds its rows a second time", renamed[0]))
	}
}
