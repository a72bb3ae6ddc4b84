package work

import (
	"context"
	"errors"
	"time"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/internal/clock"
	"github.com/sluice-engine/sluice/internal/meter"
	"github.com/sluice-engine/sluice/internal/redact"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage"
)

// A job whose output is in use is planned again as soon as the claim on the output is removed. The claim of a killed
// job stays, so the job is also planned again after queueFirst, and after twice as long each time, up to queueMost.
// Each attempt reads the footers of the input again, because the other job may have changed them.
const (
	queueFirst = time.Second
	queueMost  = 8 * time.Second
)

// The time between two looks at the claim is 1/lookShare of the time that the job has waited, within limits. They are
// bucketFactor times as high in a bucket, where each look is a request that is charged.
const (
	lookShare    = 16
	lookLeast    = 10 * time.Millisecond
	lookMost     = 100 * time.Millisecond
	bucketFactor = 8
)

// queue plans a job. If JobSpec.Wait permits, it plans it again as long as another job writes to the output. When the
// time to wait is over, it returns the conflict.
func (w *Work) queue(ctx context.Context, a core.PlanJob,
	try func(context.Context) (layout.Job, error)) (layout.Job, error) {
	limit, wait := a.Spec.Waits()
	if !wait {
		return try(ctx)
	}
	until, stop := context.WithCancel(ctx)
	if limit > 0 {
		until, stop = context.WithTimeout(ctx, limit)
	}
	defer stop()
	defer w.waits(a.Job, "")
	began := time.Now()
	for pause := queueFirst; ; pause = min(2*pause, queueMost) {
		j, err := try(ctx)
		var why publish.InUse
		if !errors.As(err, &why) || until.Err() != nil {
			return j, err
		}
		w.waits(a.Job, redact.URLs(string(why)))
		endIdling := meter.Idling(ctx)
		w.awaitRelease(until, a.Spec.Out, began, pause)
		endIdling()
		if until.Err() != nil {
			return j, errors.Join(ctx.Err(), err)
		}
	}
}

// awaitRelease returns when an output has no claim, after a pause, or when ctx ends. began is when the job began to
// wait.
func (w *Work) awaitRelease(ctx context.Context, out string, began time.Time, pause time.Duration) {
	ctx, stop := context.WithTimeout(ctx, pause)
	defer stop()
	least, most := lookLeast, lookMost
	if storage.IsURL(out) {
		least, most = bucketFactor*lookLeast, bucketFactor*lookMost
	}
	for {
		if clock.Sleep(ctx, min(max(time.Since(began)/lookShare, least), most)) != nil {
			return
		}
		if claimed, err := w.hasClaim(ctx, out); err == nil && !claimed { // the next plan reports a lasting error
			return
		}
	}
}

// hasClaim reports whether an output has the claim of a job, which may be dead. Only plain files keep a job waiting.
func (w *Work) hasClaim(ctx context.Context, out string) (bool, error) {
	out, err := storage.Absolute(out)
	if err != nil {
		return false, err
	}
	return w.filesAt(out).isClaimed(ctx, out)
}

// waits records why the plan of a job waits; "" means that it does not.
func (w *Work) waits(job model.JobID, why string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.waiting, job)
	if why != "" {
		w.waiting[job] = why
	}
}

// Waiting returns why the plan of a job waits for another job, or "".
func (w *Work) Waiting(job model.JobID) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.waiting[job]
}
