package hive

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/formats/sqltype"
	"github.com/sluice-engine/sluice/model"
)

// Value returns the value that the directory names of a path contain for a column. If none has the column's exact name,
// a name that differs in case only is used.
func Value(relPath, column string) (text string, null, ok bool) {
	for dir := range strings.SplitSeq(path.Dir(relPath), "/") {
		name, value, isNull, is := ParseDir(dir)
		switch {
		case !is:
		case name == column:
			return value, isNull, true
		case !ok && strings.EqualFold(name, column):
			text = value
			null = isNull
			ok = true
		}
	}
	return text, null, ok
}

// Names returns the columns in the directory names of a path.
func Names(relPath string) []string {
	var names []string
	for dir := range strings.SplitSeq(path.Dir(relPath), "/") {
		if name, _, _, ok := ParseDir(dir); ok {
			names = append(names, name)
		}
	}
	return names
}

// Types are the type names that --hive-types accepts, in addition to decimal(precision, scale).
var Types = []string{"string", "int", "bigint", "float", "double", "boolean", "date", "timestamp"}

// inferred are the types that can be inferred for a column. The first one that fits all values is used.
var inferred = []string{"int", "bigint", "double", "date", "timestamp"}

// Node returns a nullable column with a type of Types.
func Node(name, typ string) (*schema.PrimitiveNode, error) {
	var (
		logical  schema.LogicalType = schema.NoLogicalType{}
		physical                    = parquet.Types.ByteArray
		length                      = -1
	)
	switch t := strings.ToLower(strings.TrimSpace(typ)); t {
	case "string":
		logical = schema.StringLogicalType{}
	case "int":
		physical = parquet.Types.Int32
	case "bigint":
		physical = parquet.Types.Int64
	case "float":
		physical = parquet.Types.Float
	case "double":
		physical = parquet.Types.Double
	case "boolean":
		physical = parquet.Types.Boolean
	case "date":
		logical, physical = schema.DateLogicalType{}, parquet.Types.Int32
	case "timestamp":
		logical, physical = schema.NewTimestampLogicalType(true, schema.TimeUnitMicros), parquet.Types.Int64
	default:
		precision, scale, ok := decimal(t)
		if !ok {
			return nil, model.Failf(model.ReasonUser,
				"hive_types: %s=%s: the type must be one of %s or decimal(precision, scale)", name, typ, strings.Join(Types, ", "))
		}
		logical = schema.NewDecimalLogicalType(precision, scale)
		physical = parquet.Types.FixedLenByteArray
		length = 16
	}
	return schema.NewPrimitiveNodeLogical(name, parquet.Repetitions.Optional, logical, physical, length, -1)
}

// TypeOf returns the type of Node that stores the values of a column; "" if there is none.
func TypeOf(dt arrow.DataType) string {
	name := sqltype.Name(dt)
	if name == "tinyint" || name == "smallint" {
		return "int"
	}
	if _, err := Node("", name); err != nil {
		return ""
	}
	return name
}

// decimal parses a type such as "decimal(10,2)".
func decimal(t string) (precision, scale int32, ok bool) {
	args, ok := strings.CutPrefix(t, "decimal(")
	args, closed := strings.CutSuffix(args, ")")
	p, s, _ := strings.Cut(args, ",")
	if strings.TrimSpace(s) == "" {
		s = "0"
	}
	a, errA := strconv.Atoi(strings.TrimSpace(p))
	b, errB := strconv.Atoi(strings.TrimSpace(s))
	if !ok || !closed || errA != nil || errB != nil || a < 1 || a > 38 || b < 0 || b > a {
		return 0, 0, false
	}
	return int32(a), int32(b), true
}

// Found is a column that the directory names of an input contain.
type Found struct {
	Name string
	Type string // one of Types, or decimal(precision, scale)
	Node *schema.PrimitiveNode
}

// Columns returns the columns that the directory names of files contain, from the outermost directory to the innermost.
// relPaths are the paths relative to the inputs. types are the types that the user has specified, by column. Another
// column gets the first of the types int, bigint, double, date and timestamp in which every value is printed again as
// the text in the directory name; if there is none, it is a string. So 007, +5, 1e3 and 1.50 are not changed. Only a
// timestamp may have any spelling, because it cannot be a code, and pandas, Polars and Spark each have their own.
//
// The error is a *model.Failure. It names two files if only one of them is in a directory of a column, unless someLack
// is set, or it names the directory whose value does not have the type of the column.
func Columns(relPaths []string, types map[string]string, someLack bool) ([]Found, error) {
	return NamedColumns(relPaths, types, someLack, func(relPath string) string { return relPath })
}

// NamedColumns is Columns for paths with directories that do not exist (see With). Errors contain the result of name
// instead of the path.
func NamedColumns(relPaths []string, types map[string]string, someLack bool,
	name func(relPath string) string) ([]Found, error) {
	c := &columns{types: types, name: name}
	last := ""
	for i, p := range relPaths {
		dir := path.Dir(p)
		if i > 0 && dir == last {
			continue
		}
		last = dir
		if err := c.add(p); err != nil {
			return nil, err
		}
	}
	out := make([]Found, len(c.found))
	for i, col := range c.found {
		if other := c.without(col, relPaths); other != "" && !someLack {
			return nil, model.Failf(model.ReasonUser,
				"%s is in a directory of column %q, but %s is not: read the files in separate jobs, or use --merge-schema, which makes the column null for the files without it",
				name(col.first), col.name, name(other))
		}
		out[i] = Found{Name: col.name, Type: col.typ()}
		var err error
		if out[i].Node, err = Node(col.name, out[i].Type); err != nil {
			return nil, err
		}
	}
	return out, nil
}

type columns struct {
	types map[string]string
	name  func(relPath string) string
	found []*foundColumn
	dirs  int // number of directories so far, without repetitions
}

// foundColumn is a column whose type is still being determined.
type foundColumn struct {
	name  string
	first string // the first file in a directory of this column
	given string // the type that the user has specified
	left  []candidate
	seen  int // columns.dirs when the column was last found
	some  bool
	last  string
}

// candidate is a type that all values so far have.
type candidate struct {
	typ  string
	leaf *spark.Leaf
}

// add processes the directory names of a file.
func (c *columns) add(relPath string) error {
	c.dirs++
	for dir := range strings.SplitSeq(path.Dir(relPath), "/") {
		name, value, null, ok := ParseDir(dir)
		if !ok {
			continue
		}
		col, err := c.column(name, relPath)
		if err != nil {
			return err
		}
		if col.seen == c.dirs {
			return model.Failf(model.ReasonUser, "%s: the path has two directories of column %q", c.name(relPath), name)
		}
		col.seen = c.dirs
		if !col.take(value, null) {
			return model.Failf(model.ReasonUser,
				"%s: the value %q does not have the type %s that --hive-types or --schema specifies for column %q",
				c.name(relPath), model.Value(value), col.given, col.name)
		}
	}
	return nil
}

func (c *columns) column(name, relPath string) (*foundColumn, error) {
	if i := slices.IndexFunc(c.found, func(f *foundColumn) bool { return f.name == name }); i >= 0 {
		return c.found[i], nil
	}
	same := func(f *foundColumn) bool { return strings.EqualFold(f.name, name) && f.seen != c.dirs }
	if i := slices.IndexFunc(c.found, same); i >= 0 { // it differs in case only
		return c.found[i], nil
	}
	col := &foundColumn{name: name, first: relPath, given: c.types[name]}
	types := inferred
	if col.given != "" {
		types = []string{col.given}
	}
	for _, t := range types {
		n, err := Node(name, t)
		if err != nil {
			return nil, err
		}
		leaf, err := spark.NewLeaf(schema.NewColumn(n, 1, 0))
		if err != nil {
			return nil, err
		}
		col.left = append(col.left, candidate{typ: t, leaf: leaf})
	}
	c.found = append(c.found, col)
	return col, nil
}

// take removes the types that a value does not have. It reports whether the value has the type that the user has
// specified, if any.
func (c *foundColumn) take(value string, null bool) bool {
	if null || (c.some && value == c.last) {
		return true
	}
	c.some, c.last = true, value
	if c.given != "" {
		_, err := ValueOf(c.left[0].leaf, value)
		return err == nil
	}
	c.left = slices.DeleteFunc(c.left, func(k candidate) bool { return !k.fits(value) })
	return true
}

func (k candidate) fits(value string) bool {
	if spells(k.leaf, value) {
		return true
	}
	if k.typ != "timestamp" {
		return false
	}
	_, err := ValueOf(k.leaf, value)
	kind, _ := Meaning(value)
	return err == nil && kind == KindTimestamp
}

// typ returns the type of the column after all values were processed.
func (c *foundColumn) typ() string {
	switch {
	case c.given != "":
		return c.given
	case c.some && len(c.left) > 0:
		return c.left[0].typ
	}
	return "string"
}

// without returns a file that is in no directory of the column, or "".
func (c *columns) without(col *foundColumn, relPaths []string) string {
	last := ""
	for i, p := range relPaths {
		dir := path.Dir(p)
		if i > 0 && dir == last {
			continue
		}
		last = dir
		if _, _, ok := Value(p, col.name); !ok {
			return p
		}
	}
	return ""
}
