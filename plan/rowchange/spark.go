package rowchange

import (
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/timezone"
	"github.com/sluice-engine/sluice/model"
)

// This file handles the stored values that mean something else to Spark than their bytes show.

// compareAsSpark keeps a delete from removing rows that Spark would keep.
func (p *planner) compareAsSpark(where *filter.Expr, columns *schema.Schema, found *stored) error {
	bound, err := where.Bind(columns)
	if err != nil {
		return err
	}
	if bound.ComparesTextNumbers() {
		p.note(model.CodeColumnType.Note("where: text is compared with a number, so a text that is no number " +
			"counts as null, as in Spark; write the number in quotes to compare texts"))
	}
	return where.CheckPadded(found.declared)
}

// warnOfCharKeys adds a warning for each column of the option matching whose stored values are padded.
func (p *planner) warnOfCharKeys(key []string, found *stored) {
	for _, name := range key {
		if n := found.declared.CharLength(name); n > 0 {
			p.note(model.CodeColumnType.Warningf("matching: column %q is CHAR(%d), so a shorter key matches only "+
				"if you pad it with spaces to that length", name, n))
		}
	}
}

// checkZonesOfKey refuses to compare instants with the names of directories whose time zone is not known.
func (p *planner) checkZonesOfKey(key *schema.Schema) error {
	if zone := p.job.WriterTimeZone; zone != "" && timezone.IsUTC(zone) {
		return nil
	}
	for _, column := range parquet.Leaves(key) {
		if !filter.IsInstant(column) {
			continue
		}
		if example := p.survey.Schema.Dataset.LocalTimeIn(column.Name()); example != "" {
			return model.Failf(model.ReasonUser, "unique_by: the directories of column %q in %s have times without a "+
				"time zone, such as %q, so a key could get a second row: if they are in UTC, pass --writer-time-zone UTC; "+
				"otherwise give the new rows the same local times, without a zone",
				column.Name(), p.job.Out, model.Value(example))
		}
	}
	return nil
}
