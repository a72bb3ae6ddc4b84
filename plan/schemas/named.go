package schemas

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/formats/sqltype"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/existing"
	"github.com/sluice-engine/sluice/plan/footers"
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
	names := slices.Concat(b.Spec.Select, model.TypedColumns(b.Spec.GivenTypes()))
	if b.Spec.Where != "" {
		where, err := filter.Parse(b.Spec.Where)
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
	computed := slices.ContainsFunc(b.Spec.PartitionBy, func(by string) bool {
		part, ok := model.ParseTimePart(by)
		return ok && (name == by || name == part.Directory())
	})
	if computed || parquet.FieldIndex(b.out.Schema.Root(), name) >= 0 || b.out.Input.InPaths(name) {
		return nil, nil
	}
	if b.Dataset != nil {
		n, err = b.Dataset.Known(name)
	}
	if n != nil || err != nil || !b.OneOfMany {
		return n, err
	}
	if i := slices.Index(model.TypedColumns(b.Spec.Types), name); i >= 0 {
		return givenNode(b.Spec.Types[i])
	}
	return hive.Node(name, "string")
}

// checkPartitionColumns refuses an input that lacks a column by which the output is partitioned, unless an option names
// the column: its rows would get into the partition of null.
func (b *builder) checkPartitionColumns() error {
	for _, name := range b.Spec.PartitionBy {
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
		return model.Failf(model.ReasonUser,
			"partition_by: the input has no column %q: add it, or use --type %s, with which it is null in these rows", name,
			layout.Quote(name+"="+existing.TypeName(n)))
	}
	return nil
}

// sharesColumn reports whether the input files have a column that the dataset has.
func (b *builder) sharesColumn() bool {
	return slices.ContainsFunc(b.out.Input.Kinds, func(k footers.Kind) bool {
		return slices.ContainsFunc(parquet.ColumnNames(k.Schema), b.Dataset.Knows)
	})
}

// applyGivenTypes applies the option type to the columns that no reader of text converts: columns of Parquet files,
// those of paths, and those that the input lacks.
func (b *builder) applyGivenTypes() error {
	if !b.convertsFiles() {
		return nil
	}
	for _, option := range b.Spec.GivenTypes() {
		name, _ := model.CutType(option)
		if !b.out.Input.HasOwnSchemas() && b.out.Input.Kinds[0].Schema.Root().FieldIndexByName(name) >= 0 {
			continue
		}
		i, err := parquet.Field(b.out.Schema, name)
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
		if err := b.checkGiven(option, given); err != nil {
			return err
		}
	}
	return nil
}

// checkGiven refuses a type for a column of Parquet files that can store none of its values.
func (b *builder) checkGiven(option string, given schema.Node) error {
	for i := range b.out.Input.Kinds {
		k := &b.out.Input.Kinds[i]
		m, err := unify.NewMapping(b.out.Schema, k.Schema, "")
		if err != nil {
			return err
		}
		m.Print([]string{given.Name()})
		for leaf := range b.out.Schema.NumColumns() {
			if source, ok := m.NeedsEmpty(leaf); ok && b.out.Schema.ColumnRoot(leaf).Name() == given.Name() &&
				!k.Values[source].Empty {
				where := "the table"
				if b.out.Input.Table == nil {
					where = b.out.Input.Files[k.FirstFile].Path
				}
				return model.Failf(model.ReasonUser,
					"type: %s: column %q is %s in %s, whose values cannot get that type: remove the option, or convert the file",
					option, k.Schema.Column(source).Path(), parquet.Describe(k.Schema.Column(source).SchemaNode()), where)
			}
		}
	}
	return nil
}

// givenNode returns the column that a value of the option type describes.
func givenNode(option string) (schema.Node, error) {
	name, typ := model.CutType(option)
	dt, err := sqltype.Parse(typ)
	if err != nil {
		return nil, model.Failf(model.ReasonUser, "type: column %q: %w", name, err)
	}
	sc, err := arrowlane.ToParquet(arrow.NewSchema([]arrow.Field{{Name: name, Type: dt, Nullable: true}}, nil))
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
