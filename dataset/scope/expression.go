package scope

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/internal/period"
	"github.com/sluice-engine/sluice/model"
)

// Term compares a partition column with the values in the names of directories.
type Term struct {
	operand string
	// isNull selects the rows of the directory for null.
	isNull []string
	// literal returns a value for the expression. ok is false if no row can have it.
	literal func(text string) (_ string, ok bool)
}

// Terms writes expressions that select partitions. It has an element for each partition column.
type Terms []Term

var (
	plainName = regexp.MustCompile(`^[A-Za-z_]\w*$`)
	keyword   = regexp.MustCompile(`(?i)^(and|or|not|in|is|between|null|true|false)$`)
)

func quoted(text, quote string) string {
	return quote + strings.ReplaceAll(text, quote, quote+quote) + quote
}

func asWritten(text string) (string, bool) { return quoted(text, "'"), true }

// TermOfDirectories returns the term of package filter that has the values as the directories spell them. emptyIsNull
// is that of layout.PartitionColumn.
func TermOfDirectories(name string, emptyIsNull bool) Term {
	if !plainName.MatchString(name) || keyword.MatchString(name) {
		name = quoted(name, `"`)
	}
	t := Term{operand: name, isNull: []string{name + " is null"}, literal: asWritten}
	if emptyIsNull {
		t.isNull = append(t.isNull, name+" = ''")
	}
	return t
}

// TermOfRows returns the term of package filter for a column of the rows of a job. frequency is its element of
// model.Partitioning.Periods, or "". emptyIsNull states that empty texts have no directory of their own.
func TermOfRows(name string, column *schema.Column, frequency string, emptyIsNull bool) (Term, error) {
	leaf, err := spark.NewLeaf(column)
	if err != nil {
		return Term{}, err
	}
	_, notEmpty := leaf.ParseString(nil, "")
	t := TermOfDirectories(name, emptyIsNull && notEmpty == nil && isBytes(column))
	t.literal = func(text string) (string, bool) {
		value, err := hive.Parse(column, text)
		if err != nil {
			return "", false
		}
		printed, err := leaf.AppendString(nil, value)
		return quoted(string(printed), "'"), err == nil
	}
	if frequency != "" {
		periods, _ := period.Parse(frequency) // the plan has checked it
		t.literal = func(text string) (string, bool) {
			ordinal, ok := periods.Ordinal(text)
			return strconv.FormatInt(ordinal, 10), ok
		}
	}
	return t, nil
}

// partFormats are the formats with which DuckDB prints a time as hive.Times does.
var partFormats = map[string]string{"year": "%Y", "month": "%Y-%m-01", "day": "%Y-%m-%d", "hour": "%Y-%m-%d-%H"}

// localInSQL returns the expression of DuckDB for the local time of a column. DuckDB has no zones that are offsets.
func localInSQL(column, zone string) string {
	if zone[0] == '+' || zone[0] == '-' {
		return fmt.Sprintf("(cast(%s as timestamp) + interval '%s:00')", column, strings.TrimPrefix(zone, "+"))
	}
	return fmt.Sprintf("timezone(%s, cast(%s as timestamptz))", quoted(zone, "'"), column)
}

// TermOfSQL returns the term of DuckDB for a partition column. DuckDB converts a text to the type of the column.
// emptyIsNull states that empty texts have no directory of their own.
func TermOfSQL(by string, emptyIsNull bool) Term {
	t := Term{operand: quoted(by, `"`), literal: asWritten}
	if part, ok := model.ParseTimePart(by); ok {
		time := quoted(part.Column, `"`)
		if !part.InUTC() {
			time = localInSQL(time, part.Zone)
		}
		t.operand = fmt.Sprintf("strftime(%s, '%s')", time, partFormats[part.Unit])
		if hive.HasNumbers(part) {
			t.operand = part.Unit + "(" + time + ")"
		}
	}
	t.isNull = []string{t.operand + " is null"}
	if emptyIsNull {
		t.isNull = append(t.isNull, "cast("+t.operand+" as varchar) = ''")
	}
	return t
}

// All selects all partitions. Package filter has no constants.
func (all Terms) All() string { return fmt.Sprintf("%s is null or %[1]s is not null", all[0].operand) }

// Exactly selects some directories, with a list of the last column's values for each directory above it.
func (all Terms) Exactly(dirs []string) string {
	below := map[string][]string{}
	for _, dir := range dirs {
		below[path.Dir(dir)] = append(below[path.Dir(dir)], dir)
	}
	var tests []string
	for _, parent := range slices.Sorted(maps.Keys(below)) {
		test := all.eachColumn(below[parent], func(values []string) string {
			if len(values) == 1 {
				return " = " + values[0]
			}
			return " in (" + strings.Join(values, ", ") + ")"
		})
		if test != "" {
			tests = append(tests, test)
		}
	}
	return cmp.Or(strings.Join(tests, " or "), fmt.Sprintf("%s is null and %[1]s is not null", all[0].operand))
}

// First is Exactly for the first n directories, as many as fit into maxBytes.
func (all Terms) First(dirs []string, maxBytes int) (_ string, n int) {
	n = sort.Search(len(dirs), func(i int) bool { return len(all.Exactly(dirs[:i+1])) > maxBytes })
	return all.Exactly(dirs[:n]), n
}

// Around has a range for each column of some directories. It takes the order of the texts for that of the values, so
// the caller checks what it selects.
func (all Terms) Around(dirs []string) string {
	return all.eachColumn(dirs, func(values []string) string {
		return " between " + values[0] + " and " + values[len(values)-1]
	})
}

// eachColumn compares each column with its values in some directories; "" if no row can be in them. compare gets the
// different literals in order, and returns the operator with its operands.
func (all Terms) eachColumn(dirs []string, compare func(values []string) string) string {
	values, hasNull := make([][]string, len(all)), make([]bool, len(all))
	for _, dir := range dirs {
		i := 0
		for name := range strings.SplitSeq(dir, "/") {
			_, text, null, ok := hive.ParseDir(name)
			if !ok || i == len(all) {
				continue
			}
			if null {
				hasNull[i] = true
			} else if literal, ok := all[i].literal(text); ok {
				values[i] = append(values[i], literal)
			}
			i++
		}
	}
	columns := make([]string, len(all))
	for i, t := range all {
		var tests []string
		if len(values[i]) > 0 {
			tests = []string{t.operand + compare(slices.Compact(slices.Sorted(slices.Values(values[i]))))}
		}
		if hasNull[i] {
			tests = append(tests, t.isNull...)
		}
		switch len(tests) {
		case 0:
			return ""
		case 1:
			columns[i] = tests[0]
		default:
			columns[i] = "(" + strings.Join(tests, " or ") + ")"
		}
	}
	return strings.Join(columns, " and ")
}
