package layout

import (
	"slices"

	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/timezone"
	"github.com/sluice-engine/sluice/model"
)

// timeWithZone matches a time in a condition that ends with the name of a zone.
var timeWithZone = lazy.Regexp(`'\d{4}-\d\d-\d\d[^']* ([A-Za-z][\w/+-]*)'`)

// Zones returns the time zones on whose rules the partitions or the conditions of a job depend.
func Zones(c *model.JobConf) (names []string) {
	for _, text := range timeParts(c) {
		part, _ := model.ParseTimePart(text)
		names = append(names, part.Zone)
	}
	for _, where := range []string{c.Where, c.Spec.Where, c.Spec.ReplaceWhere, c.Spec.DeleteWhere} {
		for _, match := range timeWithZone().FindAllStringSubmatch(where, -1) {
			names = append(names, match[1])
		}
	}
	return slices.DeleteFunc(names, func(name string) bool { return !timezone.HasRules(name) })
}

// timeParts returns the terms of a job that can be a model.TimePart.
func timeParts(c *model.JobConf) []string {
	parts := slices.Concat(c.Partitioning.PartitionBy, c.Derived, c.Recomputed)
	if c.ToTable != nil {
		parts = append(parts, c.ToTable.Derived...)
	}
	return parts
}
