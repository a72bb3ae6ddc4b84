package coordinator

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/internal/meter"
	"github.com/sluice-engine/sluice/model"
)

// maxOwnBytes is how much a plan reads itself on a cluster without executors. That takes less time than their start.
const maxOwnBytes = 256 << 20

// inspector runs the inspections of one plan or publish step.
type inspector struct {
	co  *Coordinator
	job model.JobID
	// stop cancels the work. Otherwise it would read the files of a stopped job itself.
	stop  context.CancelFunc
	asked atomic.Int64 // the bytes of all items so far

	mu     sync.Mutex // guards the rest
	store  model.StoreUse
	unread int64  // the bytes that no executor has read
	why    string // for the first of them
}

// withInspector returns the context for a plan or a publish step. The caller calls stop of the result at the end.
func (co *Coordinator) withInspector(ctx context.Context, job model.JobID) (context.Context, *inspector) {
	in := &inspector{co: co, job: job}
	ctx, in.stop = context.WithCancel(ctx)
	if co.c.Core.OneProcess {
		return ctx, in
	}
	return inspect.With(ctx, in.run), in
}

// run implements inspect.Executors.
func (in *inspector) run(ctx context.Context, task model.Inspection) model.Findings {
	if ctx.Err() != nil {
		return model.Findings{}
	}
	defer meter.Remote(ctx, 0)() // other plans get the turn meanwhile
	co := in.co
	if co.c.Guard != nil {
		task.Access = co.c.Guard.Access()
	}
	bytes, waits := int64(0), false
	if !inspect.IsOptional(ctx) {
		for i := range task.Items {
			bytes += task.Items[i].Bytes
		}
		waits = in.asked.Add(bytes) > maxOwnBytes || inspect.IsRequired(ctx)
	}
	id, answer := co.lastInspection.Add(1), make(chan core.InspectionEnded, 1)
	co.enqueueThen(core.AskInspection{ID: id, Job: in.job, Inspection: task, Waits: waits},
		func(*core.Core) { co.inspections[id] = answer })
	select {
	case <-ctx.Done():
		return model.Findings{}
	case ended := <-answer:
		in.record(bytes, ended)
		for _, answer := range ended.Findings.Answers { // the memory of a plan is estimated from what it has read
			meter.Local(ctx, int64(len(answer)))()
		}
		return ended.Findings
	}
}

func (in *inspector) record(bytes int64, ended core.InspectionEnded) {
	if ended.Why == core.JobStopped {
		in.stop()
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	in.store.Add(ended.Findings.Store)
	if ended.Why != "" && bytes > 0 {
		in.why = cmp.Or(in.why, ended.Why)
		in.unread += bytes
	}
}

// requests returns the requests of the inspections that have ended.
func (in *inspector) requests() model.StoreUse {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.store
}

// report adds the requests of the executors to those of the work, and a note if executors have left files to the
// coordinator.
func (in *inspector) report(purpose string, store *model.StoreUse, notes *model.Notes) {
	in.mu.Lock()
	defer in.mu.Unlock()
	store.Add(in.store)
	if in.unread > 0 {
		*notes = append(slices.Clip(*notes), model.CodeOneProcess.Notef(
			"the coordinator has read up to %s for the %s itself, which executors do faster: %s",
			model.Size(in.unread), purpose, in.why))
	}
}
