package rowchange

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-engine/sluice/dataset/names"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// This file finds the deletes of a change feed that would be lost without a word.

// refuseUnknownMark refuses an upsert whose condition for deletes has a column that no file has ever had, since it
// would store each delete as a row. A first load may well lack the column: it goes into an output without rows, or is
// named so.
func (p *planner) refuseUnknownMark(ctx context.Context) error {
	m := p.survey.Schema.UnknownMark
	isChange := func(f layout.File) bool { return !f.Rewritten && !names.IsLoad(f.Path) }
	if m == nil || !hasStoredRows(p.survey) || !slices.ContainsFunc(p.survey.Files(), isChange) {
		return nil
	}
	if table, ok := p.datasetOf(p.survey.Schema.Dataset).(*tableFiles); ok { // a snapshot can be empty
		if files, err := table.choose(ctx, ""); err != nil || len(files) == 0 {
			return staleIfChanged(err)
		}
	}
	hint := "check its name."
	if m.Near != "" {
		hint = fmt.Sprintf("did you mean %q?", m.Near)
	}
	return model.Failf(model.ReasonUser, "delete_where: the input has no column %q, so its deletes would be stored as "+
		"rows: %s If these files have no deletes, load them without --delete-where", m.Name, hint)
}

// refuseMissed refuses the deletes that lack a part of their key, and find no row.
func (o *outcome) refuseMissed() error {
	m := o.decided.Missed
	if m.Rows == 0 {
		return nil
	}
	return model.Failf(model.ReasonUser, "unique_by: no row is found for %s with null in %s of the key, first in %s: "+
		"if deletes lack that value, take the column out of --unique-by; if their rows are gone, take them out of "+
		"the file", model.NumberOf(m.Rows, "delete"), strings.Join(lists.Of(m.Columns, strconv.Quote), " or "),
		o.input.Chunks[m.Chunk].Path)
}
