package schemas

import (
	"cmp"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/output/existing"
)

// Columns are the columns of a job, before they are fitted to a dataset.
type Columns struct {
	// Input is the input of Join, in whose files FromPath is complete.
	Input *footers.Input
	// Schema has the columns that the job writes, including partition columns.
	Schema *schema.Schema
	// TimeParts are the partition columns that are computed from timestamps.
	TimeParts []string
	// ToAdd is Schema with the types that partition columns have in Options.Dataset. It is empty without a dataset.
	ToAdd unify.Input
	// Declared has the units and branches that Schema does not show.
	Declared Declared

	reading     *schema.Schema       // Schema, followed by hidden; nil without the options select and where
	hidden      []string             // the columns that are read, but not written
	marked      bool                 // the input has a column that marks deletes
	unknownMark *UnknownMark         // see Schema.UnknownMark
	lacking     []string             // the columns that the options name and the input lacks; they are null
	unseen      []string             // the selected fields that no row has, although the input is read with them
	untyped     []string             // see Schema.Untyped
	replacing   []string             // the TimeParts that replace one of hidden
	directories []existing.Partition // how each partition column fits the directories of the dataset
	notes       model.Notes
}

// Lacks reports whether a column of Schema is only there because an option names it. The options include the types that
// the dataset has stored.
func (c *Columns) Lacks(name string) bool { return slices.Contains(c.lacking, name) }

// Column returns a column that the job reads, or nil. Its name may differ in case.
func (c *Columns) Column(name string) schema.Node {
	sc := cmp.Or(c.reading, c.Schema)
	if i := parquet.FieldIndex(sc.Root(), name); i >= 0 {
		return sc.Root().Field(i)
	}
	return nil
}

// selectedNulls returns the columns that the job selects, and that are null because the input lacks them.
func (c *Columns) selectedNulls(job *compiled.Job) []string {
	if job.DeleteWhere != "" { // deletes may lack any column, and the survey checks the other rows
		return nil
	}
	return lists.Filter(job.Select, func(name string) bool { return c.Lacks(name) || slices.Contains(c.unseen, name) })
}

// Unselected returns the columns that the job leaves out, as far as headers or schemas name them.
func (c *Columns) Unselected(job *compiled.Job) (names []string) {
	if len(job.Select) == 0 || (c.Input.Records != nil && c.Input.Records.Format == model.FormatNDJSON) {
		return nil
	}
	for _, k := range c.Input.Kinds {
		names = append(names, lists.Without(parquet.ColumnNames(k.Schema), job.Select)...)
	}
	return names
}

// HasDeletes reports whether rows of the input can be deletes.
func (c *Columns) HasDeletes() bool { return c.marked }

// builder makes Columns.
type builder struct {
	Options
	out Columns
}

// Join returns the columns of a job: those of its files and their directories, as far as the job selects them.
func Join(o Options, in *footers.Input) (*Columns, error) {
	declarations, adopted, err := compareDeclared(o, in)
	if err != nil {
		return nil, err
	}
	merged, notes, err := mergeKinds(o, in)
	if err != nil {
		return nil, err
	}
	b := &builder{Options: o, out: Columns{Input: new(*in), Schema: merged, Declared: declarations,
		notes: slices.Concat(notes, adopted)}}
	for _, apply := range []func() error{
		b.spellAsNamed,
		b.checkFileNameColumn, b.printVariants, b.addFields, b.addKnown, b.addComparedFields, b.addTimeParts,
		b.addDirectories, b.applyGivenTypes, b.followFeed, b.recordTimes, b.selectColumns, b.hideReplaced,
		b.fitDirectories,
	} {
		if err := apply(); err != nil {
			return nil, err
		}
	}
	return &b.out, nil
}

func (b *builder) note(code model.Code, format string, a ...any) {
	b.out.notes = append(b.out.notes, code.Notef(format, a...))
}

func (b *builder) warn(code model.Code, format string, a ...any) {
	b.out.notes = append(b.out.notes, code.Warningf(format, a...))
}

// selectColumns keeps the selected columns, followed by those that only decide which rows it writes.
func (b *builder) selectColumns() error {
	all, selected := b.out.Schema, b.selected()
	compared, err := b.findMarks()
	if err != nil || (selected == nil && b.Job.Where == "") {
		return err
	}
	if selected != nil {
		if b.out.Schema, err = unify.Select(all, selected); err != nil {
			return err
		}
		if err := b.checkSelected(all); err != nil {
			return err
		}
	}
	b.out.reading = b.out.Schema
	if b.Job.Where != "" {
		filtered, err := b.checkCondition(b.Job.Where, all)
		if err != nil {
			return err
		}
		compared = append(filtered, lists.Without(compared, filtered)...)
	}
	for _, name := range b.Job.NewestBy {
		if all.Root().FieldIndexByName(name) >= 0 {
			compared = lists.AppendNew(compared, name)
		}
	}
	compared = append(compared, lists.Without(b.otherSpellings(all, slices.Concat(selected, compared)), compared)...)
	b.out.hidden = lists.Without(compared, parquet.ColumnNames(b.out.Schema))
	if len(b.out.hidden) > 0 {
		b.out.reading, err = unify.Select(all, slices.Concat(selected, b.out.hidden))
	}
	return err
}

// checkCondition refuses a condition that does not suit the columns of the input, and returns those that it reads.
func (b *builder) checkCondition(text string, all *schema.Schema) ([]string, error) {
	where, err := filter.Parse(text)
	if err != nil {
		return nil, err
	}
	bound, err := where.Bind(all)
	if err == nil {
		err = listing.CheckOrdered(bound, b.out.Input.RelPaths(), blankColumns(b.out.Input, b.out.lacking)...)
	}
	// Package prune does this check for a table, but knows only the types that the table has.
	if err == nil && (b.out.Input.Table == nil || slices.ContainsFunc(bound.TextDates(), b.Job.Types().Names)) {
		err = listing.CheckDates(bound, b.out.Input.RelPaths())
	}
	return where.Columns(), err
}

// selected returns the columns that the job writes; nil for all. A part of a time replaces a column of the input's
// directories with the same name, whose values or type would contradict those of the new directories.
func (b *builder) selected() (names []string) {
	if len(b.Job.Select) > 0 {
		names = slices.Concat(b.Job.Select, b.out.TimeParts)
	}
	if excluded := b.Job.ExcludedColumns(); len(excluded) > 0 { // the * stands for the columns that deletes lack, too
		for _, name := range lists.Without(lists.Filter(b.feedColumns(), b.out.Lacks), excluded) {
			names = lists.AppendNew(names, name)
		}
	}
	for _, text := range b.out.TimeParts {
		column := model.DirectoryColumn(text)
		if !b.out.Input.InPaths(column) || b.followsOutput(text) {
			continue
		}
		if names == nil {
			names = parquet.ColumnNames(b.out.Schema)
		}
		names = slices.DeleteFunc(names, func(name string) bool { return strings.EqualFold(name, column) })
		b.note(model.CodeComputedColumn, "partition_by: %s replaces the column %s of the input's directories",
			text, column)
	}
	return names
}

// checkSelected refuses a job that does not select a column which it needs in the output.
func (b *builder) checkSelected(all *schema.Schema) error {
	for _, use := range b.Job.ColumnOptions() {
		for _, name := range use.Columns {
			isComputed := slices.ContainsFunc(b.out.TimeParts, func(text string) bool {
				part, _ := model.ParseTimePart(text)
				return part.Name == name
			})
			switch {
			case b.out.Schema.Root().FieldIndexByName(name) >= 0 || all.Root().FieldIndexByName(name) < 0 || isComputed:
			case use.Field != "newest_by":
				return model.Failf(model.ReasonUser, "%s: this option needs column %q, which is not selected: add it to "+
					"--select", use.Field, name)
			case b.Job.Rule == compiled.NewestWins: // in other jobs no stored row competes by its version
				return model.Failf(model.ReasonUser, "newest_by: an upsert must store column %q, or an old row that comes "+
					"late would replace a newer one: keep it in --select", name)
			}
		}
	}
	return nil
}

// addTimeParts adds the partition columns that are computed from timestamps (model.TimePart). A column of the input
// with the same name is used unchanged.
func (b *builder) addTimeParts() error {
	var more schema.FieldList
	for _, name := range b.Job.PartitionBy {
		part, ok := model.ParseTimePart(name)
		root := b.out.Schema.Root()
		if !ok || root.FieldIndexByName(name) >= 0 {
			continue
		}
		i := root.FieldIndexByName(part.Column)
		if columns := parquet.ColumnNames(b.out.Schema); i < 0 && parquet.IsExpression(columns, part.Column) {
			return model.Failf(model.ReasonUser, "partition_by: %w", parquet.NoColumn(columns, part.Column))
		}
		if i < 0 {
			return model.Failf(model.ReasonUser, "partition_by: %s: the files of the input have no column %q", name, part.Column)
		}
		node, err := b.timePartField(name, part, root.Field(i))
		if err != nil {
			return err
		}
		d := part.Directory()
		selected := len(b.Job.Select) == 0 || slices.Contains(b.Job.Select, d)
		if selected && parquet.FieldIndex(root, d) >= 0 && !b.followsOutput(name) {
			return model.Failf(model.ReasonUser,
				"partition_by: %s makes directories named %s=..., and the input has a column %q, too: %s",
				name, d, d, b.Purpose.LeaveOut("it"))
		}
		more = append(more, node)
		b.out.TimeParts = append(b.out.TimeParts, name)
	}
	if len(more) == 0 {
		return nil
	}
	var err error
	b.out.Schema, err = unify.Add(b.out.Schema, more)
	return err
}

// timePartField returns the column for a part of the times in another column, which may get its type from an option.
func (b *builder) timePartField(name string, part model.TimePart, from schema.Node) (schema.Node, error) {
	convertible := declared.IsNumber(from) || declared.IsText(from)
	var leaf *schema.Column
	if t, asked := b.Job.Asked().Time(part.Column); asked && convertible {
		from, leaf = t.Leaf.SchemaNode(), t.Leaf
	}
	node, ok := unify.TimePartField(name, from)
	if !ok {
		return nil, b.Purpose.NeedsTimes(name, from, b.out.Input)
	}
	if leaf == nil {
		leaf = b.out.Schema.Column(parquet.LeafIndex(b.out.Schema, part.Column))
	}
	_, err := hive.NewTimes(leaf, part)
	return node, err
}
