package hive

import (
	"math/big"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/spark"
)

// Kind is a group of types that readers distinguish when they infer types from text.
type Kind string

// The kinds, as messages name them.
const (
	KindWhole     Kind = "whole numbers"
	KindFraction  Kind = "numbers with fractions"
	KindBoolean   Kind = "booleans"
	KindDate      Kind = "dates"
	KindTimestamp Kind = "timestamps"
	KindTime      Kind = "times of day"
	KindText      Kind = "text"
)

// Join returns the kind that has the values of both kinds. The empty kind has no values.
func (k Kind) Join(o Kind) Kind {
	k, o = min(k, o), max(k, o)
	switch {
	case k == "" || k == o:
		return o
	case k == KindFraction && o == KindWhole:
		return KindFraction
	case k == KindDate && o == KindTimestamp:
		return KindTimestamp
	}
	return KindText
}

// Exponents have three digits at most, which is enough for doubles and limits the length of a canonical number.
var (
	wholeText    = regexp.MustCompile(`^[+-]?\d+$`)
	fractionText = regexp.MustCompile(`^[+-]?(\d+\.?\d*|\.\d+)([eE][+-]?\d{1,3})?$`)
)

// timestampLayouts are the forms of timestamps with a space after the date. Seconds may have a fraction.
var timestampLayouts = []string{
	time.DateTime, time.DateTime + "Z07:00", time.DateTime + "Z0700", time.DateTime + "Z07", "2006-01-02 15:04",
}

// Meaning returns the kind of the value in a directory name, and a text that is equal for all spellings of this value.
// Programs spell differently: 1, 01 and 1.0; true and True; a date and its midnight. NULL, which DuckDB writes, has the
// empty kind and the empty text.
func Meaning(text string) (kind Kind, canonical string) {
	switch lower := strings.ToLower(text); lower {
	case "", "null":
		return "", ""
	case "true", "false":
		return KindBoolean, lower
	case "nan":
		return KindFraction, "NaN"
	case "inf", "infinity":
		return KindFraction, "Infinity"
	case "-inf", "-infinity":
		return KindFraction, "-Infinity"
	}
	switch {
	case wholeText.MatchString(text):
		return KindWhole, canonicalNumber(text)
	case fractionText.MatchString(text):
		return KindFraction, canonicalNumber(text)
	}
	const fraction = ".999999999"
	if t, err := time.Parse(time.DateOnly, text); err == nil {
		return KindDate, t.Format(time.DateTime)
	}
	if t, err := time.Parse(time.TimeOnly, text); err == nil {
		return KindTime, t.Format(time.TimeOnly + fraction)
	}
	for _, layout := range timestampLayouts {
		if t, err := time.Parse(layout, strings.Replace(text, "T", " ", 1)); err == nil {
			return KindTimestamp, t.UTC().Format(time.DateTime + fraction)
		}
	}
	return KindText, text
}

// canonicalNumber returns a number without an exponent and without needless zeros. -0.0 keeps its sign, because it has
// a directory of its own.
func canonicalNumber(text string) string {
	x, ok := new(big.Rat).SetString(text)
	if !ok {
		return text
	}
	if x.Sign() == 0 && text[0] == '-' {
		return "-0"
	}
	digits, _ := x.FloatPrec()
	return x.FloatString(digits)
}

// Parse returns the value of a column for the text in a directory name, in any spelling that the column can store
// exactly.
func Parse(column *schema.Column, text string) ([]byte, error) {
	leaf, err := spark.NewLeaf(column)
	if err != nil {
		return nil, err
	}
	value, err := leaf.ParseString([]byte{}, text)
	if err == nil {
		return value, nil
	}
	_, canonical := Meaning(text)
	for _, other := range []string{canonical, strings.TrimSuffix(canonical, " 00:00:00")} {
		if value, again := leaf.ParseString([]byte{}, other); again == nil {
			return value, nil
		}
	}
	return nil, err
}

// ValueOf returns the value of a leaf for the text in a directory name. Unlike Parse, it accepts other spellings only
// for timestamps, so that 1.0 does not pass for a whole number.
func ValueOf(leaf *spark.Leaf, text string) ([]byte, error) {
	value, err := leaf.ParseString([]byte{}, text)
	if err == nil || leaf.TicksPerDay() <= 1 {
		return value, err
	}
	if kind, canonical := Meaning(text); kind == KindTimestamp {
		return leaf.ParseString([]byte{}, canonical)
	}
	return nil, err
}

// Spells reports whether a text is the name that a flat column gives to the directory of one of its values.
func Spells(column *schema.PrimitiveNode, text string) bool {
	leaf, err := spark.NewLeaf(schema.NewColumn(column, 1, 0))
	return err == nil && spells(leaf, text)
}

func spells(leaf *spark.Leaf, text string) bool {
	v, err := leaf.ParseString(nil, text)
	if err != nil {
		return false
	}
	back, err := leaf.AppendString(nil, v)
	return err == nil && string(back) == text
}

// OtherSpellings returns the sorted names of the directories in some paths whose values a flat column would give
// another name.
func OtherSpellings(relPaths []string, column *schema.PrimitiveNode) (names []string) {
	seen := map[string]bool{}
	for _, relPath := range relPaths {
		for name := range strings.SplitSeq(path.Dir(relPath), "/") {
			if seen[name] {
				continue
			}
			seen[name] = true
			of, text, null, ok := ParseDir(name)
			if !ok || null || of != column.Name() {
				continue
			}
			if own, err := Dir(of, []byte(text), false); err == nil && (own != name || !Spells(column, text)) {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return names
}
