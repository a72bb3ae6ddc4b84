package names

import (
	"slices"
	"strconv"

	"github.com/sluice-engine/sluice/internal/lazy"
)

var (
	// numbered matches a word with a number that is too short for a date.
	numbered = lazy.Regexp(`^(\pL[\pL_ .-]*?)[_ .-]?0*(\d{1,5})$`)
	// deliveries matches words for the parts in which data arrives.
	deliveries = lazy.Regexp(`(?i)^(batch|part|chunk|run|load|shard|split|job|task|attempt)$`)
	// periods matches words for times, whose numbers are values.
	periods = lazy.Regexp(`(?i)^([yqmwdh]|kw|` + periodNames + `)$`)
)

// DirectoriesAreData reports whether the names of some sibling directories can be values of their rows. People make
// directories, and writers do not, so all names can but those that count deliveries, as batch1 and batch2 do. After an
// unknown word the numbers must count from 0 or 1 without a gap: those of shop17 and shop18 are values.
func DirectoriesAreData(dirs []string) bool {
	if len(dirs) < 2 {
		return false
	}
	word := ""
	var numbers []int
	for _, name := range dirs {
		m := numbered().FindStringSubmatch(name)
		if m == nil || (word != "" && m[1] != word) {
			return true
		}
		n, _ := strconv.Atoi(m[2]) // the pattern permits only numbers that fit
		word, numbers = m[1], append(numbers, n)
	}
	first, last := slices.Min(numbers), slices.Max(numbers)
	counts := first <= 1 && last-first == len(numbers)-1
	return !deliveries().MatchString(word) && (!counts || periods().MatchString(word))
}
