package rowchange

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/names"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/shuffle/losers"
)

// refuseErasedMarks refuses an upsert that would replace stored values by null, because an input file lacks a column
// that marks deletes. Such a column can be ordinary data, too. A first load is meant to replace whatever is stored.
func (o *outcome) refuseErasedMarks(ctx context.Context) error {
	result := o.decided
	if len(o.survey.Lacked) == 0 || result.Counts.Replaced == 0 {
		return nil
	}
	var winning []model.SplitChunk
	for i := range result.New {
		if rows, lost := result.New[i].Count(); lost < rows && result.New[i].Decides {
			winning = append(winning, o.input.Chunks[i])
		}
	}
	for _, name := range slices.Sorted(maps.Keys(o.survey.Lacked)) {
		column := o.survey.Lacked[name]
		lacking := lists.Filter(winning, func(c model.SplitChunk) bool {
			return column.Files[c.Path] && !names.IsLoad(c.Path)
		})
		if column.Stated || len(lacking) == 0 {
			continue
		}
		ofLacking, loses := result, false
		var err error
		if len(lacking) < len(winning) {
			ofLacking, err = o.searchWith(ctx, lacking)
		}
		if err == nil {
			loses, err = o.losesValues(ctx, o.dataset, name, column, o.found, ofLacking.Stored)
		}
		if err != nil {
			return staleIfChanged(err)
		}
		if loses {
			return survey.RefuseLacked(o.job, lacking[0].Path, []schema.Node{o.dataset.columns().Column(name)})
		}
	}
	return nil
}

// losesValues reports whether a replaced row has a value in the lacked fields of a column. replaced has an element for
// each of the files that were found.
func (p *planner) losesValues(ctx context.Context, d dataset, name string, column *survey.LackedColumn, found *stored,
	replaced []losers.Chunk) (bool, error) {
	columns, err := columnsOf(d.columns(), "type", []string{name})
	if err == nil {
		columns, err = nullable(columns, []string{name})
	}
	if err != nil {
		return false, err
	}
	var leaves []int
	for leaf, c := range parquet.Leaves(columns) {
		if slices.ContainsFunc(column.Fields, func(f string) bool { return strings.HasPrefix(c.Path()+".", f+".") }) {
			leaves = append(leaves, leaf)
		}
	}
	rows, err := d.withColumns(found, columns)
	if err != nil {
		return false, err
	}
	return losers.LoseValues(ctx, p.Options, rows, replaced, leaves)
}
