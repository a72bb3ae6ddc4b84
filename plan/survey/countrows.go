package survey

import (
	"context"

	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/measure"
	"github.com/sluice-engine/sluice/plan/input/sample"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/plan/tasks"
	"github.com/sluice-engine/sluice/plan/tasks/partitioning"
)

// countedBytes is the size of the row groups that one item of an inspection counts.
const countedBytes = 32 << 20

// readingConf returns the configuration with which executors read rows for the plan.
func readingConf(job *compiled.Job, sc *schemas.Schema) (model.JobConf, error) {
	unpartitioned := partitioning.Result{Rule: model.Partitioning{Kind: model.PartitionNone}}
	conf, err := tasks.Conf(job, sc, unpartitioned, model.ExecutionStaged)
	conf.SkipBad = false
	return conf, err
}

// askForRows returns a partitioning.Counter that asks the executors of a cluster.
func askForRows(job *compiled.Job, sc *schemas.Schema) partitioning.Counter {
	return func(ctx context.Context) map[sample.RowGroup]int64 {
		if !inspect.OnCluster(ctx) {
			return nil
		}
		conf, err := readingConf(job, sc)
		if err != nil {
			return nil // the error occurs again when the tasks are made
		}
		items, firsts := countedItems(sc.Input.Files)
		counted := map[sample.RowGroup]int64{}
		for i, counts := range measure.Rows.Ask(ctx, &conf, items) {
			if counts == nil {
				continue
			}
			for k, rows := range *counts {
				counted[sample.RowGroup{File: firsts[i].File, Index: firsts[i].Index + k}] = rows
			}
		}
		return counted
	}
}

// countedItems divides files into items of consecutive row groups with rows, and returns the first row group of each.
func countedItems(all []layout.File) (items []model.Split, firsts []sample.RowGroup) {
	for file, f := range all {
		for rg := 0; rg < len(f.RowGroups); {
			var own []int
			for size := int64(0); rg < len(f.RowGroups) && size < countedBytes && f.RowGroups[rg].Rows > 0; rg++ {
				own = append(own, rg)
				size += f.RowGroups[rg].Bytes
			}
			if len(own) == 0 {
				rg++
				continue
			}
			items = append(items, inspect.Item(f.Chunk(own)))
			firsts = append(firsts, sample.RowGroup{File: file, Index: own[0]})
		}
	}
	return items, firsts
}
