package report

import (
	"context"
	"fmt"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/tracing"
)

// Trace sends the trace of a job that has ended in this process, if the environment names a receiver, and also if ctx
// is cancelled. The caller shows an error as a warning. A schedule has no trace: its runs have.
func Trace(ctx context.Context, getenv func(string) string, st *model.JobStatus) error {
	if !st.State.Terminal() || st.Schedule != nil {
		return nil
	}
	c, err := tracing.FromEnvironment(getenv)
	if c != nil {
		err = c.Send(context.WithoutCancel(ctx), st)
	}
	if err != nil {
		return fmt.Errorf("the trace of job %s was not sent: %w", st.Job, err)
	}
	return nil
}
