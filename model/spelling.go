package model

import (
	"cmp"
	"strings"

	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/timezone"
)

// Users quote names as they do in conditions. Plans and datasets have the plain spelling of a term, in which a quote is
// a part of the name. Only a plan can choose between the two readings, because a column with the typed name wins.

// QuotedName is a regular expression for a name in double quotes or backticks. Two quotes in a row stand for one.
const QuotedName = "(?:\"(?:[^\"]|\"\")+\"|`(?:[^`]|``)+`)"

var (
	quotedNames     = lazy.Regexp(QuotedName)
	quotedWhole     = lazy.Regexp(`^` + QuotedName + `$`)
	quotedType      = lazy.Regexp(`(?s)^(` + QuotedName + `)(=.*)$`)
	quotedTransform = lazy.Regexp(`^(\w+\[\d+\])\((` + QuotedName + `)\)$`)
	transformCall   = lazy.Regexp(`(?i)^(bucket|truncate)\s*\(\s*(?:(\d+)\s*,\s*(.+?)|(.+?)\s*,\s*(\d+))\s*\)$`)
)

// PlainName removes the quotes of a term that is one quoted name.
func PlainName(term string) string {
	if quotedWhole().MatchString(term) {
		return UnquoteName(term)
	}
	return term
}

// PlainType removes the quotes of the column in COLUMN=TYPE. quoted is that name with its quotes, if it has some.
func PlainType(option string) (plain, quoted string) {
	if m := quotedType().FindStringSubmatch(option); m != nil {
		return UnquoteName(m[1]) + m[2], m[1]
	}
	return option, ""
}

// PlainPartition returns the plain spelling of an element of PartitionBy: day(ts) for day("ts"), date(ts) and ts::date.
// literal is the column of the function if the element itself is taken for a plain spelling.
func PlainPartition(term string) (plain, literal string) {
	if m := quotedTransform().FindStringSubmatch(term); m != nil {
		return m[1] + "(" + UnquoteName(m[2]) + ")", m[2]
	}
	if plain, ok := plainTransform(term); ok {
		return plain, ""
	}
	typed, _ := ParseTimePart(term)
	part, isCall := parseCall(term)
	if !isCall || !typed.Plain() || strings.HasPrefix(strings.ToLower(term), "dayofmonth") { // a number needs a name
		return PlainName(term), ""
	}
	if _, err := timezone.Load(cmp.Or(part.Zone, "UTC")); err != nil { // such as a pattern in to_date
		return term, ""
	}
	part.Number = false
	return part.String(), typed.Column
}

// plainTransform returns bucket[4](id) for Spark's bucket(4, id) and Trino's bucket(id, 4), and so for truncate.
func plainTransform(term string) (plain string, ok bool) {
	m := transformCall().FindStringSubmatch(term)
	if m == nil {
		return "", false
	}
	return strings.ToLower(m[1]) + "[" + m[2] + m[5] + "](" + PlainName(m[3]+m[4]) + ")", true
}
