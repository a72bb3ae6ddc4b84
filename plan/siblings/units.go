package siblings

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/model"
)

// keepTimes corrects a difference between numbers and times. Text stores both, but the times would lose their type and
// the numbers would stay numbers. It reports whether the output is to be read with the unit of the other part.
func (c *comparison) keepTimes(d *difference) bool {
	isNumber := func(typ string) bool { return typ == "bigint" || typ == "int" || typ == "integer" || typ == "double" }
	isTime := func(typ string) bool { return typ == "date" || strings.HasPrefix(typ, "time") }
	counts := isNumber(d.own) && isTime(d.other)
	mixed := counts || (isTime(d.own) && isNumber(d.other))
	if d.common != "string" || !mixed {
		return false
	}
	d.common = ""
	for _, option := range c.other.Forms.Types {
		name, typ := model.CutType(option)
		if _, unit := model.CutUnit(option); counts && name == d.column && unit > 0 {
			typ = model.WithUnit(typ, unit)
			d.adapted, d.common = typ, typ
			d.fits, d.fromText = true, true
			return true
		}
	}
	return false
}

// unitWarnings returns a warning for each column of numbers for which both parts declare different units.
func (c *comparison) unitWarnings() (warnings []string) {
	own := c.schema.Declared.AddTo(model.Forms{}, model.Forms{}).Declared
	for _, path := range slices.Sorted(maps.Keys(own)) {
		other, _ := declared.Find(c.other.Forms.Declared, path)
		if a, b := declared.UnitOf(own[path]), declared.UnitOf(other); a != b && a.Step > 0 && b.Step > 0 {
			warnings = append(warnings, fmt.Sprintf("warning: column %q has %s in the output, but %s in %s: readers of "+
				"all partitions mix these numbers; write all partitions from their inputs with one --type for this column",
				path, a, b, c.other.dir))
		}
	}
	return warnings
}
