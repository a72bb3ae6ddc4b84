package tableschema

import (
	"cmp"
	"fmt"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/model"
)

// deltaNames has the kinds whose names in Delta differ from those in Iceberg.
var deltaNames = map[table.Kind]string{
	table.Int: "integer", table.Timestamp: "timestamp_ntz", table.TimestampTZ: "timestamp", table.List: "array",
}

// TypeName returns the name of a type in the schemas of a format, without the fields that it contains.
func TypeName(t table.Type, format model.TableFormat) string {
	switch {
	case t.Kind == table.Decimal:
		return fmt.Sprintf("decimal(%d,%d)", t.Precision, t.Scale)
	case t.Kind == table.Fixed:
		return fmt.Sprintf("fixed[%d]", t.Length)
	case format == model.TableDelta:
		return cmp.Or(deltaNames[t.Kind], string(t.Kind))
	}
	return string(t.Kind)
}
