package loss

import (
	"cmp"
	"context"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/names"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// maxJudged limits the subdirectories whose footers are read. A table in each partition shows in any of them.
const maxJudged = 32

// numberedName matches names such as t1 and table2, which can be tables as well as the parts of one.
var numberedName = lazy.Regexp(`^\pL+\d\d?\.`)

// checkTableFiles refuses a folder with a file for each table, such as orders.parquet and customers.parquet. It judges
// some of all data files of the output.
func checkTableFiles(ctx context.Context, fsys vfs.FS, job *compiled.Job, files, all []parquet.Found) error {
	if job.DeletesInOneDataset() || deletesPartitions(job, all) {
		return nil
	}
	groups := differentlyNamed(files)
	if len(groups) == 0 {
		return nil
	}
	recurs, err := recurringSubjects(ctx, fsys, job, all)
	if err != nil {
		return err
	}
	isSource := func(f parquet.Found) bool { return recurs[subjectOf(f.RelPath)] && inPartition(f) }
	groups = lists.Filter(groups, func(group []parquet.Found) bool { return lists.Count(group, isSource) < len(group) })
	for _, group := range listing.SpreadWithEnds(groups, maxJudged) {
		// The first file with some columns stands for all, so the files whose names say most come first.
		slices.SortStableFunc(group, func(a, b parquet.Found) int {
			return cmp.Or(lists.TrueFirst(isSource(a), isSource(b)),
				lists.TrueFirst(subjectOf(a.RelPath) != "", subjectOf(b.RelPath) != ""))
		})
		kinds, err := existing.Schemas(ctx, fsys, group, job)
		if err != nil {
			return err
		}
		for i, b := range kinds {
			for _, a := range kinds[:i] {
				if isSource(parquet.Found{RelPath: b.Name}) || !areTwoTables(a, b) {
					continue
				}
				// An append of Sluice that adds a column gives its files a default name, and writes a description.
				if subjectOf(b.Name) == "" && existing.IsDescribed(ctx, fsys, job.Out) {
					continue
				}
				return refuseTables(job, a.Name, b.Name)
			}
		}
	}
	return nil
}

// differentlyNamed returns a file for each name that can be a table, for the directories that have several. The top
// of the output comes first.
func differentlyNamed(files []parquet.Found) (groups [][]parquet.Found) {
	byDir, seen := map[string][]parquet.Found{}, map[[2]string]bool{}
	for _, f := range files {
		dir, name := path.Split(f.RelPath)
		subject := subjectOf(name)
		if subject != "" {
			subject += numberedName().FindString(name)
		}
		if key := [2]string{dir, subject}; !seen[key] {
			seen[key], byDir[dir] = true, append(byDir[dir], f)
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(byDir)) {
		if len(byDir[dir]) > 1 {
			groups = append(groups, byDir[dir])
		}
	}
	return groups
}

// areTwoTables judges two files of a directory whose names differ. At the top of an output, other words and any other
// column suffice. Elsewhere, and for t1 and t2 or a and b, a file that has only gained columns is of the same table.
func areTwoTables(a, b filemeta.Existing) bool {
	ofA := lists.Of(parquet.ColumnNames(a.Schema), strings.ToLower)
	ofB := lists.Of(parquet.ColumnNames(b.Schema), strings.ToLower)
	aHasOwn, bHasOwn := len(lists.Without(ofA, ofB)) > 0, len(lists.Without(ofB, ofA)) > 0
	wordsOfA, wordsOfB := subjectOf(a.Name), subjectOf(b.Name)
	if !strings.Contains(a.Name, "/") && wordsOfA != wordsOfB && max(len(wordsOfA), len(wordsOfB)) > 1 {
		return aHasOwn || bHasOwn
	}
	return aHasOwn && bHasOwn
}

func refuseTables(job *compiled.Job, a, b string) error {
	otherwise := model.Phrase{Text: OrMergeSchema(job)}
	if otherwise.Text == "" && job.Format == model.FormatParquet {
		otherwise = model.Phrasef(", or merge them with `%s`",
			model.Command("sluice compact "+quote.Word(job.Out)+" --unify --drop-file-names"))
	}
	return model.Failf(model.ReasonUser, "%s is a folder of datasets, because %s and %s have different columns, and the "+
		"job would select rows in both: give each a directory of its own%s", job.Out, a, b, otherwise)
}

// OrMergeSchema returns the end of the advice for files that seem to be several tables; "" unless the job is a delete.
func OrMergeSchema(job *compiled.Job) string {
	if job.Rule != compiled.RemoveMatches {
		return ""
	}
	return ", or add --merge-schema if they are one dataset"
}

// deletesPartitions reports whether the condition of a delete tests only columns that each file has in its
// directories. The user has then named what goes, whatever columns the files have.
func deletesPartitions(job *compiled.Job, files []parquet.Found) bool {
	where, err := filter.Parse(job.Where)
	if job.Rule != compiled.RemoveMatches || err != nil {
		return false
	}
	tested := where.Columns()
	return !slices.ContainsFunc(files, func(f parquet.Found) bool {
		return len(lists.Without(tested, hive.Names(f.RelPath))) > 0
	})
}

// recurringSubjects returns the subjects that files have in several partitions. These are the sources of one dataset,
// as web.parquet and app.parquet in each day.
func recurringSubjects(ctx context.Context, fsys vfs.FS, job *compiled.Job,
	files []parquet.Found) (_ map[string]bool, err error) {
	if job.Partitions != "" { // the files are only those of the selected partitions
		if files, err = existing.List(ctx, fsys, job.Out); err != nil {
			return nil, err
		}
	}
	recurs, first := map[string]bool{}, map[string]string{}
	for _, f := range files {
		isPlain := func(dir string) bool { return !strings.Contains(dir, "=") }
		partition := path.Join(slices.DeleteFunc(strings.Split(path.Dir(f.RelPath), "/"), isPlain)...)
		if partition == "" {
			continue
		}
		subject := subjectOf(f.RelPath)
		first[subject] = cmp.Or(first[subject], partition)
		recurs[subject] = recurs[subject] || first[subject] != partition
	}
	return recurs, nil
}

func subjectOf(file string) string { return names.Subject(path.Base(file)) }
