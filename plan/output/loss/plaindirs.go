package loss

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/names"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/shell"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/storage/filenames"
)

// plainDirectories are the directories in the input of an overwrite in place whose names become no column, such as DE
// in mart/DE. The job dissolves them.
type plainDirectories struct {
	// Root is the input directory that the job replaces.
	Root string
	// Lost are some of these directories, below Root. Significant states that their names can be values.
	Lost        []string
	Significant bool
}

// findPlainDirectories examines the files that an overwrite in place reads.
func findPlainDirectories(job *compiled.Job, files []string) *plainDirectories {
	p := &plainDirectories{}
	roots := listing.ReplacedInputs(job)
	if len(roots) == 0 || job.FileNameColumn != "" { // that column has the whole path
		return p
	}
	p.Root = strings.TrimSuffix(roots[0], "/")
	depth := strings.Count(p.Root, "/") + 1
	templates := hive.TemplatesOf(job.Input)
	var lost []map[string]string // by depth: a path for each name
	for _, file := range files {
		if !listing.IsBelow(p.Root, file) {
			continue
		}
		levels := strings.Split(file, "/")
		dirs := levels[depth : len(levels)-1]
		values := templates.Values(file)
		for i, name := range dirs {
			if _, _, _, isColumn := hive.ParseDir(name); isColumn {
				continue
			}
			for len(lost) <= i {
				lost = append(lost, map[string]string{})
			}
			kept := slices.ContainsFunc(values, func(v filenames.Value) bool { return v.Level == depth+i })
			if !kept && lost[i][name] == "" {
				lost[i][name] = strings.Join(dirs[:i+1], "/") + "/"
			}
		}
	}
	for _, level := range lost {
		significant := names.DirectoriesAreData(slices.Collect(maps.Keys(level)))
		if len(p.Lost) == 0 || (significant && !p.Significant) {
			p.Lost, p.Significant = slices.Sorted(maps.Values(level)), significant
		}
	}
	return p
}

// checkDirectories refuses an overwrite in place that dissolves directories whose names can be values. Other
// directories that are no columns get a note.
func (g *gate) checkDirectories(context.Context) error {
	for _, in := range g.ownInputs() {
		job := &in.Job
		dirs := findPlainDirectories(job, pathsOf(in))
		lost := fmt.Sprintf("%s in %s", model.NameSome(dirs.Lost), job.Out)
		if dirs.Significant && !job.DropDirectoryNames {
			advice := "an input such as " + shell.Join(dirs.Root+"/{name}/*") + " keeps them as a column"
			if len(job.Select) > 0 {
				advice += ", if --select has it"
			}
			return model.Failf(model.ReasonUser, "the overwrite would dissolve the directories %s, whose names would be "+
				"lost: %s; if you do not need the names, add --drop-directory-names", lost, advice)
		}
		if len(dirs.Lost) > 0 {
			note := model.CodePartitioning.Note(
				"the overwrite removes the directories that are not named column=value, and their names are lost: " + lost)
			g.notes = append(g.notes, note.QuietIf(job.DropDirectoryNames))
		}
	}
	return g.checkRetypedDirectories()
}

// checkRetypedDirectories is checkDirectories for the stored files that a new type brings into a job.
func (g *gate) checkRetypedDirectories() error {
	if g.Replacement.Partial || g.Given.DropDirectoryNames {
		return nil
	}
	var retyped []string
	for _, f := range g.Files() {
		if f.Rewritten {
			retyped = append(retyped, f.Path)
		}
	}
	if len(retyped) == 0 {
		return nil
	}
	job := g.Job
	job.Input, job.FileNameColumn = []string{job.Out}, ""
	dirs := findPlainDirectories(&job, retyped)
	if !dirs.Significant {
		return nil
	}
	return model.Failf(model.ReasonUser, "a new type would dissolve the directories %s in %s, whose names would be "+
		"lost: convert each of them with --type and --mode overwrite, or give the names up with --drop-directory-names",
		model.NameSome(dirs.Lost), job.Out)
}
