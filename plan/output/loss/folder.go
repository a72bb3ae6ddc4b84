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
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/plan/output/guard"
	"github.com/sluice-engine/sluice/storage/filenames"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// A key or a condition describes the rows of one dataset. In a folder of several it would also select rows of the
// others: customer 7 would be a duplicate of order 7.

// OneDataset refuses the output of a job by key or condition if it is a pattern, or a folder of datasets. files
// are its data files. A dataset whose directories and files differ only in numbers and dates costs no request.
//
// Only partitions that change are judged, and a later step finds these: it calls Searched or Check.
func OneDataset(ctx context.Context, fsys vfs.FS, job *compiled.Job, files []parquet.Found) error {
	if (!job.ChangesRows() && !replacesPartitions(job)) || job.Glue != nil {
		return nil
	}
	if err := guard.NoPattern(ctx, fsys, job.Out); err != nil {
		return err
	}
	judged := slices.DeleteFunc(slices.Clone(files), inPartition)
	switch isPartitionColumn := lists.Set(model.DirectoryColumns(job.PartitionBy)); {
	case replacesPartitions(job):
		files = judged
	case job.AddsFiles() && !slices.ContainsFunc(job.UniqueBy, func(key string) bool { return isPartitionColumn[key] }):
		judged = files // a key can be in any partition
	}
	if err := checkMembers(ctx, fsys, job, files); err != nil {
		return err
	}
	return checkTableFiles(ctx, fsys, job, judged, files)
}

func replacesPartitions(job *compiled.Job) bool {
	return job.Again || job.Replaces == compiled.ReplacePartitions
}

// inPartition reports whether the outermost directory of a file is a partition.
func inPartition(f parquet.Found) bool {
	top, _, isNested := strings.Cut(f.RelPath, "/")
	return isNested && strings.Contains(top, "=")
}

// Searched refuses a job that searches for rows in a partition with several tables. chosen are those of all data files
// whose directories do not rule them out.
func Searched(ctx context.Context, fsys vfs.FS, job *compiled.Job, chosen, all []parquet.Found) error {
	return checkTableFiles(ctx, fsys, job, lists.Filter(chosen, inPartition), all)
}

// checkPartitions refuses a job that replaces a partition with several datasets.
func (g *gate) checkPartitions(ctx context.Context) error {
	if !replacesPartitions(&g.Job) || g.Schema == nil || !g.Schema.Dataset.HasFiles() {
		return nil
	}
	all := g.Schema.Dataset.Files
	check := func(files []parquet.Found) error {
		if err := checkMembers(ctx, g.fs, &g.Job, files); err != nil {
			return err
		}
		return checkTableFiles(ctx, g.fs, &g.Job, files, all)
	}
	files := lists.Filter(all, inPartition)
	if g.Replacement.Scope == layout.ScopeWritten { // the new rows are read only if some partition is such a one
		if err := check(files); err == nil || g.AwaitsRows {
			return err
		}
	}
	isReplaced, err := g.inReplaced(ctx)
	if err != nil {
		return err
	}
	return check(lists.Filter(files, func(f parquet.Found) bool { return isReplaced(f.RelPath) }))
}

// checkMembers refuses a folder with a directory for each dataset.
func checkMembers(ctx context.Context, fsys vfs.FS, job *compiled.Job, files []parquet.Found) error {
	f := folder{}
	if job.AddsFiles() {
		f[""] = nil // the new rows get there
	}
	for _, file := range files {
		name := memberOf(file.RelPath)
		f[name] = append(f[name], file)
	}
	if len(f) < 2 {
		return nil
	}
	name, why, err := f.separate(ctx, fsys, job)
	if err != nil || name == "" {
		return err
	}
	return model.Failf(model.ReasonUser, "%s is a folder of datasets, because %s, and a key or a condition would "+
		"select rows in all of them: name one dataset, such as %s/%s", job.Out, why, strings.TrimSuffix(job.Out, "/"),
		f.directory(name))
}

// folder has the data files of an output by memberOf.
type folder map[string][]parquet.Found

// memberOf returns the directories of a file that can name a dataset: orders for 2024/orders/day=1/a.parquet.
func memberOf(file string) string {
	isNoName := func(dir string) bool {
		return strings.Contains(dir, "=") || names.IsValue(dir) || filenames.Of(dir, true) != filenames.Data
	}
	return path.Join(slices.DeleteFunc(strings.Split(path.Dir(file), "/"), isNoName)...)
}

// directory returns a directory of a member other than "", without the partitions below it.
func (f folder) directory(name string) string {
	dir := path.Dir(f[name][0].RelPath)
	for path.Base(dir) != path.Base(name) {
		dir = path.Dir(dir)
	}
	return dir
}

// isNumbered reports whether the names of all members differ only in digits, as batch1 and batch2 do.
func (f folder) isNumbered() bool {
	series := map[string]bool{}
	for name := range f {
		series[names.WithoutDigits(name)] = true
	}
	return len(series) == 1
}

// separate returns a member that is a dataset of its own, and what shows that; "" if all are one dataset.
func (f folder) separate(ctx context.Context, fsys vfs.FS, job *compiled.Job) (name, why string, _ error) {
	old, err := existing.AllFiles(ctx, fsys, job.Out)
	if err != nil {
		return "", "", err
	}
	// A delete judges each row alone, so it is right for all loads of one kind. Their keys may repeat, though.
	areLoads := job.Rule == compiled.RemoveMatches && f.isNumbered()
	hasMarkers := false // the output itself
	for _, file := range old {
		base := path.Base(file.Path)
		if base != "_SUCCESS" && !publish.IsMarker(base) && !publish.IsMarker(file.Path) {
			continue
		}
		name := memberOf(file.Path)
		if name != "" && f[name] != nil && !areLoads {
			return name, f.directory(name) + " has its own _SUCCESS or markers", nil
		}
		hasMarkers = hasMarkers || name == ""
	}
	var first []string // the columns of the member name
	for _, other := range slices.Backward(slices.Sorted(maps.Keys(f))) {
		columns, err := existing.ColumnNames(ctx, fsys, f[other], job)
		if err != nil {
			return "", "", err
		}
		if len(first) == 0 {
			name, first = other, columns
		}
		if other == "" && hasMarkers && len(lists.Without(first, columns)) == 0 {
			continue // an append has added columns
		}
		if len(columns) > 0 && !slices.Equal(first, columns) {
			return name, f.directory(name) + " has other columns than " + f[other][0].RelPath, nil
		}
	}
	return "", "", nil
}
