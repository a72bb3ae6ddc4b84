package loss

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/sluice-engine/sluice/dataset/hive"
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
// need not mix files. Any other job is refused.

// dataNames returns those of some files below out whose names are data, by their directories. It leaves out the
// directories with fewer files than least.
func dataNames(out string, files []string, least int) map[string][]string {
	byDir := map[string][]string{}
	for _, file := range files {
		dir, name := path.Split(file)
		byDir[dir] = append(byDir[dir], name)
	}
	named := map[string][]string{}
	for dir, own := range byDir {
		if len(own) < least {
			continue
		}
		for _, name := range names.Data(path.Join(out, dir), own) {
			named[dir] = append(named[dir], dir+name)
		}
	}
	return named
}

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

// mixesRows reports whether an option of an overwrite makes one file depend on the rows of several, or names it.
func mixesRows(job *compiled.Job) bool {
	moves := job.N > 0 || job.ShuffleRows != "" || len(job.By)+len(job.RangeBy)+len(job.ClusterBy)+len(job.SortWithin) > 0
	shapesFiles := job.FileName != "" || job.MaxRowsPerFile > 0 || !job.PlansFileSize()
	return moves || shapesFiles || job.ChangesRows() || job.Limit > 0
}

// maxStem leaves room in a name for a UUID and an ending.
const maxStem = hive.MaxName - 56

// KeepsApart reports whether an overwrite of its own input writes each file again under its name, because some names are
// data. It returns false if the job has to mix files, which Check then refuses.
func KeepsApart(job *compiled.Job, read []parquet.Found) bool {
	roots := listing.ReplacedInputs(job)
	if job.Replaces != compiled.ReplaceAll || len(job.Input) != 1 || len(roots) != 1 || givesUpNames(job) ||
		mixesRows(job) {
		return false
	}
	root := strings.TrimSuffix(roots[0], "/") + "/"
	files := lists.Of(read, func(f parquet.Found) string { return strings.TrimPrefix(f.Path, root) })
	if len(dataNames(job.Out, files, 2)) == 0 {
		return false
	}
	columns, taken := model.DirectoryColumns(job.PartitionBy), map[string]bool{}
	for _, file := range files {
		// The job dissolves the directories that are no columns, so files of several can meet.
		partition := lists.Filter(strings.Split(path.Dir(file), "/"),
			func(name string) bool { return strings.Contains(name, "=") })
		stem, _ := names.Split(path.Base(file))
		place := path.Join(path.Join(partition...), stem)
		if taken[place] || !slices.Equal(hive.Names(file), columns) || len(stem) > maxStem || !utf8.ValidString(stem) {
			return false
		}
		taken[place] = true
	}
	return true
}

func (g *gate) keepsApart() bool { return g.Job.FileName == model.KeptName }

// checkNames refuses a job that mixes the rows of a file whose name is data with others.
func (g *gate) checkNames(ctx context.Context) error {
	r := g.Replacement
	g.warnOfRenamedObjects()
	if r.Partial || g.keepsApart() || givesUpNames(g.Given) { // a compaction has chosen its files by the same rule
		return nil
	}
	// A new type brings files into a job that would not read them otherwise.
	retyped := map[string]bool{}
	for _, f := range g.Files() {
		if f.Rewritten {
			retyped[strings.TrimPrefix(f.Path, strings.TrimSuffix(g.Job.Out, "/")+"/")] = true
		}
	}
	readsStored := !r.ChangesRows && (r.ReadsAll || listing.ReplacesInput(&g.Job))
	mixed := lists.Filter(r.Files, func(f layout.OldFile) bool { return retyped[f.Path] || (readsStored && r.PassesOn(f)) })
	lost, named := g.namedAmong(mixed, 2)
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
	for _, file := range lost {
		dir, _ := path.Split(file)
		switch own := named[dir]; {
		case !retyped[file]:
			return model.Failf(model.ReasonUser, "the job would mix the rows of files whose names are data, such as %s: "+
				"keep the names in a column with --file-name-column file, or give them up with --drop-file-names",
				strings.Join(own[:min(len(own), 2)], " and "))
		case len(own) > 1:
			return model.Failf(model.ReasonUser, "a new type would merge %s and %s, whose names are data: first change the "+
				"type with --type and --mode overwrite from the dataset itself, which keeps the names, or give them up with "+
				"--drop-file-names", own[0], own[1])
		}
	}
	if len(lost) > 0 {
		g.notes = append(g.notes, model.CodeFileNames.Note(
			"the new type merges these files with the others, so their names are lost: "+model.NameSome(lost)))
	}
	return nil
}

// namedAmong returns the sorted paths of those of some old files whose names are data, and all such paths of their
// directories. least is that of dataNames.
func (g *gate) namedAmong(some []layout.OldFile, least int) (among []string, named map[string][]string) {
	isAmong, dirs := map[string]bool{}, map[string]bool{}
	for _, f := range some {
		isAmong[f.Path], dirs[path.Dir(f.Path)] = true, true
	}
	var files []string
	for _, f := range g.Old {
		if dirs[path.Dir(f.Path)] && publish.IsData(f) && (isAmong[f.Path] || !publish.IsSpared(f.Path)) {
			files = append(files, f.Path)
		}
	}
	slices.Sort(files)
	named = dataNames(g.Job.Out, files, least)
	for _, dir := range slices.Sorted(maps.Keys(named)) {
		among = append(among, lists.Filter(named[dir], func(file string) bool { return isAmong[file] })...)
	}
	return among, named
}

// warnOfRenamedObjects warns if an object cannot get a name back that is data. A store cannot give that name to a new
// object in the step in which all other objects change.
func (g *gate) warnOfRenamedObjects() {
	r := g.Replacement
	if !storage.IsURL(g.Dir) || (!r.ChangesRows && !g.keepsApart()) {
		return
	}
	least := 1 // a scheduler also writes 2026-03-02.parquet again if it is alone
	if g.keepsApart() {
		least = 2
	}
	again := lists.Filter(r.Files,
		func(f layout.OldFile) bool { return g.keepsApart() || (0 < f.Lost && f.Lost < f.Rows) })
	if renamed, _ := g.namedAmong(again, least); len(renamed) > 0 {
		g.notes = append(g.notes, model.CodeFileNames.Warningf("an object that is written again, such as %s, gets a UUID "+
			"in its name: a program that writes it under the old name adds its rows a second time", renamed[0]))
	}
}
