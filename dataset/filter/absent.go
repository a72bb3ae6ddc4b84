package filter

import (
	"slices"
	"strings"
)

// DespiteAbsent returns a condition for a file that lacks some top-level columns. It selects the rows that a condition
// would select whatever its tests of these columns gave. The text is unchanged if no row can be selected only because
// they are null, or if Parse refuses it.
func DespiteAbsent(text string, columns []string) string {
	e, err := Parse(text)
	if err != nil {
		return text
	}
	var out strings.Builder
	copied := 0
	// All other tests of a null are unknown, and so select nothing.
	e.root.eachSelectingNull(true, func(n *node) {
		if !slices.Contains(columns, n.path[0]) {
			return
		}
		out.WriteString(text[copied:n.at])
		copied = n.at
		if strings.EqualFold(text[n.at:n.at+len("not")], "not") {
			copied += len("not")
		} else {
			out.WriteString("not ")
		}
	})
	return out.String() + text[copied:]
}
