package guard

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"
	"unicode"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// maxSubjects limits the footers that are read of a dataset in which each file has another name.
const maxSubjects = 64

var (
	// randomPart matches a UUID, a hash, or the id of a query of Trino in the name of a file.
	randomPart = lazy.Regexp(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|[0-9a-f]{16,}|\d{8}_\d{6}_\d{5}_\w{5}`)
	// plainWord matches the words in names of files that say nothing about their rows.
	plainWord = lazy.Regexp(`^(part|data|file|batch|chunk|tid|old|new|before|after|first|second|` +
		`legacy|current|latest|previous|backfill|` +
		`(mon|tues|wednes|thurs|fri|satur|sun)day|parquet|parq|pq|csv|(nd)?json|arrow|snappy|zstd?|gz|gzip|lz|raw)$`)
	// timeName matches the names of columns with times, which exports often store as text or numbers.
	timeName = lazy.Regexp(`(^|_)(ts|dt|time|timestamp|date|datetime)$|_(at|on)$|` +
		`(created|updated|modified|inserted|loaded|synced)(at|on|date|time)?$|^last_?update$`)
)

// checkTableFiles refuses a folder with a file for each table, such as orders.parquet and customers.parquet.
func checkTableFiles(ctx context.Context, fsys vfs.FS, job *compiled.Job, files []parquet.Found) (model.Notes, error) {
	if job.DeletesInOneDataset() || deletesPartitions(job, files) {
		return nil, nil
	}
	var named, others []parquet.Found
	seen := map[string]bool{}
	for _, f := range files {
		if subject := subjectOf(f.RelPath); !seen[subject] {
			seen[subject], named = true, append(named, f)
		} else if isDeduplicated(job, f.RelPath) {
			others = append(others, f)
		}
	}
	if len(named)+len(others) < 2 {
		return nil, nil
	}
	recurs, err := recurringSubjects(ctx, fsys, job, files)
	if err != nil {
		return nil, err
	}
	// The first file with some columns stands for all, so a recurring one must come before others with its columns.
	named = listing.SpreadWithEnds(named, maxSubjects)
	sources := lists.Filter(named, func(f parquet.Found) bool { return recurs[subjectOf(f.RelPath)] })
	named = lists.Filter(named, func(f parquet.Found) bool { return !recurs[subjectOf(f.RelPath)] })
	if len(named)+len(others) == 0 {
		return nil, nil
	}
	kinds, err := existing.Schemas(ctx, fsys, slices.Concat(sources, named, others), job)
	if err != nil {
		return nil, err
	}
	tables := lists.Of(kinds, tableFileOf)
	var warnings model.Notes
	for i, b := range tables {
		for _, a := range tables[:i] {
			if recurs[a.subject] && recurs[b.subject] {
				continue
			}
			likely, possibly := areTwoTables(job, a, b)
			if possibly && warnings == nil {
				warnings = model.Notes{model.CodeDataRemoved.Warningf("%s and %s each have columns that the other "+
					"lacks, and the job selects rows in both; if they are two tables, give each a directory of its own",
					a.path, b.path)}
			}
			if likely {
				return nil, model.Failf(model.ReasonUser, "%s is a folder of datasets, because most columns of %s and %s "+
					"differ, and a key or a condition would select rows in both: give each a directory of its own%s",
					job.Out, a.path, b.path, OrMergeSchema(job))
			}
		}
	}
	return warnings, nil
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

// subjectOf returns the words in the name of a file that can name a table: orders for orders-2024-may.parquet.
func subjectOf(file string) string {
	name := strings.ToLower(path.Base(file))
	if strings.HasPrefix(name, "part-") { // most files of large datasets, which are spared the patterns
		return ""
	}
	name = randomPart().ReplaceAllString(name, " ")
	words := strings.FieldsFunc(name, func(r rune) bool { return !unicode.IsLetter(r) })
	return strings.Join(slices.DeleteFunc(words, func(word string) bool {
		return plainWord().MatchString(word) || valueName().MatchString(word)
	}), " ")
}

// isDeduplicated reports whether a job lets the rows of a file at the top of its output compete with other stored rows.
// The user has named none of the rows that go then, so similar names do not excuse different columns.
func isDeduplicated(job *compiled.Job, file string) bool {
	return job.InPlace() && job.Rule == compiled.OnePerKey && !strings.Contains(file, "/")
}

// tableFile describes a file that may be a table. The names of its columns are in lower case.
type tableFile struct {
	path, subject  string
	columns, times []string
}

func tableFileOf(f filemeta.Existing) tableFile {
	t := tableFile{path: f.Name, subject: subjectOf(f.Name)}
	for i, name := range parquet.ColumnNames(f.Schema) {
		name = strings.ToLower(name)
		t.columns = append(t.columns, name)
		if isTime(f.Schema.Root().Field(i)) || timeName().MatchString(name) {
			t.times = append(t.times, name)
		}
	}
	return t
}

func isTime(n schema.Node) bool {
	switch n.LogicalType().(type) {
	case schema.TimestampLogicalType, schema.DateLogicalType, schema.TimeLogicalType:
		return true
	}
	leaf, ok := n.(*schema.PrimitiveNode)
	return ok && leaf.PhysicalType() == arrowparquet.Types.Int96
}

// areTwoTables reports whether each of two files has more columns of its own than both share. The columns of one
// dataset change with time, too, but then most of them stay. A key and times prove nothing, because most tables have
// an id and a created_at. If both numbers are equal, files that are named like tables are possibly two.
func areTwoTables(job *compiled.Job, a, b tableFile) (likely, possibly bool) {
	key := lists.Of(job.UniqueBy, strings.ToLower)
	ofA, ofB := lists.Without(a.columns, key), lists.Without(b.columns, key)
	shared := lists.Without(ofA, lists.Without(ofA, ofB))
	numOwn := min(len(ofA), len(ofB)) - len(shared)
	if isDeduplicated(job, a.path) && isDeduplicated(job, b.path) && numOwn > len(shared) {
		return true, true
	}
	// One other column is a renamed one, unless both files are named like tables.
	areNamed := min(len(a.subject), len(b.subject)) > 1
	isRenamed := numOwn == 1 && !areNamed
	if a.subject == b.subject || isRenamed {
		return false, false
	}
	numShared := len(lists.Without(shared, slices.Concat(a.times, b.times)))
	if len(key) == 0 { // one of them is taken for the key
		numShared = max(numShared-1, 0)
	}
	return numOwn > numShared, areNamed && numOwn >= max(numShared, 1)
}
