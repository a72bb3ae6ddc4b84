package replace

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/dataset/scope"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
)

// Empties reports whether deletes or --replace-where remove all data files of an output. A job without rows then
// writes a file that shows readers the columns. That file stands for a whole dataset, so only old,
// the listing under the claim, can decide this, and a partition of another dataset gets no such file.
func Empties(s Findings, r *layout.Replacement, old []layout.OldFile) bool {
	c := s.Changes
	onlyDeletes := c.Empty != nil || (c.Change != nil && c.Rows.Deleted > 0 && c.Rows.RowsOut() == 0)
	if (!onlyDeletes && s.Job.ReplaceWhere == "") || strings.Contains(path.Base(s.Job.Out), "=") {
		return false
	}
	goes := lists.Set(lists.Of(r.Files, func(f layout.OldFile) string { return f.Path }))
	return !slices.ContainsFunc(old, func(f layout.OldFile) bool {
		return publish.IsData(f) && !goes[f.Path] && !scope.IsDocument(parquet.Found{RelPath: f.Path})
	})
}

// needlessEmptyFiles returns the files without rows and the summaries of an output, unless another job has emptied it
// since the plan has found rows there.
func needlessEmptyFiles(old []layout.OldFile) []layout.OldFile {
	if !slices.ContainsFunc(old, func(f layout.OldFile) bool {
		return publish.IsData(f) && !scope.IsDocument(parquet.Found{RelPath: f.Path})
	}) {
		return nil
	}
	files := commit.Summaries(old)
	for i := range files {
		if commit.IsEmptyFile(files[i].Path) { // as a summary it would go only together with other files
			files[i].Fate = layout.Carried
		}
	}
	return files
}

// EmptyDir returns model.JobConf.EmptyDir for an output that has the files old. Readers refuse a file next to partition
// directories, and other programs add these without removing it.
func EmptyDir(conf *model.JobConf, old []layout.OldFile) (dir string, _ error) {
	p := &conf.Partitioning
	if len(p.PartitionBy) == 0 || !conf.KeepsSchema(p) || conf.Spec.FileName.HasValue() {
		return "", nil
	}
	columns, _, err := parquet.JobSchema(conf)
	if err != nil {
		return "", err
	}
	for i, by := range p.PartitionBy {
		name, value := model.DirectoryColumn(by), ""
		leaf := max(parquet.LeafIndex(columns, by), parquet.LeafIndex(columns, name))
		if i < len(p.Periods) && p.Periods[i] != "" { // the rows have numbers, and the directories texts
			value = hive.Placeholder(by, schema.MustPrimitive(hive.Node(name, "string")), nil)
		} else if leaf >= 0 {
			node, _ := columns.Column(leaf).SchemaNode().(*schema.PrimitiveNode)
			value = hive.Placeholder(by, node, valuesOf(name, old))
		}
		own, err := hive.Dir(name, []byte(value), value == "")
		if err != nil {
			return "", nil //nolint:nilerr // the name is too long, but the values of the job can be shorter
		}
		dir = path.Join(dir, own)
	}
	return dir, nil
}

// LostPartitioning returns a warning if a job without partitions loads an emptied dataset that had some. If other
// programs continue to add partitions, Spark reads only those.
func LostPartitioning(job *compiled.Job, old []layout.OldFile) model.Notes {
	if !job.NeedsEmpty() || len(job.PartitionBy) > 0 {
		return nil
	}
	for _, f := range old {
		if column, _, ok := strings.Cut(f.Path, "="); ok && commit.IsEmptyFile(f.Path) && !strings.HasPrefix(column, "../") {
			return model.Notes{model.CodePartitioning.Warningf("%s was partitioned by %s before it was emptied, and this "+
				"job writes no partitions; --partition-by keeps them", job.Out, column)}
		}
	}
	return nil
}

// valuesOf returns the values that the directories of some files give to a column.
func valuesOf(column string, files []layout.OldFile) []string {
	values := map[string]bool{}
	for _, f := range files {
		if text, null, ok := hive.Value(f.Path, column); ok && !null {
			values[text] = true
		}
	}
	return slices.Collect(maps.Keys(values))
}
