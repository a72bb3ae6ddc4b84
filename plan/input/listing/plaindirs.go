package listing

import (
	"maps"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/names"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/storage/filenames"
)

// PlainDirectories are the directories in the input of an overwrite in place whose names become no column, such as DE
// in mart/DE. The job dissolves them.
type PlainDirectories struct {
	// Root is the input directory that the job replaces.
	Root string
	// Lost are some of these directories, below Root. Significant states that their names can be values.
	Lost        []string
	Significant bool
}

// FindPlainDirectories examines the files that an overwrite in place reads.
func FindPlainDirectories(job *compiled.Job, files []string) *PlainDirectories {
	p := &PlainDirectories{}
	roots := ReplacedInputs(job)
	if len(roots) == 0 || job.FileNameColumn != "" { // that column has the whole path
		return p
	}
	p.Root = strings.TrimSuffix(roots[0], "/")
	depth := strings.Count(p.Root, "/") + 1
	templates := hive.TemplatesOf(job.Input)
	var lost []map[string]string // by depth: a path for each name
	for _, file := range files {
		if !IsBelow(p.Root, file) {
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
