package newfiles

import (
	"path"
	"slices"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/scope"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/survey"
)

// partitions applies conditions to the directories of an output.
type partitions struct {
	job     *compiled.Job
	names   []string       // of the partition columns, as the directories have them; none if there are no partitions
	columns *schema.Schema // with these names
	present []string       // the directories that have data files, each once
	// emptyIsNull are the columns whose empty texts an earlier job may have stored in the directory of null.
	emptyIsNull []string
}

// partitionsOf returns the partitions of the output. Their columns have the types that they have in the rows of a
// survey, so that a condition means the same for both. If s is nil, the names of the directories determine the types.
func (n *source) partitionsOf(s *survey.Survey) (p partitions, err error) {
	p = partitions{job: &n.job, names: model.DirectoryColumns(n.job.PartitionBy)}
	p.emptyIsNull = lists.Without(n.job.PartitionBy, n.output.Dataset.EmptyTextColumns())
	if d := n.output.Dataset; d != nil {
		for _, f := range d.Files {
			p.present = append(p.present, path.Dir(f.RelPath))
		}
		p.present = slices.Compact(slices.Sorted(slices.Values(p.present)))
	}
	switch {
	case len(p.names) == 0:
	case s != nil:
		if p.columns, err = unify.Select(s.Schema.Columns, s.Job.PartitionBy); err == nil {
			p.columns, err = unify.NameTimeParts(p.columns)
		}
	default:
		p.columns, err = p.columnsOfDirectories()
	}
	return p, err
}

// columnsOfDirectories returns the partition columns with the types that the present directories show.
func (p partitions) columnsOfDirectories() (*schema.Schema, error) {
	files := lists.Of(p.present, func(dir string) string { return dir + "/file" })
	if len(files) == 0 {
		file := "file"
		for _, name := range p.names {
			file = hive.With(file, name, "text")
		}
		files = []string{file}
	}
	return listing.DirectorySchema(files)
}

// has reports whether a directory below the output has data files.
func (p partitions) has(dir string) bool {
	_, found := slices.BinarySearch(p.present, dir)
	return found
}

// isOwn reports whether a directory below the output has the job's partitioning.
func (p partitions) isOwn(dir string) bool { return slices.Equal(hive.Names(dir+"/file"), p.names) }

// selector reports whether a condition selects a directory below the output.
type selector func(dir string) (bool, error)

// dropped returns the partitions of a condition. Without partitions it selects everything; otherwise "" selects none.
func (p partitions) dropped(where string) (d survey.Dropped, err error) {
	if len(p.names) == 0 || where == "" {
		return survey.Dropped{All: len(p.names) == 0}, nil
	}
	columns, err := scope.OfDirectories(p.columns, p.job.PartitionBy, nil)
	if err == nil {
		d.Condition, err = columns.WithEmptyAsNull(p.emptyIsNull).Condition("where", where)
	}
	return d, err
}

// selectorOf returns the selector of the result of dropped.
func (p partitions) selectorOf(where string) (selector, error) {
	d, err := p.dropped(where)
	if err != nil || d.Condition == nil {
		return func(string) (bool, error) { return d.All, nil }, err
	}
	has, err := scope.Of(d.Condition)
	return func(dir string) (bool, error) {
		if !p.isOwn(dir) {
			return false, nil
		}
		return has(dir + "/file")
	}, err
}

// maxConditionBytes limits the --where of a message.
const maxConditionBytes = 4 << 10

// conditionFor returns a --where that selects some directories of the output: exactly these if that is short enough,
// else a range around them, else all partitions. It is "" for an output without partitions.
func (p partitions) conditionFor(dirs []string) string {
	if len(p.names) == 0 {
		return ""
	}
	terms := scope.Terms(lists.Of(p.names, func(name string) scope.Term {
		return scope.TermOfDirectories(name, p.nullIncludesEmpty(name))
	}))
	for _, where := range []string{terms.Exactly(dirs), terms.Around(dirs)} {
		if s, err := p.selectorOf(where); err == nil && len(where) <= maxConditionBytes && s.hasAll(dirs) {
			return where
		}
	}
	return terms.All()
}

// conditionForAll returns a --where that selects all partitions; "" for an output without partitions.
func (p partitions) conditionForAll() string {
	if len(p.names) == 0 {
		return ""
	}
	return scope.Terms{scope.TermOfDirectories(p.names[0], false)}.All()
}

// has reports whether a condition selects all rows of a directory.
func (s selector) has(dir string) bool {
	match, err := s(dir)
	return match && err == nil
}

// hasAll reports whether a condition selects all rows of some directories.
func (s selector) hasAll(dirs []string) bool {
	return !slices.ContainsFunc(dirs, func(dir string) bool { return !s.has(dir) })
}

// current returns the directories in which rows are now that were written to a directory. Rows of another partitioning,
// or of a directory whose name does not fit the types, can be anywhere.
func (p partitions) current(written string) (dirs []string, anywhere bool) {
	anywhere = !p.isOwn(written)
	for i := 0; !anywhere && i < len(p.names); i++ {
		_, err := scope.DirectoryValues(p.column(p.names[i]), []string{written + "/file"})
		anywhere = err != nil
	}
	if anywhere {
		return p.present, true
	}
	return []string{written}, false
}

// mayReplace returns a function that reports whether rows that were written to a directory can be in the partitions
// which a condition selects.
func (p partitions) mayReplace(selects selector) func(written string) bool {
	return func(written string) bool {
		match, err := selects(written) // with an error it selects a part of the rows
		_, anywhere := p.current(written)
		return match || err != nil || anywhere
	}
}

// column returns a partition column.
func (p partitions) column(name string) *schema.Column {
	return p.columns.Column(parquet.LeafIndex(p.columns, name))
}

// nullIncludesEmpty reports whether the directory for null also has the rows in which a column is an empty text.
func (p partitions) nullIncludesEmpty(name string) bool {
	return p.column(name).PhysicalType() == arrowparquet.Types.ByteArray && slices.Contains(p.emptyIsNull, name)
}
