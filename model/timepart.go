package model

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/timezone"
)

// TimePart is a column of PartitionBy that is computed from a timestamp column. With a name, the functions have the
// results that they have in SQL:
//
//	day(ts)                                    ts_day=2024-05-17, and so for year, month and hour
//	day(ts) as d                               d=17, and so for year, month and hour
//	date(ts) as d                              d=2024-05-17
//	date_trunc('month', ts) as m               m=2024-05-01
//	day(ts at time zone 'Europe/Berlin')       each of them in a time zone
type TimePart struct {
	Unit   string // one of TimeUnits
	Column string
	// Name is that of the directories; "" means Column and Unit, as in ts_day.
	Name string
	// Number states that the value is the number of the unit in the next larger one, such as the day of the month.
	// Otherwise it identifies the whole period. It is never set for years, for which both are the same.
	Number bool
	// Zone is the time zone in which the unit is taken; "" means UTC.
	Zone string
}

// The units of a TimePart.
const (
	UnitYear  = "year"
	UnitMonth = "month"
	UnitDay   = "day"
	UnitHour  = "hour"
)

// TimeUnits are the units of a TimePart, from the longest to the shortest.
var TimeUnits = []string{UnitYear, UnitMonth, UnitDay, UnitHour}

var (
	callText  = lazy.Regexp(`(?i)^(\w+)\s*\(\s*(.+?)\s*\)$`)
	truncText = lazy.Regexp(`(?i)^'(month|day)'\s*,\s*(.+)$`)
	castText  = lazy.Regexp(`(?i)^(?:cast\s*\(\s*(.+?)\s+as\s+date\s*\)|(.+?)\s*::\s*date)$`)
	zoneText  = lazy.Regexp(`(?i)^(.+?)(?:\s+at\s+time\s+zone\s+|\s*,\s*)'([^']+)'$`)
	// patternText finds the year in a pattern for dates, which Spark's to_date has in the place of the zone.
	patternText = lazy.Regexp(`(?i)yy|%y`)
)

// ParseTimePart parses an element of PartitionBy. ok is false for the name of a column. Without a name or a zone, all
// text in the parentheses is the column, because descriptions have that spelling; see PlainPartition.
func ParseTimePart(text string) (p TimePart, ok bool) {
	if !strings.Contains(text, "(") && !strings.Contains(text, "::") {
		return TimePart{}, false
	}
	if call, name, isNamed := cutAlias(text); isNamed {
		if named, isPart := parseCall(call); isPart {
			named.Name = name
			return named, true
		}
	}
	unit, rest, _ := strings.Cut(text, "(")
	argument, closed := strings.CutSuffix(rest, ")")
	if !closed || argument == "" || !slices.Contains(TimeUnits, unit) {
		return TimePart{}, false
	}
	p = TimePart{Unit: unit, Column: argument}
	if m := zoneText().FindStringSubmatch(argument); m != nil {
		p.Column, p.Zone = UnquoteName(m[1]), m[2]
	}
	return p, true
}

// parseCall parses a function of SQL, such as the text before "as".
func parseCall(text string) (p TimePart, ok bool) {
	var function, argument string
	if m := castText().FindStringSubmatch(text); m != nil {
		function, argument = "date", m[1]+m[2]
	} else if m := callText().FindStringSubmatch(text); m != nil {
		function, argument = strings.ToLower(m[1]), m[2]
	}
	switch trunc := truncText().FindStringSubmatch(argument); {
	case slices.Contains(TimeUnits, function):
		p.Unit, p.Number = function, function != UnitYear
	case slices.Contains(TimeUnits, strings.TrimSuffix(function, "s")): // as Spark names the transforms of a table
		p.Unit = strings.TrimSuffix(function, "s")
	case function == "dayofmonth":
		p.Unit, p.Number = UnitDay, true
	case function == "date", function == "to_date":
		p.Unit = UnitDay
	case function == "date_trunc" && trunc != nil:
		p.Unit, argument = strings.ToLower(trunc[1]), trunc[2]
	default:
		return p, false
	}
	if strings.HasPrefix(argument, "(") && strings.HasSuffix(argument, ")") {
		argument = argument[1 : len(argument)-1]
	}
	if m := zoneText().FindStringSubmatch(argument); m != nil {
		argument, p.Zone = m[1], m[2]
	}
	p.Column = UnquoteName(argument)
	return p, true
}

// String returns the element of PartitionBy. Descriptions store it, so the spelling is durable.
func (p TimePart) String() string {
	text := p.with(p.Column)
	if parsed, _ := ParseTimePart(text); parsed.Column == p.Column {
		return text
	}
	if p.Plain() { // only a zone lets it have quotes
		p.Zone = "UTC"
		return p.String()
	}
	return p.with(inQuotes(p.Column))
}

// with returns the element of PartitionBy with a spelling of its column.
func (p TimePart) with(argument string) string {
	if p.Zone != "" {
		argument += " at time zone '" + p.Zone + "'"
	}
	switch {
	case p.Name == "":
		return p.Unit + "(" + argument + ")"
	case p.Number || p.Unit == UnitYear:
		return p.Unit + "(" + argument + ") as " + quoteName(p.Name)
	case p.Unit == UnitDay:
		return "date(" + argument + ") as " + quoteName(p.Name)
	}
	return "date_trunc('" + p.Unit + "', " + argument + ") as " + quoteName(p.Name)
}

// Plain reports whether the part has neither a name nor a zone.
func (p TimePart) Plain() bool { return p.Name == "" && p.Zone == "" }

// InUTC reports whether the unit is taken in UTC.
func (p TimePart) InUTC() bool { return timezone.IsUTC(p.Zone) }

// Same reports whether two parts give every row the same directory.
func (p TimePart) Same(o TimePart) bool {
	sameZone := p.Zone == o.Zone || (p.InUTC() && o.InUTC())
	return p.Unit == o.Unit && p.Number == o.Number && sameZone && strings.EqualFold(p.Column, o.Column) &&
		strings.EqualFold(p.Directory(), o.Directory())
}

// Directory is the name of the column in directory names: ts_day=2024-05-01.
func (p TimePart) Directory() string { return cmp.Or(p.Name, p.Column+"_"+p.Unit) }

// Type returns the type that readers infer for the directories: int, date or string.
func (p TimePart) Type() string {
	switch {
	case p.Number || p.Unit == UnitYear:
		return "int"
	case p.Unit == UnitHour:
		return "string"
	}
	return "date"
}

// IsExtendedPart reports whether an element of PartitionBy is a TimePart with a name or a zone.
func IsExtendedPart(text string) bool {
	p, ok := ParseTimePart(text)
	return ok && !p.Plain()
}

// DirectoryColumn returns the name that a column of PartitionBy has in directory names.
func DirectoryColumn(name string) string {
	if p, ok := ParseTimePart(name); ok {
		return p.Directory()
	}
	column, _ := cutNullIf(name)
	return column
}

// DirectoryColumns is DirectoryColumn for several columns.
func DirectoryColumns(names []string) []string { return lists.Of(names, DirectoryColumn) }

// normalizeTimeParts gives each part with a name or a zone one spelling. It first joins the elements into which a flag
// has split a part with a comma.
func normalizeTimeParts(partitionBy []string) []string {
	var out []string
	for i := 0; i < len(partitionBy); i++ {
		text := partitionBy[i]
		for end := i + 1; end < len(partitionBy) && isOpen(strings.Join(partitionBy[i:end], ",")); end++ {
			if joined := strings.Join(partitionBy[i:end+1], ","); !isOpen(joined) && mayHaveComma(joined) {
				text, i = joined, end
				break
			}
		}
		out = append(out, text)
	}
	out = trimTerms(out, IsExtendedPart)
	for i, text := range out {
		if p, ok := ParseTimePart(strings.TrimSpace(text)); ok {
			out[i] = p.String()
		}
	}
	return out
}

// mayHaveComma reports whether an element of PartitionBy is a call that can have several arguments.
func mayHaveComma(text string) bool {
	text = strings.TrimSpace(text)
	_, isNullIf := cutNullIf(text)
	_, isTransform := plainTransform(text)
	return isNullIf || isTransform || IsExtendedPart(text)
}

// isOpen reports whether a text has a parenthesis that is not closed.
func isOpen(text string) bool {
	text = quotedNames().ReplaceAllString(text, "")
	return strings.Count(text, "(") > strings.Count(text, ")")
}

// validateTimeParts refuses unknown zones, and two partition columns with one name.
func (s *JobSpec) validateTimeParts(bad func(field, format string, a ...any)) {
	names := DirectoryColumns(s.PartitionBy)
	for i, text := range s.PartitionBy {
		p, ok := ParseTimePart(text)
		if !ok || p.Plain() {
			continue
		}
		if _, err := timezone.Load(cmp.Or(p.Zone, "UTC")); err != nil && patternText().MatchString(p.Zone) {
			bad("partition_by", "the functions of this option take no pattern such as %q: read the column as a time with "+
				"--type and --date-format or --timestamp-format, or compute it with `sluice query`", p.Zone)
		} else if err != nil {
			bad("partition_by", "%v", err)
		}
		for k, other := range s.PartitionBy {
			if other != text && strings.EqualFold(names[k], names[i]) {
				bad("partition_by", "%s and %s both make directories named %s=...: choose another name", other, text, names[i])
				return
			}
		}
	}
}
