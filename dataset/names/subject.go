package names

import (
	"slices"
	"strings"
	"unicode"

	"github.com/sluice-engine/sluice/internal/lazy"
)

var (
	// valueName matches numbers, dates and their parts.
	valueName = lazy.Regexp(`(?i)^(\d[thz]?|[-+_.: ]|%3a|[qw]\d|` + monthNames + `)+$`)
	// plainWord matches the words in names of files that say nothing about their kind of rows.
	plainWord = lazy.Regexp(`^(part|data|file|batch|chunk|tid|old|new|before|after|first|second|` +
		`legacy|current|latest|previous|backfill|` +
		`(mon|tues|wednes|thurs|fri|satur|sun)day|parquet|parq|pq|csv|(nd)?json|arrow|snappy|zstd?|gz|gzip|lz|raw)$`)
	longHash = lazy.Regexp(`[0-9a-f]{16,}`)
)

// IsValue reports whether the name of a directory is a number, a date or a part of one. Such directories divide one
// dataset, and others can each be one.
func IsValue(dir string) bool { return valueName().MatchString(dir) }

// Subject returns the words in the name of a file that can name a table: orders for orders-2024-may.parquet.
func Subject(name string) string {
	name = strings.ToLower(name)
	if strings.HasPrefix(name, "part-") { // most files of large datasets, which are spared the patterns
		return ""
	}
	name = longHash().ReplaceAllString(certainID().ReplaceAllString(name, " "), " ")
	words := strings.FieldsFunc(name, func(r rune) bool { return !unicode.IsLetter(r) })
	return strings.Join(slices.DeleteFunc(words, func(word string) bool {
		return plainWord().MatchString(word) || IsValue(word)
	}), " ")
}

// WithoutDigits is equal for the paths that differ only in digits.
func WithoutDigits(file string) string {
	return strings.Join(strings.FieldsFunc(file, unicode.IsDigit), "")
}

// DifferOnlyInDigits reports whether two names have their numbers at the same places, and are equal otherwise:
// day9.csv and day10.csv, but not day.csv.
func DifferOnlyInDigits(a, b string) bool { return Shape(a) == Shape(b) }

// Shape returns a name with 0 for each number. It is equal for the names that DifferOnlyInDigits.
func Shape(name string) string { return digits().ReplaceAllString(name, "0") }
