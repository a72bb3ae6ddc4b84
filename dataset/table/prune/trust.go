package prune

import (
	"path"
	"slices"

	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/uuidtext"
)

// maxIntegerDigits is the precision up to which Polars stores a decimal as an integer, whose bounds are right.
const maxIntegerDigits = 18

// engineName matches the names that Sluice, Spark, delta-rs and the libraries of Iceberg give to the files of tables.
var engineName = lazy.Regexp(`(part-\d+|\d{5}-\d+)-` + uuidtext.Pattern)

// trustsBounds reports whether the bounds that a table records for a type in a file can exclude that file.
//
// A file that was added to a table brings the bounds of its footer along, and those of Polars can be wrong for wide
// decimals. Only the footer names the writer, so it decides. Files of the table's own engines are exempt, because a
// key of such a type would otherwise make each upsert open all of them.
func trustsBounds(t table.Type, f *table.File) bool {
	if t.Kind == table.Decimal && t.Precision > maxIntegerDigits {
		return engineName().MatchString(path.Base(f.Location))
	}
	return t.Kind != table.UUID // writers differ in its order
}

// timeKinds are the types whose statistics spare a delete the reading of a file, so that retention is cheap.
var timeKinds = []table.Kind{table.Date, table.Time, table.Timestamp, table.TimestampTZ, table.TimestampNS,
	table.TimestampTZNS}

// AllMatch returns the test whether the partition of a file, and what the table records about its dates and times,
// prove that a condition holds for all of its rows.
func AllMatch(s *table.Snapshot, where *filter.Expr) (func(*table.File) bool, error) {
	holds, err := statsTest(s, where, s.AllFields(), (*filter.Filter).TakesAll)
	return func(f *table.File) bool {
		partition := rangeOf(f)
		ofPartition := func(leaf *table.Field) filter.Stats { return ofPartitions(s, partition, leaf) }
		return holds(ofPartition) || holds(func(leaf *table.Field) filter.Stats {
			if own := ofFile(s, f, leaf); own.Min != nil && slices.Contains(timeKinds, leaf.Type.Kind) {
				return own
			}
			return ofPartition(leaf)
		})
	}, err
}
