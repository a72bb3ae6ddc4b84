package names

import (
	"cmp"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/uuidtext"
)

// This file has the order of a feed, which decides the "later" row of a key, and which files wait for an unread one.

// IsLoad reports whether a file has the name that AWS DMS gives to the rows from before all changes.
func IsLoad(file string) bool { return strings.HasPrefix(path.Base(file), "LOAD") }

// Order returns a function that compares the places of two files in a feed: by their inputs, then with first loads
// first, and then by their paths with 9.csv before 10.csv, and 31-05-2024.csv before 01-06-2024.csv. The name alone
// makes a first load, since the columns of a file that is still being written are not known. It compares only files.
func Order(files []string, inputOf map[string]int) func(a, b string) int {
	keys := make(map[string]string, len(files))
	for file, dated := range withYearsFirst(files) {
		keys[file] = SortKey(dated)
	}
	return func(a, b string) int {
		return cmp.Or(cmp.Compare(inputOf[a], inputOf[b]), lists.TrueFirst(IsLoad(a), IsLoad(b)),
			strings.Compare(keys[a], keys[b]), strings.Compare(a, b))
	}
}

var (
	sortedWord = lazy.Regexp(`(?i:` + uuidtext.Pattern + `)|[[:alnum:]]+`)
	// wideNumber matches the counters of a fixed width that have letters among their digits: positions in a log in
	// hexadecimal, ULIDs and UUIDs. Their runs of decimal digits mean nothing.
	wideNumber = lazy.Regexp(`^(?:(?:[[:xdigit:]]{8})+|0[0-9A-Z]{25}|.*-.*)$`)
	// download matches the number that a browser adds to a name that is taken.
	download = lazy.Regexp(` ?\(([0-9]+)\)\.`)
)

// SortKey returns a text that sorts like a path in which numbers are compared by their values.
func SortKey(file string) string {
	number := func(n string) string {
		n = strings.TrimLeft(n, "0")
		return "0" + string(rune(len(n))) + n
	}
	file = download().ReplaceAllString(file, "/$1.") // the slash follows the dot of the name without a number
	return sortedWord().ReplaceAllStringFunc(file, func(w string) string {
		if wideNumber().MatchString(w) {
			return number(strings.ReplaceAll(w, "-", ""))
		}
		return digits().ReplaceAllStringFunc(w, number)
	})
}

var (
	// yearLast matches a date such as 31-05-2024, 5.31.2024 or 31052024.
	yearLast = lazy.Regexp(`(^|\D)(?:([0-3]?\d)[-_.]([0-3]?\d)[-_.]|([0-3]\d)([0-3]\d))((?:19|20)\d\d)(\D|$)`)
	// yearFirst keeps the time in 2024-05-31-1930 from counting as a year.
	yearFirst = lazy.Regexp(`(19|20)\d\d[-_.]\d\d?[-_.]\d\d?[-_.](19|20)\d\d`)
)

// HasYearLast reports whether a path has a date that ends with its year. Its day may be mistaken for the month.
func HasYearLast(file string) bool {
	return yearLast().MatchString(file) && !yearFirst().MatchString(file)
}

// withYearsFirst maps each path to one whose date sorts by age, if all paths that differ from it only in digits have
// their year last. The month is taken to precede the day, unless one of them rules that out.
func withYearsFirst(files []string) map[string]string {
	const monthFirst, dayFirst = "$1$6-$2$4-$3$5$7", "$1$6-$3$5-$2$4$7"
	forms := map[string]string{}
	for _, file := range files {
		series := WithoutDigits(file)
		form, seen := forms[series]
		if (seen && form == "") || !HasYearLast(file) {
			forms[series] = ""
		} else if m := yearLast().FindStringSubmatch(file); len(m[2]+m[4]) == 2 && m[2]+m[4] > "12" {
			forms[series] = dayFirst
		} else {
			forms[series] = cmp.Or(form, monthFirst)
		}
	}
	dated := make(map[string]string, len(files))
	for _, file := range files {
		dated[file] = file
		if form := forms[WithoutDigits(file)]; form != "" {
			dated[file] = yearLast().ReplaceAllString(file, form)
		}
	}
	return dated
}

// counter matches a number, or a date that begins with its year, together with the numbers that follow it.
var counter = lazy.Regexp(`((?:19|20)\d\d(?:[-_./]?|/month=)[01]\d(?:(?:[-_./:T ]?|/day=|/hour=)\d+)*)|\d+`)

// CountsUp reports whether two paths that differ only in digits prove their order: they differ in one number or
// time, which is greater in the second. With two numbers, or with a date such as 31052024, their arrival is the better
// evidence.
func CountsUp(first, second string) bool {
	a, b := counter().FindAllString(first, -1), counter().FindAllString(second, -1)
	if len(a) != len(b) {
		return false
	}
	differing := lists.Filter(lists.Indexes(len(a)), func(i int) bool { return a[i] != b[i] })
	return len(differing) == 1 && !endsWithYear(a[differing[0]]) && SortKey(first) < SortKey(second)
}

// HasLaterDate reports whether the first difference of two paths that differ only in digits is a date, which is later
// in the second.
func HasLaterDate(first, second string) bool {
	a, b := counter().FindAllStringSubmatch(first, -1), counter().FindAllStringSubmatch(second, -1)
	for i := range min(len(a), len(b)) {
		if a[i][0] != b[i][0] {
			return a[i][1] != "" && SortKey(a[i][1]) < SortKey(b[i][1])
		}
	}
	return false
}

// endsWithYear reports whether a number can be a date that does not sort by its age.
func endsWithYear(number string) bool {
	return slices.ContainsFunc([]string{"02012006", "01022006", "020106", "010206"}, func(layout string) bool {
		_, err := time.Parse(layout, number)
		return err == nil
	})
}
