package glue

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// The most characters of a value, and of a location.
const (
	maxValue    = 1024
	maxLocation = 2056
)

// CheckNew refuses some directories unless readers would find their rows as partitions, with their values. One value
// that does not have the type of its column would fail all queries on the table.
func (t *Table) CheckNew(dirs []string) error {
	if len(dirs) == 0 {
		return nil
	}
	sc, err := arrowlane.ToParquet(arrow.NewSchema(t.KeyFields(), nil))
	if err != nil {
		return err
	}
	keys := t.Keys()
	for _, dir := range dirs {
		why := ""
		if utf8.RuneCountInString(t.Location+"/"+dir) > maxLocation {
			why = fmt.Sprintf("its location has more than %d characters", maxLocation)
		}
		for i, name := range strings.Split(dir, "/") {
			_, value, null, _ := hive.ParseDir(name)
			leaf, flat := sc.Root().Field(i).(*schema.PrimitiveNode)
			switch limit := MaxLengths(keys[i].Type)[0]; {
			case t.isProjected() && (null || !t.projects(keys[i].Name, value)):
				why = "the projection of column " + keys[i].Name + " lacks this value"
			case null:
			case value == "" || value == hive.DefaultPartition:
				why = "readers take this value for null"
			case !utf8.ValidString(value) || utf8.RuneCountInString(value) > maxValue:
				why = fmt.Sprintf("a value must be UTF-8 of at most %d characters", maxValue)
			case !flat || !hasType(leaf, value) || (limit > 0 && utf8.RuneCountInString(value) > limit):
				why = "column " + keys[i].Name + " has the type " + keys[i].Type
			}
		}
		if why != "" {
			return model.Failf(model.ReasonUser, "table %s cannot get the partition %.200s, because %s: correct these "+
				"rows, or leave them out with --where", t, model.Value(dir), why)
		}
	}
	return nil
}

// hasType reports whether all readers parse a text as a value of a column. They accept any spelling only for numbers.
func hasType(column *schema.PrimitiveNode, text string) bool {
	kind, canonical := hive.Meaning(text)
	if kind == hive.KindWhole && hive.Spells(column, canonical) {
		return true
	}
	_, isDecimal := column.LogicalType().(schema.DecimalLogicalType)
	if isNumber := kind == hive.KindWhole || kind == hive.KindFraction; isNumber && (isDecimal || hive.Spells(column, "0.5")) {
		_, err := hive.Parse(schema.NewColumn(column, 1, 0), text)
		return err == nil
	}
	return hive.Spells(column, text)
}

// isProjected reports whether Athena computes the partitions, and ignores those in Glue.
func (t *Table) isProjected() bool {
	return t.Statement.NumDeclared > 0 && t.parameter("projection.enabled") == "true"
}

// projectsDirectories reports whether each projected partition is in the directory that its values name.
func (t *Table) projectsDirectories() bool {
	keys := t.Statement.PartitionBy
	if slices.ContainsFunc(keys, func(key string) bool { return strings.Contains(t.projection(key, "format"), "/") }) {
		return false
	}
	usual := strings.Join(lists.Of(keys, func(key string) string { return key + "=${" + key + "}" }), "/")
	template := t.Statement.Properties["storage.location.template"]
	return template == "" || locationOf(template) == locationOf(*t.stored.StorageDescriptor.Location)+"/"+usual
}

func (t *Table) projection(key, property string) string {
	return t.Statement.Properties["projection."+key+"."+property]
}

// projects reports whether the projection of a column can have a value. Of a date it checks only the form, because its
// range can move.
func (t *Table) projects(key, value string) bool {
	parts := func(property string) []string {
		return lists.Of(strings.Split(t.projection(key, property), ","), strings.TrimSpace)
	}
	switch strings.ToLower(t.projection(key, "type")) {
	case "enum":
		return slices.Contains(parts("values"), value)
	case "integer":
		number := func(text string) int64 {
			n, _ := strconv.ParseInt(text, 10, 64) // 0 for a missing property
			return n
		}
		n, ends, step := number(value), parts("range"), max(number(t.projection(key, "interval")), 1)
		first, last := number(ends[0]), number(ends[len(ends)-1])
		return fmt.Sprintf("%0*d", int(number(t.projection(key, "digits"))), n) == value && n >= first && n <= last &&
			(n-first)%step == 0
	case "date":
		return hasForm(value, t.projection(key, "format"))
	}
	return true
}

// hasForm reports whether a text has a digit for each letter of a pattern of Java, and its other characters. It accepts
// all texts for a pattern whose parts have no fixed width.
func hasForm(text, pattern string) bool {
	var form strings.Builder
	for i, part := range strings.Split(pattern, "'") {
		if isQuoted := i%2 == 1; !isQuoted {
			part = strings.NewReplacer("yyyy", "0000", "uuuu", "0000", "MMM", "?M", "MM", "00", "dd", "00", "HH", "00",
				"mm", "00", "ss", "00").Replace(part)
			if strings.ContainsFunc(part, unicode.IsLetter) {
				return true
			}
		}
		form.WriteString(part)
	}
	zeros := func(r rune) rune {
		if unicode.IsDigit(r) {
			return '0'
		}
		return r
	}
	return strings.Map(zeros, text) == strings.Map(zeros, form.String())
}
