package rowchange

import (
	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/prune"
)

// proving returns a selector that also adds to proven the files in which, by what the table records, all rows match a
// condition. A format may drop the statistics of a file once it is selected, so they cannot be asked afterwards.
func proving(selector table.Selector, where string, proven map[string]bool) table.Selector {
	return func(s *table.Snapshot) (table.Selection, error) {
		selection, err := selector(s)
		if err != nil {
			return selection, err
		}
		expr, err := filter.Parse(where)
		if err != nil {
			return selection, err
		}
		allMatch, err := prune.AllMatch(s, expr)
		needs := selection.Needs
		selection.Needs = func(f *table.File) bool {
			needed := needs(f)
			if needed && allMatch(f) {
				proven[f.Location] = true
			}
			return needed
		}
		return selection, err
	}
}
