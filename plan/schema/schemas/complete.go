package schemas

import (
	"slices"
	"strings"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/shuffle/order"
	"github.com/sluice-engine/sluice/shuffle/partition"
)

// Fit is the result of fitting Columns to the dataset to which a job adds files, or to its table.
type Fit struct {
	// Job has the codec, the sizes and the order that a table asks for, or the types that a result asks for; else nil.
	Job *compiled.Job
	// Schema has the columns of the dataset in their order, followed by new ones.
	Schema *schema.Schema
	// Dataset has the types of the dataset after the job.
	Dataset *existing.DataSet
	// Input has the files with the new rows, followed by the files of the dataset that the job writes again.
	Input *footers.Input
	// Rewritten describes these files; nil if no type changes.
	Rewritten *Rewritten
	// Table is set if the output is a table. Dataset is then nil if the job creates it.
	Table *Table
	Notes model.Notes
}

// Rewritten describes the files of a dataset that a job writes again.
type Rewritten struct {
	// Metadata is that of all files of the dataset, and Kinds are the kinds in it that are written again.
	Metadata *filemeta.Collector
	Kinds    []int
	// Added are the columns of the new rows.
	Added []string
	// Changes has a text for each column that gets another type.
	Changes []string
}

// completion makes a Schema.
type completion struct {
	Options
	own       *Columns // the result of Join
	rewritten *Rewritten
	out       Schema
}

// Complete returns the schema of a job. fit is nil unless the job adds files to a dataset. The error names a column
// that would be lost, or that the job cannot partition or sort by.
func Complete(o Options, own *Columns, fit *Fit) (*Schema, error) {
	c := &completion{Options: o, own: own, out: Schema{
		Input: own.Input, Columns: own.Schema,
		Hidden: own.hidden, Directories: own.directories, Notes: slices.Clone(own.notes), reading: own.reading,
		TimeParts: own.TimeParts, Declared: own.Declared, asked: o.Job.Asked(), marked: own.marked,
		UnknownMark: own.unknownMark, Untyped: own.untyped, Feed: o.Feed, Result: o.Result}}
	if fit != nil {
		if err := c.takeFit(fit); err != nil {
			return nil, err
		}
	}
	if c.out.Dataset == nil && c.out.Table == nil { // an overwrite of the job's own input
		c.out.Derived, c.out.Recomputed = own.replacing, own.replacing
	}
	// The metadata are computed in a copy of the input. It shares the files, of which there can be a million.
	in := new(*c.out.Input)
	in.Metadata = in.Metadata.Clone(o.Job.Renames()...)
	if in.Records != nil {
		in.Records = new(*in.Records)
	}
	c.out.Input = in
	if err := c.unifyColumns(); err != nil {
		return nil, err
	}
	if err := c.settleVariants(); err != nil {
		return nil, err
	}
	if err := c.checkKept(); err != nil {
		return nil, err
	}
	c.noteCase()
	c.noteSimplified()
	c.noteWideDecimals()
	c.noteColumnsInFiles()
	c.noteFormerTimeParts()
	c.noteTimeParts()
	if o.Purpose == ForFiles && !o.OneOfMany && !o.Job.IsStaged {
		c.out.Notes = append(c.out.Notes, PatternNotes(o.Job, &c.out)...)
	}
	for _, apply := range []func() error{c.noteZonesInWhere, c.noteNanoseconds, c.joinMetadata, c.sumLeaves,
		c.checkColumns, c.checkNestedInCSV, c.setSortMins} {
		if err := apply(); err != nil {
			return nil, err
		}
	}
	return new(c.out), nil // a pointer into c would keep the input of the earlier steps in memory
}

func (c *completion) note(code model.Code, format string, a ...any) {
	c.out.Notes = append(c.out.Notes, code.Notef(format, a...))
}

// takeFit gives the job the columns of the dataset to which it adds files.
func (c *completion) takeFit(fit *Fit) error {
	c.out.Input = fit.Input
	c.out.Dataset = fit.Dataset
	c.rewritten = fit.Rewritten
	c.out.Table = fit.Table
	c.out.Notes = append(c.out.Notes, fit.Notes...)
	if d := fit.Dataset; d != nil {
		c.out.Derived = slices.Concat(d.Computed(c.out.Columns, fit.Schema), c.own.replacing)
		c.out.Notes = append(c.out.Notes, d.NotesOnTypes(c.out.Columns, blankColumns(c.out.Input, c.own.lacking))...)
		c.out.Notes = append(c.out.Notes, d.NotesOnLacked(c.own.selectedNulls(c.Job))...)
	}
	if fit.Table != nil {
		c.out.Derived = fit.Table.Derived
	}
	for _, rule := range c.out.Derived {
		if parquet.FieldIndex(c.out.Reading().Root(), model.DirectoryColumn(rule)) >= 0 {
			c.out.Recomputed = append(c.out.Recomputed, rule)
		}
	}
	if fit.Table == nil && parquet.Compatible(fit.Schema, c.out.Columns) == nil {
		return nil
	}
	if err := c.checkUnselected(fit); err != nil {
		return err
	}
	c.out.Columns = fit.Schema
	if c.out.reading == nil {
		return nil
	}
	// The output's column serves a condition on a column that the input lacks. Tasks drop hidden columns by their names.
	c.out.Hidden = slices.DeleteFunc(slices.Clone(c.out.Hidden), func(name string) bool {
		return c.own.Lacks(name) && fit.Schema.Root().FieldIndexByName(name) >= 0
	})
	if len(c.out.Hidden) == 0 {
		c.out.reading = fit.Schema
		return nil
	}
	for _, name := range c.out.Hidden {
		i := parquet.FieldIndex(fit.Schema.Root(), name)
		if fit.Table == nil || i < 0 {
			continue
		}
		// If the input has the table's spelling as well, they are two columns.
		if stored := fit.Schema.Root().Field(i).Name(); stored == name || c.out.reading.Root().FieldIndexByName(stored) < 0 {
			return model.Failf(model.ReasonUser,
				"select: the job compares column %q, which is a column of the table, but is not selected: add it to "+
					"--select, or use `sluice query`", name)
		}
	}
	hidden, err := unify.Select(c.out.reading, c.out.Hidden)
	if err != nil {
		return err
	}
	c.out.reading, err = unify.Add(fit.Schema, unify.Fields(hidden))
	return err
}

// checkUnselected refuses to leave out a column that both the input and the dataset have. Tasks read the files with the
// columns of the dataset, so they would write its values regardless.
func (c *completion) checkUnselected(fit *Fit) error {
	if len(c.Job.Select) == 0 || fit.Table != nil {
		return nil
	}
	for _, field := range unify.Fields(fit.Schema) {
		if parquet.FieldIndex(c.out.Columns.Root(), field.Name()) < 0 && newRowsHave(c.out.Input, field.Name()) {
			return model.Failf(model.ReasonUser, "select: column %q is in the input and in the dataset %s, but is not "+
				"selected: add it to --select, or write nulls for it with `sluice query`", field.Name(), c.Job.Out)
		}
	}
	return nil
}

// newRowsHave reports whether a file of the input has a column, apart from the files of the output that are rewritten.
func newRowsHave(in *footers.Input, column string) bool {
	for i, f := range in.Files {
		if !f.Rewritten && parquet.FieldIndex(in.Kinds[in.KindOf[i]].Schema.Root(), column) >= 0 {
			return true
		}
	}
	return false
}

// unifyColumns gives the schema of a compaction with --unify all columns of the dataset, with their types.
func (c *completion) unifyColumns() error {
	if c.Unified == nil {
		return nil
	}
	empty, err := mayBeEmpty(c.out.Input, c.out.Columns)
	if err != nil {
		return err
	}
	if c.out.Columns, err = unify.Fit(c.Unified.Schema, unify.Input{Schema: c.out.Columns, Empty: empty}); err != nil {
		return model.Failf(model.ReasonUser,
			"unify: the files of %s have different types: %w; convert the column in these files, or compact without --unify",
			c.Job.Out, err)
	}
	return nil
}

// noteCase adds a note if the output has two columns whose names differ only in case.
func (c *completion) noteCase() {
	if a, b, found := unify.SameButCase(c.out.Columns.Root(), ""); found && c.Purpose != ForQuery {
		c.note(model.CodeReaderLimit,
			"columns %q and %q differ only in case: Spark reads such files only with spark.sql.caseSensitive=true",
			a, b)
	}
}

// noteSimplified adds a note for each column that gets an older type than it has in the input.
func (c *completion) noteSimplified() {
	for _, column := range c.out.Input.Remarks.Simplified {
		if c.Job.Format == model.FormatParquet && c.out.Columns.Root().FieldIndexByName(column) >= 0 {
			c.note(model.CodeColumnType,
				"column %q has a logical type that is newer than this version of Sluice: the output has the same "+
					"values, with the type that the input specifies for older readers, such as a list for a vector", column)
		}
	}
}

// noteColumnsInFiles adds a note about readers that cannot read partition columns which the files have, too.
func (c *completion) noteColumnsInFiles() {
	hasDirectories := len(c.Job.PartitionBy) > 0 && !c.Job.FileName.HasValue()
	if c.Job.WritePartitionColumns && hasDirectories && !formats.IsText(c.Job.Format) {
		c.note(model.CodeReaderLimit,
			"%s is in the files and in the names of their directories: DuckDB, Polars and Spark read both; pandas and pyarrow need pd.read_parquet(DIR, partitioning=None)",
			strings.Join(c.Job.PartitionBy, ", "))
	}
}

// noteFormerTimeParts adds a note for each directory of the input, such as ts_day=…, that is named like a part of a
// time and becomes a column of the files.
func (c *completion) noteFormerTimeParts() {
	if c.Purpose != ForFiles || c.Job.InPlace() || c.Dataset != nil || len(c.out.Input.Files) == 0 {
		return
	}
	partitionBy := c.out.Partitioning(c.Job).PartitionBy
	for _, name := range hive.Names(c.out.Input.Files[0].RelPath) {
		at := strings.LastIndexByte(name, '_')
		part := name[at+1:] + "(" + name[:max(at, 0)] + ")"
		if !slices.Contains(partitionBy, name) && unify.Derives(c.out.Columns, part) {
			c.note(model.CodePathColumn,
				"column %s comes from the directories of the input, and is now stored in the files: --select can leave it "+
					"out; an append computes it as %s only if the description of the output records that", name, part)
		}
	}
}

// sumLeaves adds up the sizes of the files' leaves for each leaf of the job's schema.
func (c *completion) sumLeaves() error {
	c.out.LeafBytes = make([]int64, c.out.Columns.NumColumns())
	for i := range c.out.Input.Kinds {
		m, err := c.out.Input.Kinds[i].Mapping(c.out.Columns, "")
		if err != nil {
			return err
		}
		for leaf := range c.out.LeafBytes {
			for _, source := range m.Sources(leaf) {
				c.out.LeafBytes[leaf] += c.out.Input.Kinds[i].LeafBytes[source]
			}
		}
	}
	return nil
}

// checkColumns reports, before any task runs, a column that is missing or that the job cannot partition or sort by.
func (c *completion) checkColumns() error {
	p := c.out.Partitioning(c.Job)
	if _, err := partition.New(p, c.out.Columns); err != nil {
		return err
	}
	out, _, err := parquet.Project(c.out.Columns, p.Dropped())
	if err != nil {
		return err
	}
	if out.NumColumns() == 0 {
		return model.Failf(model.ReasonUser,
			"partition_by: all columns are partition columns, so none remains for the files: remove at least one of them")
	}
	for _, name := range c.Job.BloomFilter {
		i := out.Root().FieldIndexByName(name)
		if i < 0 {
			return model.Failf(model.ReasonUser, "bloom_filter: the files have no column %q", name)
		}
		if f, ok := out.Root().Field(i).(*schema.PrimitiveNode); ok && f.PhysicalType() == arrowparquet.Types.Boolean {
			return model.Failf(model.ReasonUser,
				"bloom_filter: column %q is BOOLEAN and has at most two values, so a Bloom filter is useless: remove it from the list", name)
		}
	}
	return nil
}

// setSortMins sets the least sort key of each row group, if the job sorts.
func (c *completion) setSortMins() error {
	columns := c.Job.SortColumns()
	if len(columns) == 0 {
		return nil
	}
	keyer, err := order.NewKeyer(c.out.Columns, columns, c.Job.SortOrders(columns)...)
	if err != nil {
		return err
	}
	leaf := keyer.Leaves()[0]
	c.out.Input.Files = slices.Clone(c.out.Input.Files)
	for i := range c.out.Input.Files {
		m, err := c.out.Mapping(i)
		if err != nil {
			return err
		}
		groups := slices.Clone(c.out.Input.Files[i].RowGroups)
		// The footers of the dataset were read before the order was known.
		hasFirst := c.out.Input.MinValues[i] != nil && (!keyer.Descends() || !c.out.Input.Files[i].Rewritten)
		for rg := range groups {
			least, same := m.Constant(leaf)
			if !same && m.Source(leaf) >= 0 && hasFirst {
				least = m.Bound(leaf, c.out.Input.MinValues[i][rg])
			}
			if least != nil && !c.out.Input.Metadata.Converts(c.out.Target, leaf) {
				groups[rg].SortMin = keyer.Bound(least)
			}
		}
		c.out.Input.Files[i].RowGroups = groups
	}
	c.out.Input.MinValues = make([][][]byte, len(c.out.Input.Files)) // later steps need only the keys
	return nil
}
