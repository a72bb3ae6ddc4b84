package main

import (
	"context"
	"time"

	"github.com/sluice-engine/sluice/model"
)

// withinTimeout applies the timeout of a job to the arrival of its rows, which precedes its submission. received takes
// the result of the arrival, and leaves the rest of the time in spec. Afterwards the timeout does not end the context.
func withinTimeout(ctx context.Context, spec *model.JobSpec) (_ context.Context, received func(string, error) error) {
	limit, began := spec.TimeLimit(), time.Now()
	if limit <= 0 {
		return ctx, func(_ string, err error) error { return err }
	}
	ctx, stop := context.WithCancel(ctx)
	timer := time.AfterFunc(limit, stop)
	return ctx, func(origin string, err error) error {
		if !timer.Stop() {
			return model.Failf(model.ReasonTimeout, "the job has exceeded its --timeout of %s, and the output is unchanged: "+
				"give it more time or less input; it was reading %s", spec.Timeout, origin)
		}
		spec.Timeout = max(limit-time.Since(began), time.Millisecond).Round(time.Millisecond).String()
		return err
	}
}
