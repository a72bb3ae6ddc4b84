package parquet

import (
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/nearest"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
)

// Field finds a top-level column by its exact name. The error is a *model.Failure of ReasonUser that suggests similar
// names.
func Field(sc *schema.Schema, name string) (int, error) {
	root := sc.Root()
	found := -1
	for i := range root.NumFields() {
		if root.Field(i).Name() != name {
			continue
		}
		if found >= 0 {
			return 0, model.Failf(model.ReasonUser, "the input has two columns named %q; rename one of them", name)
		}
		found = i
	}
	if found >= 0 {
		return found, nil
	}
	return 0, NoColumn(ColumnNames(sc), name)
}

// NoColumn returns the error of Field for a name that is none of some columns.
func NoColumn(columns []string, name string) error {
	if strings.HasPrefix(name, "* ") {
		return model.Failf(model.ReasonUser, "the input has no column %q: list the columns, or use `sluice query`, which "+
			"accepts the SQL of DuckDB", name)
	}
	if column, _, isNamed := strings.Cut(name, " as "); isNamed && slices.Contains(columns, column) {
		return model.Failf(model.ReasonUser, "the input has no column %q: only --select renames a column, as in "+
			"--select %s, and other options then take the new name", name, quote.Word("*, "+name))
	}
	if column, _, isField := strings.Cut(name, "."); isField && slices.Contains(columns, column) {
		return model.Failf(model.ReasonUser, "the input has no column %q: options name whole columns, but "+
			"--select %s makes a column of this field, whose name they then take", name, quote.Word("*, "+name))
	}
	if IsExpression(columns, name) {
		return model.Failf(model.ReasonUser, "the input has no column %q: the only functions are year(ts), month(ts), "+
			"day(ts), hour(ts), date(ts), date_trunc('month', ts) and nullif(c, '') in --partition-by, as in "+
			"'date(ts) as dt'; compute other columns with `sluice query`", name)
	}
	return model.Failf(model.ReasonUser, "the input has no column %q: %s", name, Alternatives("columns", columns, name))
}

var (
	// expressionText finds a call, a cast, or a constant or a case at the beginning.
	expressionText = lazy.Regexp(`(?i)\w\(|::|^(?:cast\s*\(|case\s+when\s|'|\d+\s+as\s)`)
	// operandText finds the first operand of an operator.
	operandText = lazy.Regexp(`^[\s(]*(.+?)\s*[-+*/%|<>=(]`)
)

// maxTypos is the number of wrong characters up to which a text is a long column's name, whatever it looks like.
const maxTypos = 2

// IsExpression reports whether a name that is none of some columns seems to be an expression of SQL.
func IsExpression(columns []string, name string) bool {
	operand := operandText().FindStringSubmatch(name)
	computes := operand != nil && slices.Contains(columns, model.PlainName(operand[1]))
	isMeant := func(column string) bool {
		return nearest.Distance(strings.ToLower(name), strings.ToLower(column)) <= min(maxTypos, len(column)/4)
	}
	return (computes || expressionText().MatchString(name)) && !slices.ContainsFunc(columns, isMeant)
}

// Alternatives suggests those of some names that are similar to a wrong one, or else lists them. what is their plural.
func Alternatives(what string, names []string, wrong string) string {
	if near := nearestColumns(names, wrong); len(near) > 0 {
		return "did you mean " + strings.Join(near, " or ") + "?"
	}
	return "the " + what + " are " + model.NameFirst(maxListed, names)
}

// maxSuggestions limits the names that an error suggests.
const maxSuggestions = 3

// maxListed limits the names that an error lists.
const maxListed = 20

// nearestColumns returns the quoted names of the columns with the smallest edit distance to name, ignoring case, in the
// order of the schema. Names that differ in more than half of the characters are no suggestion.
func nearestColumns(columns []string, name string) []string {
	best := -1
	var out []string
	for _, candidate := range columns {
		d := nearest.Distance(strings.ToLower(name), strings.ToLower(candidate))
		if d > max(1, max(len(name), len(candidate))/2) {
			continue
		}
		if best < 0 || d < best {
			best = d
			out = out[:0]
		}
		if quoted := "\"" + candidate + "\""; d == best && !slices.Contains(out, quoted) && len(out) < maxSuggestions {
			out = append(out, quoted)
		}
	}
	return out
}

// FieldIndex returns the index of the field with a name, or of the only field whose name differs from it in case only;
// -1 if there is none.
func FieldIndex(root *schema.GroupNode, name string) int {
	if i := root.FieldIndexByName(name); i >= 0 {
		return i
	}
	found := -1
	for i := range root.NumFields() {
		if strings.EqualFold(root.Field(i).Name(), name) {
			if found >= 0 {
				return -1
			}
			found = i
		}
	}
	return found
}

// LeafIndex returns the leaf of a top-level column that is not nested, or -1.
func LeafIndex(sc *schema.Schema, name string) int {
	for i := range sc.NumColumns() {
		if p := sc.Column(i).ColumnPath(); len(p) == 1 && p[0] == name {
			return i
		}
	}
	return -1
}

// IsVariant reports whether a node is a group of the type VARIANT, with the metadata that each variant needs.
func IsVariant(n schema.Node) bool {
	g, isGroup := n.(*schema.GroupNode)
	_, annotated := n.LogicalType().(schema.VariantLogicalType)
	return annotated && isGroup && HasVariantMetadata(g)
}

// HasVariantMetadata reports whether a group has the field that each variant needs.
func HasVariantMetadata(g *schema.GroupNode) bool {
	i := g.FieldIndexByName("metadata")
	return i >= 0 && physical(g.Field(i)) == "BYTE_ARRAY"
}
