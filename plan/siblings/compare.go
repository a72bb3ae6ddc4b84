package siblings

import (
	"context"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/existing"
	"github.com/sluice-engine/sluice/plan/footers"
	"github.com/sluice-engine/sluice/plan/schemas"
)

// comparison compares the planned output of a job with another part of the dataset.
type comparison struct {
	*Job
	spec   *model.JobSpec
	schema *schemas.Schema
	other  *other
	// ownBlank and otherBlank are the leaves without a value.
	ownBlank, otherBlank existing.Valueless
}

// difference is a column whose types in the output and in the other part differ.
type difference struct {
	column     string
	own, other string // the types
	// adapted is the type with which the output is like the other part. common is one that stores the values of both, or
	// "" if there is none.
	adapted, common string
	// fromText and toText state that adapted converts values from text, or to text.
	fromText, toText bool
	// fits states that the input is text which can be read as adapted, and that no conversion of the output gives
	// the same values.
	fits bool
}

// Warnings returns a warning for each column whose type or form differs from that in the other partitions. Call Read
// first.
func (j *Job) Warnings(ctx context.Context, spec *model.JobSpec, sc *schemas.Schema) ([]string, error) {
	c := &comparison{Job: j, spec: spec, schema: sc}
	own := j.Set.compared(model.DirectoryColumns(parquet.ColumnNames(sc.Columns)), nil)
	for _, find := range []func(context.Context) *other{j.Set.described, j.Set.neighbour} {
		if o := find(ctx); o != nil && areSimilar(own, j.Set.columnsOf(o)) {
			c.other = o
			return c.warnings(ctx)
		}
	}
	return nil, nil
}

// areSimilar reports whether at least half of all columns are in both sets. Otherwise the directories are different
// tables, such as table=orders and table=users.
func areSimilar(a, b map[string]bool) bool {
	shared := 0
	for name := range a {
		if b[name] {
			shared++
		}
	}
	return 2*shared >= len(a)+len(b)-shared
}

// differences returns the columns in the files of both parts whose types differ.
func (c *comparison) differences(ctx context.Context) (all []difference, err error) {
	if c.ownBlank, err = blankLeaves(c.schema); err != nil {
		return nil, err
	}
	c.otherBlank = existing.OfDescription(c.other.dir, c.other.Description).EmptyLeaves()
	dropped := c.spec.Partitioning().Dropped()
	for _, n := range unify.Fields(c.schema.Columns) {
		if d, differs := c.compare(n); differs && !slices.Contains(dropped, n.Name()) && !c.Set.inPath(n.Name()) {
			all = append(all, d)
		}
	}
	if len(all) > 0 && c.schema.Dataset == nil && c.readsFeed(ctx) {
		c.tryOtherTypes(ctx, all)
	}
	return all, nil
}

// tryOtherTypes reads the text of the input like the other part, and corrects the differences by what its values show.
func (c *comparison) tryOtherTypes(ctx context.Context, all []difference) {
	in := c.readLike(ctx, c.other, true, func(*footers.Input) bool { return true })
	if in == nil {
		return
	}
	root := in.Kinds[0].Schema.Root()
	for i := range all {
		d := &all[i]
		at := root.FieldIndexByName(d.column)
		if at < 0 || slices.Contains(model.TypedColumns(c.spec.Types), d.column) || c.spec.Schema != "" {
			continue // its type does not depend on the other part
		}
		fits := existing.TypeName(root.Field(at)) == c.typeInOther(root.Field(at))
		if !fits && d.own == "bigint" && d.other == "double" {
			d.common = "string" // a number has more digits than a double keeps
		}
		d.fits = fits && (d.common != d.adapted || d.toText)
	}
}

// inOther returns the column of the other part that has the name of a column, or nil.
func (c *comparison) inOther(own schema.Node) schema.Node {
	root := c.other.Schema.Root()
	if i := parquet.FieldIndex(root, own.Name()); i >= 0 {
		return root.Field(i)
	}
	return nil
}

// typeInOther returns the type of a column whose leaves have their types in the other part.
func (c *comparison) typeInOther(own schema.Node) string {
	n, err := unify.Blend(own, c.inOther(own), func(_, b schema.Node) schema.Node { return b })
	if err != nil {
		return ""
	}
	return existing.TypeName(n)
}

// compare compares a column with that of the other part. Fields that only one of the two has are no difference.
func (c *comparison) compare(own schema.Node) (d difference, differs bool) {
	other := c.inOther(own)
	if other == nil {
		return d, false
	}
	d = difference{column: own.Name(), own: existing.TypeName(own), other: existing.TypeName(other)}
	hasCommon := true
	common, err := unify.Blend(own, other, func(a, b schema.Node) schema.Node {
		from, to := existing.TypeName(a), existing.TypeName(b)
		if from == to {
			return a
		}
		differs = true
		d.fromText = d.fromText || (from == "string" && !c.ownBlank.All(a))
		d.toText = d.toText || (to == "string" && !c.ownBlank.All(a) && !c.otherBlank.All(b))
		n := c.commonType(a, b)
		if n == nil {
			hasCommon = false
			return a
		}
		return n
	})
	if err != nil {
		return d, d.own != d.other
	}
	d.adapted = c.typeInOther(own)
	if hasCommon {
		d.common = existing.TypeName(common)
	}
	return d, differs
}

// commonType returns a type that stores the values of a leaf of the output and of the other part; nil if there is none.
func (c *comparison) commonType(own, other schema.Node) schema.Node {
	_, untyped := other.LogicalType().(schema.NullLogicalType)
	switch {
	case c.ownBlank.All(own) && !untyped:
		return other
	case c.otherBlank.All(other) || untyped:
		return own
	case converts(own, other):
		return other
	case converts(other, own):
		return own
	}
	if wider, err := widest(own, other); err == nil {
		return wider
	}
	text, err := hive.Node(own.Name(), "string")
	if err != nil || !unify.Converts(own, text) || !unify.Converts(other, text) {
		return nil
	}
	return text
}

// doubleDigits is the number of digits that a double keeps of every decimal number.
const doubleDigits = 15

// converts reports whether the option type can give a leaf another type, whatever its values are.
func converts(from, to schema.Node) bool {
	decimal, is := from.LogicalType().(schema.DecimalLogicalType)
	return unify.Converts(from, to) || (is && decimal.Precision() <= doubleDigits && existing.TypeName(to) == "double")
}

// widest returns the type with which --merge-schema reads two leaves.
func widest(a, b schema.Node) (schema.Node, error) {
	var both [2]*schema.Schema
	for i, n := range []schema.Node{a, b} {
		n, err := unify.Rename(n, "leaf")
		if err != nil {
			return nil, err
		}
		root, err := schema.NewGroupNode("schema", arrowparquet.Repetitions.Required, schema.FieldList{n}, -1)
		if err != nil {
			return nil, err
		}
		both[i] = schema.NewSchema(root)
	}
	merged, err := unify.Merge(both[0], both[1])
	if err != nil {
		return nil, err
	}
	return merged.Root().Field(0), nil
}

// blankLeaves returns the leaves of the output in which neither the input nor the files that stay have a value.
func blankLeaves(sc *schemas.Schema) (existing.Valueless, error) {
	in := sc.Input
	blank := existing.Valueless{}
	if in.Rows == 0 && in.Records == nil {
		return blank, nil // the result of a query is planned as a file without rows
	}
	inPaths := in.ColumnsInPaths()
	for leaf, column := range parquet.Leaves(sc.Columns) {
		name := sc.Columns.ColumnRoot(leaf).Name()
		hadValue := sc.Dataset != nil && sc.Dataset.Description.HasValue(name)
		inSample := in.IsText() && !slices.Contains(in.Records.Blank, name) &&
			!slices.Contains(in.Records.Sample.BlankFields, description.Path(column))
		blank[column.SchemaNode()] = !hadValue && !inSample && !inPaths[name]
	}
	for i := 0; i < len(in.Kinds) && !in.IsText(); i++ {
		k := &in.Kinds[i]
		m, err := unify.NewMapping(sc.Columns, k.Schema, "")
		if err != nil {
			return nil, err
		}
		for leaf, column := range parquet.Leaves(sc.Columns) {
			if source := m.Source(leaf); source >= 0 && (k.Values == nil || !k.Values[source].Empty) {
				blank[column.SchemaNode()] = false
			}
		}
	}
	return blank, nil
}

// kindWarnings is for an output of text files. They have no types that a job could convert, but readers infer some.
func (c *comparison) kindWarnings() ([]string, error) {
	columns := c.schema.Columns
	var blank []string
	if records := c.schema.Input.Records; records != nil {
		blank = records.Blank
		for _, f := range records.CopiedAsText {
			typed, err := arrowlane.ToParquet(arrow.NewSchema([]arrow.Field{f}, nil))
			if err == nil && columns.Root().FieldIndexByName(f.Name) >= 0 {
				columns, err = unify.Replace(columns, f.Name, typed.Root().Field(0))
			}
			if err != nil {
				return nil, err
			}
		}
	}
	notes := existing.OfDescription(c.other.dir, c.other.Description).NotesOnTypes(columns, blank)
	for i := range notes {
		notes[i] = "warning: " + notes[i]
	}
	return notes, nil
}
