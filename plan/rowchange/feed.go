package rowchange

import (
	"context"
	"strconv"
	"strings"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// This file finds the deletes of a change feed that would be lost without a word.

// refuseMisspelledMark refuses an upsert whose condition for deletes has probably a wrong name, since it would store
// each delete as a row. An output without rows gets its first load, which may well lack the column.
func (p *planner) refuseMisspelledMark(ctx context.Context) error {
	m := p.survey.Schema.Misspelled
	if m == nil || !hasStoredRows(p.survey) {
		return nil
	}
	if table, ok := p.datasetOf(p.survey.Schema.Dataset).(*tableFiles); ok { // a snapshot can be empty
		if files, err := table.choose(ctx, ""); err != nil || len(files) == 0 {
			return staleIfChanged(err)
		}
	}
	return model.Failf(model.ReasonUser, "delete_where: the input has no column %q, so its deletes would be stored as "+
		"rows: did you mean %q? If these files have no deletes, load them without --delete-where", m.Name, m.Near)
}

// warnOfMissed warns of the deletes that find no row, and lack a part of their key.
func (o *outcome) warnOfMissed() {
	m := o.decided.Missed
	if m.Rows == 0 {
		return
	}
	o.note(model.CodeUnusedOption.Warningf("unique_by: no row is removed for %s with null in %s of the key, first in "+
		"%s: if deletes lack that value, take the column out of --unique-by, and remove their rows with "+
		"`sluice delete --matching`", model.NumberOf(m.Rows, "delete"),
		strings.Join(lists.Of(m.Columns, strconv.Quote), " or "), o.input.Chunks[m.Chunk].Path))
}
