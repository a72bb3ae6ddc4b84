package verify

import (
	"slices"
	"strings"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/contenthash"
	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/period"
	"github.com/sluice-engine/sluice/model"
)

// source is the place of a column on one side: a leaf of its files, or a directory column.
type source struct {
	leaf   int // -1 for an untyped column of directory names
	column *schema.Column
	times  *hive.Times // set if the leaf has times, and the other side has directories that are computed from them
	// parser is set with times if the other side is a table, which has the results with the type of column.
	parser *spark.Leaf
	// periods is set for a directory column with periods of pandas.
	periods *period.Frequency
}

// pair is a leaf column that both sides have.
type pair struct {
	name string
	side [2]source
	// emptyIsNull is set if a job stores the empty texts of one side as null on the other one.
	emptyIsNull bool
}

// matching describes the columns that are compared.
type matching struct {
	columns      []pair
	onlyA, onlyB []string
	places       []filemeta.Difference // geometries of different reference systems
}

// match pairs the columns of two data sets by name.
func match(a, b *dataset) (*matching, error) {
	namesA, err := a.columns()
	if err != nil {
		return nil, err
	}
	namesB, err := b.columns()
	if err != nil {
		return nil, err
	}
	for _, name := range a.selected {
		same := func(n string) bool { return strings.EqualFold(n, name) }
		if !slices.ContainsFunc(namesA, same) && !slices.ContainsFunc(namesB, same) {
			return nil, model.Failf(model.ReasonUser, "--select names column %q, which neither %s nor %s has", name, a.Path,
				b.Path)
		}
	}
	m := &matching{}
	for _, name := range namesA {
		if p, ok := matchTimes(a, b, name); ok && !slices.Contains(namesB, name) {
			m.columns = append(m.columns, p)
			continue
		}
		if !slices.Contains(namesB, name) {
			m.onlyA = append(m.onlyA, name)
			continue
		}
		if fa, fb := a.field(name), b.field(name); fa >= 0 && fb >= 0 &&
			otherPlaces(a.Schema.Root().Field(fa), b.Schema.Root().Field(fb)) {
			m.places = append(m.places,
				filemeta.Difference{Column: name, A: parquet.Describe(a.Schema.Root().Field(fa)),
					B: parquet.Describe(b.Schema.Root().Field(fb))})
			la, lb := a.leaves(fa)[0], b.leaves(fb)[0]
			m.columns = append(m.columns,
				pair{name: name, side: [2]source{{leaf: la, column: a.Schema.Column(la)},
					{leaf: lb, column: b.Schema.Column(lb)}}})
			continue
		}
		pairs, err := matchColumn(a, b, name)
		if err != nil {
			return nil, err
		}
		if becomesDirectory(a, b, name) || becomesDirectory(b, a, name) {
			pairs[0].emptyIsNull = true // such columns are flat
		}
		m.columns = append(m.columns, pairs...)
	}
	for _, name := range namesB {
		if slices.Contains(namesA, name) {
			continue
		}
		if p, ok := matchTimes(b, a, name); ok {
			p.side[0], p.side[1] = p.side[1], p.side[0]
			m.columns = append(m.columns, p)
		} else {
			m.onlyB = append(m.onlyB, name)
		}
	}
	if len(m.columns) == 0 {
		return nil, model.Failf(model.ReasonUser, "%s and %s have no column in common", a.Path, b.Path)
	}
	return m, nil
}

// becomesDirectory reports whether one side has a column as cells of CSV files, and the other one in directory names.
// An empty cell is null there, with or without quotes.
func becomesDirectory(cells, dirs *dataset, name string) bool {
	inPaths := func(d *dataset) bool { return slices.Contains(d.InPaths, name) || slices.Contains(d.Untyped, name) }
	return cells.Records != nil && cells.Records.Format == model.FormatCSV && !inPaths(cells) && inPaths(dirs)
}

func matchColumn(a, b *dataset, name string) ([]pair, error) {
	fa, fb := a.field(name), b.field(name)
	switch {
	case fa >= 0 && fb >= 0:
		return matchFields(a, b, fa, fb)
	case fa < 0 && fb < 0:
		// Both sides have text without a type. Times are compared as times, because programs spell them differently.
		s := source{leaf: -1, column: textColumn(name)}
		if times := a.timesInPaths(name); times != nil && b.timesInPaths(name) != nil {
			s.column = times
		}
		return []pair{{name: name, side: [2]source{s, s}}}, nil
	}
	files := a
	dirs := b
	field := fa
	if fa < 0 {
		files = b
		dirs = a
		field = fb
	}
	leaves := files.leaves(field)
	if files.Schema.Root().Field(field).Type() != schema.Primitive ||
		files.Schema.Column(leaves[0]).MaxRepetitionLevel() > 0 {
		return nil, model.Failf(model.ReasonUser,
			"column %q cannot be compared: it is nested (%s), but in %s it is a directory name",
			name, files.describe(field), dirs.Path)
	}
	column := files.Schema.Column(leaves[0])
	p := pair{name: name}
	p.side[0] = source{leaf: leaves[0], column: column}
	p.side[1] = source{leaf: -1, column: column, periods: files.periodsOf(name)}
	if files == b {
		p.side[0], p.side[1] = p.side[1], p.side[0]
	}
	return []pair{p}, nil
}

// matchFields pairs the leaves of a column that is in the files of both sides. A flat column may be optional on one
// side and required on the other. Nested columns must be equal except for field ids, because their levels are part of
// the hash.
func matchFields(a, b *dataset, fa, fb int) ([]pair, error) {
	na, nb := a.Schema.Root().Field(fa), b.Schema.Root().Field(fb)
	la, lb := a.leaves(fa), b.leaves(fb)
	same := len(la) == len(lb) && parquet.Describe(na) == parquet.Describe(nb) && na.Type() == nb.Type()
	flat := na.Type() == schema.Primitive
	var out []pair
	for i := 0; same && i < len(la); i++ {
		ca, cb := a.Schema.Column(la[i]), b.Schema.Column(lb[i])
		same = ca.Path() == cb.Path() && ca.MaxRepetitionLevel() == cb.MaxRepetitionLevel() &&
			ca.PhysicalType() == cb.PhysicalType() && fixedLength(ca) == fixedLength(cb) &&
			parquet.Describe(ca.SchemaNode()) == parquet.Describe(cb.SchemaNode()) &&
			(flat || ca.MaxDefinitionLevel() == cb.MaxDefinitionLevel())
		out = append(out, pair{name: ca.Path(),
			side: [2]source{{leaf: la[i], column: ca}, {leaf: lb[i], column: cb}}})
	}
	if !same {
		d := declared.Differences(na, nb, parquet.Describe)[0]
		return nil, model.Failf(model.ReasonUser, "column %q cannot be compared: %s in %s but %s in %s%s", d.Path, d.A, a.Path,
			d.B, b.Path, inside(d))
	}
	return out, nil
}

// fixedLength returns the length of the values of a fixed-length type, 0 for other types. For those, the length that
// arrow-go returns depends on whether the footer has the logical type or only the converted type.
func fixedLength(c *schema.Column) int {
	if c.PhysicalType() != arrowparquet.Types.FixedLenByteArray {
		return 0
	}
	return c.TypeLength()
}

// inside returns an explanation for different types that have the same description.
func inside(d declared.Difference) string {
	if d.A == d.B {
		return "; they differ inside or in their physical type"
	}
	return ""
}

// textColumn returns the column that a directory's text is read as if the other side has no type for it.
func textColumn(name string) *schema.Column {
	optional, required := arrowparquet.Repetitions.Optional, arrowparquet.Repetitions.Required
	node := schema.MustPrimitive(schema.NewPrimitiveNodeLogical(name, optional, schema.StringLogicalType{},
		arrowparquet.Types.ByteArray, 0, -1))
	root := schema.MustGroup(schema.NewGroupNode("schema", required, schema.FieldList{node}, -1))
	return schema.NewSchema(root).Column(0)
}

// hasher returns the hasher of one side. Both sides use the column names of side A.
func (m *matching) hasher(side int) (*contenthash.Hasher, error) {
	names := make([]string, len(m.columns))
	leaves := make([]*schema.Column, len(m.columns))
	for i, c := range m.columns {
		names[i], leaves[i] = c.name, c.side[side].column
	}
	h, err := contenthash.New(names, leaves)
	if err != nil {
		return nil, err
	}
	for i, c := range m.columns {
		if c.emptyIsNull {
			h.EmptyAsNull(i)
		}
	}
	return h, nil
}
