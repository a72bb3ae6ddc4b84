package sample_test

import (
	"context"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/plantest"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/sample"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/storage/vfs"
)

func TestExecutorsPickTheRowsOfOneProcess(t *testing.T) {
	var rows strings.Builder
	for id := range 70_000 { // several batches in each format
		fmt.Fprintf(&rows, "\n%d,k%d,%d", id, id%100, id%3)
	}
	plantest.Enter(t, plantest.Files{"text/a.csv": "id,k,third" + rows.String(),
		"in/a.parquet": "id int, k string, third int" + strings.ReplaceAll(rows.String(), "\n", "; ")})
	plantest.Run(t, "out: table, format: delta, n: 1")
	for _, dir := range []string{"in", "text", "table"} {
		s, err := plantest.Survey(t, "n: 1, select: [id, k], where: third > 0, input: ["+dir+"]")
		plantest.Must(t, err)
		cluster := inspect.With(t.Context(), func(ctx context.Context, in model.Inspection) model.Findings {
			answers, _ := inspect.Run(ctx, vfs.OS, []inspect.AnyKind{sample.Picks}, in)
			return model.Findings{Answers: answers}
		})
		group := &s.Schema.Input.Files[0].RowGroups[0]
		size := group.Bytes
		cluster = sample.WithConf(cluster, func(*compiled.Job, *schemas.Schema) (model.JobConf, error) {
			group.Bytes = size
			return s.Conf(model.ExecutionStaged)
		})
		for _, pick := range []sample.Pick{{Share: 0.01}, {Share: 1}, {Spread: 100}} {
			pick.Leaves = []int{1, 0}
			r := s.Rows()
			r.SmallBatches = true
			want := picked(t.Context(), t, r, pick)
			// The row group seems large until the executors are asked, and only they can read it.
			r.FS, group.Bytes = nil, sample.LargeBytes+1
			if got := picked(cluster, t, r, pick); !reflect.DeepEqual(got, want) || len(want) < 200 {
				t.Errorf("%s, %+v: the %d values differ from the %d of one process", dir, pick, len(got), len(want))
			}
		}
	}
}

func picked(ctx context.Context, t *testing.T, r *sample.Reader, pick sample.Pick) (values []string) {
	collect := func(p *sample.Picked) error {
		vecs, rows := p.Batch(r.Schema.Columns, pick.Leaves)
		for _, row := range rows {
			for _, v := range vecs {
				values = append(values, string(v.Values.At(int(row))))
			}
		}
		return nil
	}
	plantest.Must(t, sample.Picks.Each(ctx, r, 1, []sample.Drawn{{Chance: 1}}, pick,
		func(int) func(*sample.Picked) error { return collect }))
	return values
}
