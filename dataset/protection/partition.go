package protection

import (
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/model"
)

// namesOf returns the directories in a relative path.
func namesOf(dir string) []string {
	return slices.DeleteFunc(strings.Split(dir, "/"), func(name string) bool { return name == "" || name == "." })
}

// columnOf returns the partition column that a directory names, or "".
func columnOf(name string) string {
	column, _, _, _ := hive.ParseDir(name)
	return column
}

// canonical returns the same text for all spellings of a directory, such as month=3 and month=03.
func canonical(name string) string {
	column, value, _, ok := hive.ParseDir(name)
	if !ok {
		return name
	}
	_, value = hive.Meaning(value)
	return column + "=" + strconv.Quote(value)
}

// selected returns the part of a partition's path that determines its protection.
func selected(k *model.KeptKeys, partition string) string {
	var parts []string
	for _, name := range namesOf(partition) {
		if k.WholePath || slices.Contains(k.By, columnOf(name)) {
			parts = append(parts, canonical(name))
		}
	}
	if !k.WholePath { // a job can change the order of the columns
		slices.Sort(parts)
	}
	return strings.Join(parts, "/")
}

var (
	timeColumn = lazy.Regexp(`(?i)(^|_)(year|quarter|month|week|day|hour|minute|date|dt|ds|time|ts)$`)
	timeValue  = lazy.Regexp(`^\d{4}-(0[1-9]|1[0-2])($|-\d\d)`)
)

// isTime reports whether a directory names a time. Keys belong to tenants or teams, and time passes for all of them.
func isTime(name string) bool {
	column, value, _, ok := hive.ParseDir(name)
	return ok && (timeColumn().MatchString(column) || timeValue().MatchString(value))
}
