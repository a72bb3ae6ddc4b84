package schemas

import (
	"cmp"
	"context"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/metadata"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/output/existing"
)

// Schema is the result of this step: what a job reads, and what it writes. It is not changed afterwards.
type Schema struct {
	// Input has the files as the job reads them, including the files of Dataset that it writes again.
	Input *footers.Input
	// Dataset is the dataset to which the job adds files, with the types that it has afterwards; nil if there is none.
	Dataset *existing.DataSet
	// Columns are the columns of the output, including partition columns.
	Columns *schema.Schema
	// Hidden are the columns that only the filter needs. They are read, but not written.
	Hidden []string
	// KeyValue is the key-value metadata of the output files: the metadata of all input files, joined.
	KeyValue metadata.KeyValueMetadata
	// Target converts values to the meanings that KeyValue specifies, such as units of time.
	Target *filemeta.Target
	// Categories are set by package categories, in a copy.
	Categories []model.Category
	// LeafBytes are the compressed bytes of each leaf of Columns, summed over all files.
	LeafBytes []int64
	// Directories are the partition columns of a job that adds files to Dataset.
	Directories []existing.Partition
	// TimeParts are the partition columns that are computed from timestamps, such as day(ts).
	TimeParts []string
	// Derived are the rules, such as day(ts), whose columns are computed for rows that lack them. Recomputed are
	// computed although the rows have them, because their times may have been corrected.
	Derived, Recomputed []string
	// Table is set if the job adds new rows to a table.
	Table *Table
	// Declared has the units of numbers and the branches of unions, which Columns does not show.
	Declared Declared
	// UnknownMark is set if no file has ever had a column of the condition for deletes. Writers of JSON leave out the
	// fields that are null, so without a schema it is set there only if the name looks misspelled.
	UnknownMark *UnknownMark
	// Refined are the columns that have timestamps in nanoseconds, although not all files of the input state that unit.
	Refined []string
	// Untyped are the paths of the leaves for which no file so far has shown a type. Only the inputs and the result
	// of a query have them.
	Untyped []string
	// NullLists are the columns in which a list of a fixed size may be null. Only the inputs of a query have them.
	NullLists []string
	// Binding states that the later files of a query's input must have the types in KeyValue, too.
	Binding bool
	// CopiedAsText is that of footers.Records for the result of a query.
	CopiedAsText []arrow.Field
	// Result is Options.Result.
	Result Result
	// Feed is Options.Feed.
	Feed *existing.Feed
	// Notes are lines for the user.
	Notes model.Notes

	reading *schema.Schema // nil if it is Columns
	asked   *declared.Asked
	marked  bool // see Columns.HasDeletes
}

// Reading returns the schema that files are read with: the job's schema, followed by the columns that only the
// filter needs.
func (s *Schema) Reading() *schema.Schema {
	return cmp.Or(s.reading, s.Columns)
}

// Mapping describes how a file is read with the job's schema.
func (s *Schema) Mapping(file int) (m *unify.Mapping, err error) {
	f := &s.Input.Files[file]
	if s.Input.Table != nil {
		m, err = unify.NewInputMapping(s.Columns, s.Input.Table.Schema(), s.Input.Kinds[0].Renames, "")
	} else {
		m, err = s.Input.Kinds[s.Input.KindOf[file]].Mapping(s.Columns, f.RelPath, f.FromPath...)
	}
	if err != nil {
		return nil, err
	}
	if err := m.ToTable(s.Columns, s.RulesForRows(), f.Path); err != nil {
		return nil, err
	}
	m.Apply(s.asked, s.Input.Kinds[s.Input.KindOf[file]].Declared)
	if !f.Rewritten {
		m.Derive(s.Columns, s.Derived, s.Recomputed)
	}
	return m, nil
}

// Filter returns the condition of a job for the leaves of Reading; nil if it has none.
func (s *Schema) Filter(job *compiled.Job) (*filter.Filter, error) {
	if job.Where == "" {
		return nil, nil
	}
	expr, err := filter.Parse(job.Where)
	if err != nil {
		return nil, err
	}
	expr.ReadTimesAs(job.DateFormat, job.TimestampFormat)
	return expr.Bind(s.Reading())
}

// OutBytes estimates the compressed size of the output: that of the input without the partition columns.
func (s *Schema) OutBytes(job *compiled.Job) (int64, error) {
	_, leaves, err := parquet.Project(s.Columns, s.Partitioning(job).Dropped())
	if err != nil {
		return 0, err
	}
	return lists.Sum(leaves, func(leaf int) int64 { return s.LeafBytes[leaf] }), nil
}

// ArrowColumns returns the Arrow columns of the input, as far as they are known.
func (s *Schema) ArrowColumns() *arrowlane.Columns {
	if s.Input.Records != nil {
		return s.Input.Records.Arrow
	}
	return footers.ArrowColumnsOf(context.Background(), s.KeyValue)
}

// ArrowFields returns the Arrow types that the files state, by the names of the columns.
func (s *Schema) ArrowFields() map[string]arrow.Field {
	columns := s.ArrowColumns()
	if columns == nil {
		return nil
	}
	fields := map[string]arrow.Field{}
	for i, name := range arrowlane.UniqueNames(columns.Schema.Fields()) {
		fields[name] = columns.Schema.Field(i)
	}
	return fields
}

// PartitionTypes returns the stored Arrow types of partition columns, for the purpose ForRows. Periods of pandas are
// columns of text there.
func (s *Schema) PartitionTypes(job *compiled.Job) []arrow.Field {
	given, _ := job.HiveColumns() // addDirectories reports the error
	return slices.DeleteFunc(storedPartitions(s.Input), func(f arrow.Field) bool { return given[f.Name] != "" })
}

// DirectoryColumns returns how the publication compares the directories of the job with those of Dataset.
func (s *Schema) DirectoryColumns() []layout.DirectoryColumn {
	return lists.Of(s.Directories, func(p existing.Partition) layout.DirectoryColumn { return p.DirectoryColumn })
}

// OfFirstKind returns the encoded schema of the first input file, before it gets the columns and types of Dataset; nil
// if there is neither a dataset nor a table. For the result of a query, it is the schema that DuckDB writes.
func (s *Schema) OfFirstKind() ([]byte, error) {
	if s.Result.Written != nil || (s.Dataset == nil && s.Table == nil) {
		return s.Result.Written, nil
	}
	return parquet.EncodeSchema(s.Input.Kinds[0].Schema, nil)
}

// Widths of values of unknown data, in compressed bytes.
const (
	numberWidth = 4
	textWidth   = 12
)

// WithRows returns the schema of an input whose file has no rows, because a number of rows is computed later. The sizes
// of the columns are estimates.
func (s *Schema) WithRows(rows int64) *Schema {
	out := *s
	out.Input = s.Input.Clone()
	out.Input.Rows = rows
	out.LeafBytes = make([]int64, len(s.LeafBytes))
	for i := range s.LeafBytes {
		width := int64(numberWidth)
		t := s.Columns.Column(i).PhysicalType()
		if t == arrowparquet.Types.ByteArray || t == arrowparquet.Types.FixedLenByteArray {
			width = textWidth
		}
		out.LeafBytes[i] = rows * width
	}
	return &out
}
