package embedded

import (
	"context"
	"errors"
	"runtime/debug"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// RunFunc runs one job, as Run does.
type RunFunc func(ctx context.Context, spec model.JobSpec) (model.JobStatus, error)

// RunEnded describes a run of a schedule that has ended.
type RunEnded struct {
	Receipt *model.Receipt
	// Err is an error of this process after the end of the job, such as scratch data that cannot be removed.
	Err error
	// Next is when new files are looked for again; zero if they are not.
	Next time.Time
}

// RunSchedule runs the jobs of a schedule (model.JobSpec.IsSchedule) one after the other, and calls each, which may be
// nil, after each of them. spec is normalized and valid.
//
// A schedule with an interval runs until ctx is cancelled; then the state is cancelled, and the error is nil. It ends
// before only if its first run cannot begin, or fails by a mistake of the user. A schedule without an interval returns
// one receipt for its runs.
func RunSchedule(ctx context.Context, spec model.JobSpec, run RunFunc, each func(RunEnded)) (model.JobStatus, error) {
	var s layout.Schedule
	var errs []error
	st := model.JobStatus{Name: spec.Name, State: model.JobCancelled, Submitted: time.Now().UTC(), Spec: spec}
	for first := true; !s.Over && ctx.Err() == nil; first = false {
		job := s.Job(&spec)
		began := time.Now().UTC()
		end, err := run(ctx, job)
		r := end.Receipt
		if r == nil {
			cannotStart := first && (ctx.Err() == nil || spec.Every == "")
			if cannotStart || errors.As(err, new(*Suspended)) {
				return end, err
			}
			r, err = receiptOfError(&job, end.Job, began, err), nil
		}
		s.Ended(&spec, r)
		ended := RunEnded{Receipt: r, Err: err}
		if spec.Every == "" {
			errs = append(errs, err)
		} else if !s.Over && ctx.Err() == nil {
			ended.Next = s.Reading.Next
		}
		if each != nil {
			each(ended)
		}
		if !s.Over && !s.Compacts {
			Pause(ctx, s.Due().Sub(r.Ended))
		}
	}
	st.Ended = time.Now().UTC()
	s.Cancel(st.Ended, &model.Failure{Reason: model.ReasonKilled, Message: "cancelled: interrupted"})
	st.Schedule = &s.Status
	if r := s.Result; r != nil {
		st.Job = r.Job
		st.State = r.State
		st.Receipt, st.Failure = r, r.Failure
	}
	return st, errors.Join(errs...)
}

// receiptOfError returns the receipt of a run that has none, because this process could not begin or finish its job.
func receiptOfError(job *model.JobSpec, id model.JobID, began time.Time, err error) *model.Receipt {
	state := model.JobFailed
	if err == nil || errors.Is(err, context.Canceled) {
		state, err = model.JobCancelled, model.Failf(model.ReasonKilled, "cancelled: interrupted")
	}
	return &model.Receipt{
		Job: id, Name: job.Name, State: state, Input: job.Input, Out: job.Out, Mode: job.Mode, Submitted: began,
		Ended: time.Now().UTC(), Failure: model.AsFailure(err, model.ReasonIO),
	}
}

// Pause waits until the next run is due or ctx is cancelled. The system gets the memory of the last run back.
func Pause(ctx context.Context, d time.Duration) {
	if d <= 0 {
		return
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	debug.FreeOSMemory()
	select {
	case <-ctx.Done():
	case <-timer.C:
	}
}
