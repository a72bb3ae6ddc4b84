package newfiles

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/internal/lists"
)

// maxConditionBytes limits the --where of a message.
const maxConditionBytes = 4 << 10

// conditionFor returns a --where that selects some directories of the output: exactly these if that is short enough,
// else a range around them, else all partitions. It is "" for an output without partitions.
func (p partitions) conditionFor(dirs []string) string {
	if len(p.names) == 0 {
		return ""
	}
	first := columnInCondition(p.names[0])
	if len(dirs) == 0 { // the expressions have no constants
		return first + " is null and " + first + " is not null"
	}
	for _, where := range []string{p.exactly(dirs), p.around(dirs)} {
		if s, err := p.selectorOf(where); err == nil && len(where) <= maxConditionBytes && s.hasAll(dirs) {
			return where
		}
	}
	return p.conditionForAll()
}

// conditionForAll returns a --where that selects all partitions; "" for an output without partitions.
func (p partitions) conditionForAll() string {
	if len(p.names) == 0 {
		return ""
	}
	first := columnInCondition(p.names[0])
	return first + " is null or " + first + " is not null"
}

// exactly returns a condition with a list of the last column's values for each directory above it.
func (p partitions) exactly(dirs []string) string {
	below := map[string][]string{}
	for _, dir := range dirs {
		below[path.Dir(dir)] = append(below[path.Dir(dir)], dir)
	}
	var terms []string
	for _, parent := range slices.Sorted(maps.Keys(below)) {
		terms = append(terms, p.eachColumn(below[parent], func(values []string) string {
			if len(values) == 1 {
				return " = " + values[0]
			}
			return " in (" + strings.Join(values, ", ") + ")"
		}))
	}
	return strings.Join(terms, " or ")
}

// around returns a condition with a range for each column. It takes the order of the texts for that of the values.
func (p partitions) around(dirs []string) string {
	return p.eachColumn(dirs, func(values []string) string {
		return " between " + values[0] + " and " + values[len(values)-1]
	})
}

// eachColumn returns a condition that compares each column with its values in some directories. compare gets the
// different values that are not null, in quotes and in order, and returns the operator with its operands.
func (p partitions) eachColumn(dirs []string, compare func(values []string) string) string {
	return strings.Join(lists.Of(p.names, func(name string) string {
		var values, tests []string
		hasNull := false
		for _, dir := range dirs {
			text, null, _ := hive.Value(dir+"/file", name)
			hasNull = hasNull || null
			if !null {
				values = append(values, "'"+strings.ReplaceAll(text, "'", "''")+"'")
			}
		}
		column := columnInCondition(name)
		if len(values) > 0 {
			tests = append(tests, column+compare(slices.Compact(slices.Sorted(slices.Values(values)))))
		}
		if hasNull {
			tests = append(tests, column+" is null")
		}
		if hasNull && nullIncludesEmpty(p.spec, p.column(name)) {
			tests = append(tests, column+" = ''")
		}
		if len(tests) == 1 {
			return tests[0]
		}
		return "(" + strings.Join(tests, " or ") + ")"
	}), " and ")
}

var (
	plainName = regexp.MustCompile(`^[A-Za-z_]\w*$`)
	keyword   = regexp.MustCompile(`(?i)^(and|or|not|in|is|between|null|true|false)$`)
)

// columnInCondition returns the name of a column, in quotes if it needs them.
func columnInCondition(name string) string {
	if plainName.MatchString(name) && !keyword.MatchString(name) {
		return name
	}
	return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
}
