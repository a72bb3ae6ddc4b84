package coordinator

import (
	"context"
	"errors"
	"sync"

	"google.golang.org/grpc"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/proto/transport"
)

// FrontConfig describes how a Front finds the other coordinators. Its functions are called concurrently.
type FrontConfig struct {
	// Discovery returns the information for processes that join the cluster. The Front sets Leader and Term.
	Discovery func() transport.Discovery
	// Leader returns host:port of the coordinator that leads, or "" if it is not known.
	Leader func() string
	// Coordinators returns the coordinators that this server knows, ordered by id.
	Coordinators func() []model.CoordinatorStatus
	// Lines returns the log of a job, as Machine.Lines does.
	Lines func(ctx context.Context, job model.JobID, follow bool, send func([]model.LogLine) error) error
	// Dial returns a connection to another coordinator. The front does not close it.
	Dial func(ctx context.Context, addr string) (grpc.ClientConnInterface, error)
}

// Front answers the RPCs of clients and executors on one server of a cluster. While this server leads, its Coordinator
// answers them. Otherwise the Front forwards calls of the jobs API to the leader, and returns the leader's address to
// executors.
type Front struct {
	c FrontConfig

	mu      sync.Mutex   // guards what follows
	leading *Coordinator // nil while this server does not lead
	term    uint64       // the Raft term in which this server leads
}

// NewFront creates the Front of a server that does not lead yet.
func NewFront(c FrontConfig) *Front { return &Front{c: c} }

// Lead makes co answer all calls until Follow is called. term is the Raft term in which this server leads.
func (f *Front) Lead(co *Coordinator, term uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.leading, f.term = co, term
}

// Follow reports that this server does not lead any more.
func (f *Front) Follow() { f.Lead(nil, 0) }

// Term returns the Raft term in which this server leads, or 0 if it does not lead.
func (f *Front) Term() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.term
}

// Suspect reports that gossip regards an executor as failed. It has an effect only on the leader.
func (f *Front) Suspect(e model.ExecutorID) {
	if co := f.current(); co != nil {
		co.Suspect(e)
	}
}

func (f *Front) current() *Coordinator {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.leading
}

// notLeader returns an error that contains the address of the leader.
func (f *Front) notLeader() error { return &transport.NotLeader{Leader: f.c.Leader()} }

// dispatch calls local if this server leads, and otherwise remote, with a client for the leader. A forwarded call is
// not forwarded again: two servers that each regard the other one as the leader would do that endlessly.
func (f *Front) dispatch(ctx context.Context, local func(*Coordinator) error,
	remote func(context.Context, *transport.JobsClient) error) error {
	if co := f.current(); co != nil {
		err := local(co)
		if errors.Is(err, ErrStopped) {
			return f.notLeader()
		}
		return err
	}
	leader := f.c.Leader()
	if leader == "" || transport.Forwarded(ctx) {
		return f.notLeader()
	}
	conn, err := f.c.Dial(ctx, leader)
	if err == nil {
		err = remote(transport.Forward(ctx), transport.NewJobsClient(conn))
	}
	if errors.Is(err, transport.ErrUnavailable) {
		return f.notLeader() // the leader has stopped; the caller repeats the call until another one leads
	}
	return err
}

// ServeSession implements transport.SessionBackend.
func (f *Front) ServeSession(s transport.CoordinatorSession) error {
	if co := f.current(); co != nil {
		return co.ServeSession(s)
	}
	return f.notLeader()
}

// Discover implements transport.SessionBackend.
func (f *Front) Discover(context.Context) (transport.Discovery, error) {
	d := f.c.Discovery()
	d.Leader, d.Term = f.c.Leader(), f.Term()
	return d, nil
}

// Submit implements transport.JobsBackend.
func (f *Front) Submit(ctx context.Context, spec model.JobSpec, request string) (id model.JobID, err error) {
	err = f.dispatch(ctx,
		func(co *Coordinator) (err error) { id, err = co.Submit(ctx, spec, request); return err },
		func(ctx context.Context, c *transport.JobsClient) (err error) {
			id, err = c.Submit(ctx, spec, request)
			return err
		})
	return id, err
}

// Job implements transport.JobsBackend.
func (f *Front) Job(ctx context.Context, id model.JobID) (st model.JobStatus, err error) {
	err = f.dispatch(ctx,
		func(co *Coordinator) (err error) { st, err = co.Job(ctx, id); return err },
		func(ctx context.Context, c *transport.JobsClient) (err error) { st, err = c.Get(ctx, id); return err })
	return st, err
}

// Jobs implements transport.JobsBackend.
func (f *Front) Jobs(ctx context.Context) (js []model.JobStatus, err error) {
	err = f.dispatch(ctx,
		func(co *Coordinator) (err error) { js, err = co.Jobs(ctx); return err },
		func(ctx context.Context, c *transport.JobsClient) (err error) { js, err = c.List(ctx); return err })
	return js, err
}

// Watch implements transport.JobsBackend.
func (f *Front) Watch(ctx context.Context, id model.JobID, send func(model.JobStatus) error) error {
	return f.dispatch(ctx,
		func(co *Coordinator) error { return co.Watch(ctx, id, send) },
		func(ctx context.Context, c *transport.JobsClient) error { return c.Watch(ctx, id, send) })
}

// Cancel implements transport.JobsBackend.
func (f *Front) Cancel(ctx context.Context, id model.JobID, reason string) error {
	return f.dispatch(ctx,
		func(co *Coordinator) error { return co.Cancel(ctx, id, reason) },
		func(ctx context.Context, c *transport.JobsClient) error { return c.Cancel(ctx, id, reason) })
}

// Executors implements transport.JobsBackend.
func (f *Front) Executors(ctx context.Context) (es []model.ExecutorStatus, err error) {
	err = f.dispatch(ctx,
		func(co *Coordinator) (err error) { es, err = co.Executors(ctx); return err },
		func(ctx context.Context, c *transport.JobsClient) (err error) { es, err = c.Executors(ctx); return err })
	return es, err
}

// Successes is Coordinator.Successes. Only the leader answers it.
func (f *Front) Successes(ctx context.Context) (map[string]core.LastSuccess, error) {
	if co := f.current(); co != nil {
		return co.Successes(ctx)
	}
	return nil, f.notLeader()
}

// WantedExecutors returns the number of executors that an autoscaler should run.
func (f *Front) WantedExecutors(ctx context.Context) (int, error) {
	if co := f.current(); co != nil {
		return co.WantedExecutors(ctx)
	}
	return 0, f.notLeader()
}

// Coordinators implements transport.JobsBackend. Every server answers this call itself, even if there is no leader.
func (f *Front) Coordinators(context.Context) ([]model.CoordinatorStatus, error) {
	return f.c.Coordinators(), nil
}

// Logs implements transport.JobsBackend. The leader answers, because its log has the newest lines.
func (f *Front) Logs(ctx context.Context, id model.JobID, follow bool, send func([]model.LogLine) error) error {
	return f.dispatch(ctx,
		func(*Coordinator) error { return f.c.Lines(ctx, id, follow, send) },
		func(ctx context.Context, c *transport.JobsClient) error { return c.Logs(ctx, id, follow, send) })
}
