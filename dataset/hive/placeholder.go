package hive

import (
	"slices"
	"time"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/model"
)

// A file without rows needs a directory for each partition column, too. Readers infer the type of the column from all
// names, so the placeholder must look like the values. The partition of null would not do: pyarrow and pandas refuse it
// if it is the only one, and pandas also next to others.
const (
	noText   = "empty"
	noNumber = "0"
	noPadded = "00"
	noOther  = "-1"
	noYear   = "1970"
	noDate   = "1970-01-01"
	noHour   = "1970-01-01-00"
)

// placeholders are in the order of preference.
var placeholders = []string{noText, noNumber, "0.0", "false", noDate, "1970-01-01 00:00:00", "00:00:00",
	"00000000-0000-0000-0000-000000000000", noPadded, noOther, noYear, noHour}

// IsPlaceholder reports whether the name of a directory has a value that Placeholder can return.
func IsPlaceholder(dir string) bool {
	_, value, null, ok := ParseDir(dir)
	return ok && (null || slices.Contains(placeholders, value))
}

// Placeholder returns a value that shows the type of a partition column and reveals no row; "" if only null fits. by is
// the column or its model.TimePart, and earlier are the values that its directories had.
func Placeholder(by string, column *schema.PrimitiveNode, earlier []string) string {
	fits := func(text string) bool {
		_, err := Parse(schema.NewColumn(column, 1, 0), text)
		return err == nil
	}
	if text := placeholderLike(by, earlier); text != "" && fits(text) {
		return text
	}
	if i := slices.IndexFunc(placeholders, func(text string) bool { return Spells(column, text) }); i >= 0 {
		return placeholders[i]
	}
	if fits("0.0") { // a decimal with more digits
		return "0.0"
	}
	return ""
}

// placeholderLike returns the placeholder for a part of a time or for some values, whose column can well be text.
func placeholderLike(by string, values []string) string {
	switch part, isPart := model.ParseTimePart(by); {
	case !isPart:
	case part.Unit == model.UnitYear:
		return noYear
	case part.Number:
		return noNumber
	case part.Unit == model.UnitHour:
		return noHour
	default:
		return noDate
	}
	var all Kind
	for _, v := range values {
		kind, _ := Meaning(v)
		all = all.Join(kind)
	}
	isPadded := func(v string) bool { return len(v) > 1 && v[0] == '0' }
	isHour := func(v string) bool { _, err := time.Parse("2006-01-02-15", v); return err == nil }
	switch {
	case all == KindWhole && slices.ContainsFunc(values, isPadded):
		return noPadded
	case all == KindWhole && (slices.Contains(values, noNumber) || slices.Equal(values, []string{noOther})):
		// 0 can be the id of a deleted person.
		return noOther
	case all == KindText && slices.ContainsFunc(values, isHour):
		return noHour
	}
	for _, text := range placeholders {
		if kind, _ := Meaning(text); kind == all {
			return text
		}
	}
	return ""
}
