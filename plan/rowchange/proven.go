package rowchange

import (
	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/table/prune"
)

func (d *plainFiles) proven(*filter.Expr) (map[string]bool, error) { return nil, nil }

func (d *tableFiles) proven(where *filter.Expr) (map[string]bool, error) {
	allMatch, err := prune.AllMatch(d.snapshot, where)
	if err != nil {
		return nil, err
	}
	paths := map[string]bool{}
	for path, f := range d.entries {
		paths[path] = allMatch(f)
	}
	return paths, nil
}
