package report

import (
	"context"
	"errors"
	"time"

	"github.com/sluice-engine/sluice/coordinator"
	"github.com/sluice-engine/sluice/internal/redact"
	"github.com/sluice-engine/sluice/internal/weburl"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/process"
	"github.com/sluice-engine/sluice/proto/transport"
)

// Unstarted returns the last state of a job that has ended with err before a coordinator accepted it, with an id and a
// receipt. spec has the options as far as they are known; they need not be valid.
func Unstarted(ctx context.Context, spec model.JobSpec, began time.Time, err error) model.JobStatus {
	state, reason := model.JobFailed, model.ReasonIO
	if errors.As(err, new(*model.SpecError)) {
		reason = model.ReasonUser
	}
	failure := model.AsFailure(err, reason)
	if errors.Is(err, context.Canceled) {
		state, failure = model.JobCancelled, model.Failf(model.ReasonKilled, "cancelled: interrupted")
	}
	// A URL with a signature is one reason why a job is refused. The default name is a part of such a URL.
	spec, _ = spec.WithPaths(func(_, path string) (string, error) { return redact.URLs(weburl.Name(path)), nil })
	spec.Name, spec.Catalog = redact.URLs(spec.Name), redact.Address(spec.Catalog)
	unnamed := spec.Name == "" && spec.Out == ""
	spec.Normalize()
	if unnamed {
		spec.Name = ""
	}
	origin := transport.OriginOf(process.WithOrigin(ctx, false))
	st := model.JobStatus{
		Job: coordinator.NewJobID(began), Name: spec.Name, User: origin.User, State: state, Submitted: began.UTC(),
		Ended: time.Now().UTC(), Spec: spec, Failure: failure, TraceParent: origin.TraceParent,
	}
	st.Receipt = &model.Receipt{
		Job: st.Job, Name: st.Name, State: state, Input: spec.Input, Out: spec.Out, Mode: spec.Mode,
		Submitted: st.Submitted, Ended: st.Ended, Failure: failure,
	}
	return st
}
