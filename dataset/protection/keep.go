package protection

import (
	"maps"
	"slices"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// Rows describes where the rows of a job come from and go to.
type Rows struct {
	// OnlyStored states that the job writes no other rows than those of its files.
	OnlyStored bool
	// Anywhere states that they take the place of the files also if they go to other partitions.
	Anywhere bool
}

// Keep completes k with the protection of the objects that a job replaces. It returns nil if no new file can get any,
// and refuses files with two keys or different tags whose rows come together.
func Keep(k model.KeptKeys, files []File, rows Rows) (*model.KeptKeys, error) {
	values, err := valuesOf(&k, files)
	if err != nil {
		return nil, err
	}
	if rows.OnlyStored && len(files) > 0 {
		k, values = shortest(k, values, files)
	}
	if rows.OnlyStored || rows.Anywhere {
		k.OtherTags = string(sharedTags(lists.Filter(files, func(f File) bool { return f.Role != Stays })))
	}
	for _, dir := range slices.Sorted(maps.Keys(values)) {
		if rule := values[dir].Key; rule.Key != "" {
			rule.Dir = dir
			k.Partitions = append(k.Partitions, rule)
		}
		if tags := string(values[dir].Tags); tags != k.OtherTags {
			k.Tags = append(k.Tags, model.KeptTags{Dir: dir, Tags: tags})
		}
	}
	if len(k.Partitions)+len(k.Tags) == 0 && k.OtherTags == "" && k.Search == "" {
		return nil, nil
	}
	return &k, nil
}

// Groups returns the positions of the files whose places the same new files take, by the result of selected.
func Groups(k *model.KeptKeys, files []File) map[string][]int {
	groups, dirs := map[string][]int{}, map[string]string{}
	for i, f := range files {
		dir, known := dirs[f.Partition]
		if !known {
			dir = selected(k, f.Partition)
			dirs[f.Partition] = dir
		}
		groups[dir] = append(groups[dir], i)
	}
	return groups
}

// valuesOf returns the protection that each partition gets.
func valuesOf(k *model.KeptKeys, files []File) (values map[string]Value, err error) {
	values = map[string]Value{}
	groups := Groups(k, files)
	for _, dir := range slices.Sorted(maps.Keys(groups)) {
		if values[dir], err = ofPartition(lists.Of(groups[dir], func(i int) File { return files[i] })); err != nil {
			return nil, err
		}
	}
	return values, nil
}

// shortest returns the same values for fewer partitions, if no column or a single one determines them. Each task gets
// the list, which would otherwise have each day of each tenant.
func shortest(k model.KeptKeys, values map[string]Value, files []File) (model.KeptKeys, map[string]Value) {
	byPartition := map[string]Value{}
	for _, f := range files {
		if _, known := byPartition[f.Partition]; !known {
			byPartition[f.Partition] = values[selected(&k, f.Partition)]
		}
	}
	tries := []model.KeptKeys{{}}
	for _, column := range hive.Names(files[0].Partition + "/") {
		if k.WholePath || slices.Contains(k.By, column) {
			tries = append(tries, model.KeptKeys{By: []string{column}, Search: k.Search})
		}
	}
	for _, try := range tries {
		if fewer, ok := determined(&try, byPartition); ok {
			return try, fewer
		}
	}
	return k, values
}

// determined is valuesOf for partitions that must keep exactly their values.
func determined(k *model.KeptKeys, byPartition map[string]Value) (_ map[string]Value, ok bool) {
	values := map[string]Value{}
	for partition, v := range byPartition {
		dir := selected(k, partition)
		if other, known := values[dir]; known && other != v {
			return nil, false
		}
		values[dir] = v
	}
	return values, true
}
