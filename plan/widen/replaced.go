package widen

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/existing"
	"github.com/sluice-engine/sluice/plan/sample"
	"github.com/sluice-engine/sluice/plan/schemas"
	"github.com/sluice-engine/sluice/shuffle/partition"
)

// Replaced has the partitions that a job replaces, if it overwrites partitions and changes a type. Such a job writes
// the old files of the other partitions again. Its publication cannot distinguish the two kinds of partitions, so the
// plan reads the partition columns of the input and names the files that are replaced. The zero value has no
// partitions.
type Replaced struct {
	out     string
	dataset *existing.DataSet
	columns []layout.DirectoryColumn
	// dirs are the directories that the new rows get, each with a slash at its end, by partitionKey.
	dirs map[string][]string
}

// LeaveReplaced returns the schema of a reader without the old files of the partitions that the job replaces, and these
// partitions. periods is model.Partitioning.Periods.
func LeaveReplaced(ctx context.Context, rows *sample.Reader, periods []string) (*schemas.Schema, Replaced, error) {
	in := rows.Schema.Input
	if rows.Spec.Mode != model.ModeOverwritePartitions || !in.Rewrites() {
		return rows.Schema, Replaced{}, nil
	}
	r := Replaced{out: rows.Spec.Out, dataset: rows.Schema.Dataset, columns: rows.Schema.DirectoryColumns()}
	var err error
	if r.dirs, err = r.partitionsOfInput(ctx, rows, periods); err != nil {
		return nil, r, err
	}
	replaced := make([]bool, len(in.Files))
	for i, f := range in.Files {
		if !f.Rewritten {
			continue
		}
		if replaced[i], err = r.contains(f.RelPath); err != nil {
			return nil, r, err
		}
	}
	sc := *rows.Schema
	sc.Input = in.Filter(func(file int) bool { return !replaced[file] })
	return &sc, r, nil
}

// LeaveDirectories returns a schema whose input lacks the old files in the directories that the job replaces.
func LeaveDirectories(sc *schemas.Schema, replaces func(dir string) bool) *schemas.Schema {
	// The input's RelPath is not the place of an old file: withTimeParts has added directories to it.
	replaced := map[string]bool{}
	for _, f := range sc.Dataset.Files {
		replaced[f.Path] = replaces(path.Dir(f.RelPath))
	}
	next, files := *sc, sc.Input.Files
	next.Input = sc.Input.Filter(func(i int) bool { return !files[i].Rewritten || !replaced[files[i].Path] })
	return &next
}

// partitionsOfInput returns the directories that the new rows get, each with a slash at its end, by their keys.
func (r *Replaced) partitionsOfInput(ctx context.Context, rows *sample.Reader,
	periods []string) (map[string][]string, error) {
	a, err := partition.New(model.Partitioning{Kind: model.PartitionValue, Buckets: 1,
		PartitionBy: rows.Spec.PartitionBy, Periods: periods}, rows.Schema.Columns)
	if err != nil {
		return nil, err
	}
	found, seen := map[string][]string{}, map[uint32]bool{}
	var ids []uint32
	add := func(_ int, b *sample.Batch) error {
		ids = slices.Grow(ids[:0], b.Rows)[:b.Rows]
		if err := a.Assign(partition.Source{}, b.Vectors, b.Rows, ids); err != nil {
			return err
		}
		for _, row := range b.Selected {
			if !seen[ids[row]] {
				seen[ids[row]] = true
				dir := a.Key(ids[row]).Path + "/"
				found[r.partitionKey(dir)] = append(found[r.partitionKey(dir)], dir)
			}
		}
		return nil
	}
	files := rows.Schema.Input.Files
	for i := range files {
		for rg := 0; rg < len(files[i].RowGroups) && !files[i].Rewritten; rg++ {
			if err := rows.EachBatch(ctx, sample.RowGroup{File: i, Index: rg}, a.Leaves(), add); err != nil {
				return nil, err
			}
		}
	}
	return found, nil
}

// partitionKey is equal for the files of directories that can be one partition; "" for a file that is in none.
func (r *Replaced) partitionKey(file string) string {
	var key []byte
	for _, c := range r.columns {
		value, _, ok := hive.Value(file, c.Name)
		if !ok {
			return ""
		}
		if c.Match != layout.MatchText {
			_, value = hive.Meaning(value)
		}
		key = append(hive.AppendEscaped(key, []byte(value)), '/')
	}
	return string(key)
}

// contains reports whether a file of the output is in a partition that the job replaces.
func (r *Replaced) contains(file string) (bool, error) {
	alike := r.dirs[r.partitionKey(file)]
	for _, dir := range alike {
		differs := func(c layout.DirectoryColumn) bool {
			old, _, _ := hive.Value(file, c.Name)
			own, _, _ := hive.Value(dir, c.Name)
			return c.Match == layout.MatchUnsure && old != own
		}
		if !slices.ContainsFunc(r.columns, differs) {
			return true, nil
		}
	}
	if len(alike) == 0 {
		return false, nil
	}
	return false, model.Failf(model.ReasonUser,
		"this job writes %s, and the output %s has %s, which is the same value but another text: give the column the type "+
			"and the spelling of the output, or write all rows again with --mode overwrite",
		strings.TrimSuffix(alike[0], "/"), r.out, path.Dir(file))
}

// Files returns the files of the output that are in the partitions which the job replaces.
func (r *Replaced) Files(old []layout.OldFile) (files []layout.OldFile, err error) {
	if r.dataset == nil {
		return nil, nil
	}
	for _, f := range old {
		replaced, err := r.contains(r.dataset.Moved(f.Path))
		if err != nil {
			return nil, err
		}
		if replaced {
			files = append(files, f)
		}
	}
	return files, nil
}
