package keep

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
)

// clusterTables is the number of tables whose jobs run on a cluster at a time. A job spends much of its time with its
// plan and its commit, during which the executors would be idle.
const clusterTables = 8

// workOnAll gives each table its turn. The first jobs of the tables begin in the order of the findings.
func (k *Keeper) workOnAll(ctx context.Context, findings []*finding, b *budget) {
	k.turn.Lock()
	defer k.turn.Unlock()
	changed := sync.NewCond(&k.turn)
	var running []*finding
	for _, f := range findings {
		for len(running) > 0 && !k.mayJoin(f, running, b) {
			changed.Wait()
		}
		running = append(running, f)
		begun := false
		go func() {
			k.turn.Lock()
			defer k.turn.Unlock()
			begun = true
			changed.Broadcast()
			k.takeTurn(ctx, f, b)
			running = slices.DeleteFunc(running, func(o *finding) bool { return o == f })
			changed.Broadcast()
		}()
		for !begun {
			changed.Wait()
		}
	}
	for len(running) > 0 {
		changed.Wait()
	}
}

// mayJoin reports whether a table may begin while the jobs of others run.
func (k *Keeper) mayJoin(f *finding, running []*finding, b *budget) bool {
	// A job that fails returns its bytes. So the rest of the budget is known only when the running jobs have ended.
	fits := b.bytes == 0 || b.spent+f.work.Bytes <= b.bytes
	nested := func(o *finding) bool {
		return strings.HasPrefix(f.Name, o.Name+"/") || strings.HasPrefix(o.Name, f.Name+"/")
	}
	return k.c.OnCluster && len(running) < clusterTables && fits && !slices.ContainsFunc(running, nested)
}

// takeTurn runs the jobs of a table, and reports it.
func (k *Keeper) takeTurn(ctx context.Context, f *finding, b *budget) {
	if f.hasWork() && !k.o.DryRun && ctx.Err() == nil {
		k.work(ctx, f, b)
	}
	if f.sweeps && f.err == nil && ctx.Err() == nil {
		k.sweepOrphans(ctx, f, b)
	}
	k.conclude(ctx, f)
	if k.c.Each != nil {
		k.c.Each(&f.Table)
	}
}

// run calls Config.Run, and lets other tables continue meanwhile.
func (k *Keeper) run(ctx context.Context, job model.JobSpec) (_ model.JobStatus, err error) {
	defer parallel.Recover(&err) // a compaction selects its files before its coordinator starts
	k.turn.Unlock()
	defer k.turn.Lock()
	return k.c.Run(ctx, job)
}
