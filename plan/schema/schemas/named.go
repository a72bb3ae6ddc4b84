package schemas

import (
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/contract"
	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/coltype"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/output/existing"
)

// The options select, where and type name columns. The files of one job may lack a column that the files of other jobs
// have, so a name is valid if the dataset has it.

// addKnown adds the columns that the options name and the input lacks. They are null. An input that has nothing in
// common with earlier ones gets none, because all its rows would be null.
func (b *builder) addKnown() error {
	mayLack := b.OneOfMany
	if b.Dataset != nil {
		mayLack = b.sharesColumn()
	}
	if !mayLack {
		return nil
	}
	names := slices.Concat(b.Job.Select, b.Job.GivenTypes().Columns(), b.feedColumns(), b.storedDistinct())
	if b.Job.Where != "" {
		where, err := filter.Parse(b.Job.Where)
		if err != nil {
			return err
		}
		names = append(names, where.Columns()...)
	}
	for _, name := range names {
		n, err := b.knownColumn(name)
		if err != nil {
			return err
		}
		if n == nil {
			continue
		}
		if b.out.Schema, err = unify.Add(b.out.Schema, schema.FieldList{n}); err != nil {
			return err
		}
		b.out.lacking = append(b.out.lacking, name)
	}
	return b.checkPartitionColumns()
}

// knownColumn returns the column for a name that the input lacks; nil if it has the name, or if the name is not valid.
func (b *builder) knownColumn(name string) (n schema.Node, err error) {
	computed := slices.ContainsFunc(b.Job.PartitionBy, func(by string) bool {
		part, ok := model.ParseTimePart(by)
		return ok && (name == by || name == part.Directory())
	})
	if computed || b.has(name) || b.out.Input.InPaths(name) {
		return nil, nil
	}
	if b.Dataset != nil {
		n, err = b.Dataset.Known(name)
	}
	if n != nil || err != nil || !b.OneOfMany {
		return n, err
	}
	if option, ok := b.Job.Types().First(name); ok {
		return givenNode(option)
	}
	return hive.Node(name, "string")
}

// checkPartitionColumns refuses an input that lacks a column by which the output is partitioned, unless an option names
// the column: its rows would get into the partition of null.
func (b *builder) checkPartitionColumns() error {
	for _, name := range b.Job.PartitionBy {
		if part, ok := model.ParseTimePart(name); ok && b.out.Schema.Root().FieldIndexByName(name) < 0 {
			name = part.Column
		}
		if b.Dataset == nil || !b.Dataset.Knows(name) {
			continue
		}
		n, err := b.knownColumn(name)
		if err != nil {
			return err
		}
		if n == nil {
			continue
		}
		if b.Job.InheritsPartitions() {
			return model.Failf(model.ReasonUser, "the output %s is partitioned by %q, and the input has no such column: "+
				"add it, or compute it with a term of --partition-by, such as 'day(ts)'", b.Dataset.Dir, name)
		}
		return model.Failf(model.ReasonUser,
			"partition_by: the input has no column %q: add it, or use --type %s, with which it is null in these rows", name,
			quote.Word(coltype.Text(name, contract.TypeName(n))))
	}
	return nil
}

// sharesColumn reports whether the input files have a column that the dataset has.
func (b *builder) sharesColumn() bool {
	return slices.ContainsFunc(b.out.Input.Kinds, func(k footers.Kind) bool {
		isKnown := func(r model.Rename) bool { return k.Has(r.To) && b.Dataset.Knows(r.To) }
		return slices.ContainsFunc(parquet.ColumnNames(k.Schema), b.Dataset.Knows) || slices.ContainsFunc(k.Renames, isKnown)
	})
}

// applyGivenTypes applies the option type to the columns that no reader of text converts: columns of Parquet files,
// those of paths, and those that the input lacks.
func (b *builder) applyGivenTypes() error {
	if b.Job.InPlace() {
		return nil
	}
	for _, option := range b.Job.GivenTypes() {
		name := option.Column
		if option.Origin == coltype.Given && strings.EqualFold(option.Type, "int8") {
			b.note(model.CodeColumnType, "column %q becomes bigint, because int8 means 8 bytes in SQL: "+
				"for the 8 bits of NumPy's int8, give the type tinyint", name)
		}
		if b.readerConverts(name) {
			continue
		}
		i, err := parquet.Field(b.out.Schema, name)
		unselected := slices.ContainsFunc(b.out.Input.Kinds, func(k footers.Kind) bool {
			return k.Schema.Root().FieldIndexByName(name) >= 0
		})
		if b.out.Schema.Root().FieldIndexByName(name) < 0 && (unselected || b.Purpose == ForQuery) {
			continue
		}
		if err != nil {
			return model.Failf(model.ReasonUser, "type: %w", err)
		}
		given, err := givenNode(option)
		if err != nil {
			return err
		}
		own := b.out.Schema.Root().Field(i)
		if given, err = existing.Given(own, given); err != nil {
			return err
		}
		if b.out.Schema, err = unify.Replace(b.out.Schema, name, given); err != nil {
			return err
		}
	}
	for i := range b.out.Input.Kinds {
		if err := CheckGiven(b.Job, b.out.Schema, b.out.Input, &b.out.Input.Kinds[i]); err != nil {
			return err
		}
	}
	return nil
}

// readerConverts reports whether the reader of text or Arrow files gives a column the type of the option. It leaves the
// conversion of Arrow's text, and of its numbers to times, to the mapping.
func (b *builder) readerConverts(column string) bool {
	if b.out.Input.HasOwnSchemas() {
		return false
	}
	own := b.out.Input.Kinds[0].Schema
	inColumn := func(leaf *schema.Column) bool { return leaf.ColumnPath()[0] == column }
	mapped := !b.out.Input.IsText() && slices.ContainsFunc(b.Job.Asked().Converted(own), inColumn)
	return own.Root().FieldIndexByName(column) >= 0 && !mapped
}

// CheckGiven refuses a value of the option type if it gives a column of want a type that can store none of the values
// of a kind of files.
func CheckGiven(job *compiled.Job, want *schema.Schema, in *footers.Input, k *footers.Kind) error {
	given := job.GivenTypes()
	if len(given) == 0 {
		return nil
	}
	m, err := k.Mapping(want, "")
	if err != nil {
		return err
	}
	asked := job.Asked()
	m.Apply(asked, k.Declared)
	for leaf := range want.NumColumns() {
		source, needsEmpty := m.NeedsEmpty(leaf)
		option, isGiven := given.First(want.ColumnRoot(leaf).Name())
		if !needsEmpty || !isGiven || (k.Values != nil && k.Values[source].Empty) {
			continue
		}
		where := "the table"
		if in.Table == nil {
			where = in.Files[k.FirstFile].Path
		}
		from := k.Schema.Column(source)
		subject := func(option coltype.Option) string {
			return fmt.Sprintf("type: %s: column %q is %s in %s", option, from.Path(), parquet.Describe(from.SchemaNode()),
				where)
		}
		problem := "whose values cannot get that type: remove the option, or convert the column with `sluice query`"
		if other := otherKindOfTime(from, want.Column(leaf)); other != "" {
			problem = "and local times and instants are not converted into each other: give the type " + other
		}
		if t, isTime := asked.Time(declared.Path(from.SchemaNode())); isTime && declared.IsNumber(from.SchemaNode()) {
			d, _ := declared.Find(k.Declared, t.Path)
			if d.Unit == "" {
				return &footers.TypeError{Option: t.Option,
					Failure: needsUnit(subject(t.Option)+", which declares no unit for these numbers", from, t)}
			}
			option, problem = t.Option, fmt.Sprintf("whose %s cannot get that type: remove the option", declared.UnitOf(d))
		}
		return &footers.TypeError{Option: option, Failure: model.Failf(model.ReasonUser, "%s, %s", subject(option), problem)}
	}
	return nil
}

// otherKindOfTime returns the type in microseconds for timestamps that were given the kind with the other meaning:
// instants for local times, or local times for instants. Otherwise it returns "".
func otherKindOfTime(from, to *schema.Column) string {
	has, isTime := from.LogicalType().(schema.TimestampLogicalType)
	given, getsTime := to.LogicalType().(schema.TimestampLogicalType)
	switch {
	case !isTime || !getsTime || has.IsAdjustedToUTC() == given.IsAdjustedToUTC():
		return ""
	case has.IsAdjustedToUTC():
		return "timestamp"
	}
	return "timestamp_ntz"
}

// givenNode returns the column that a value of the option type describes.
func givenNode(option coltype.Option) (schema.Node, error) {
	sc, err := declared.Column(option)
	if err != nil {
		return nil, err
	}
	return sc.Root().Field(0), nil
}

// blankColumns returns the columns without a known value: those that the input lacks, and those of text for which
// neither the sample nor the user gives a type.
func blankColumns(in *footers.Input, lacking []string) []string {
	if in.Records == nil || len(in.Records.Blank) == 0 {
		return lacking
	}
	inPaths := in.ColumnsInPaths()
	hasValue := func(name string) bool { return inPaths[name] }
	return slices.Concat(lacking, slices.DeleteFunc(slices.Clone(in.Records.Blank), hasValue))
}
