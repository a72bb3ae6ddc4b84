package transport

import (
	"context"
	"errors"
	"fmt"
	"io"

	"google.golang.org/grpc"

	"github.com/sluice-engine/sluice/model"
	jobsv1 "github.com/sluice-engine/sluice/proto/gen/sluice/jobs/v1"
	modelv1 "github.com/sluice-engine/sluice/proto/gen/sluice/model/v1"
	"github.com/sluice-engine/sluice/proto/wire"
)

// JobsBackend handles the calls of the jobs API. Its methods are called concurrently. The client receives a
// *model.Failure unchanged, and a *model.SpecError as a *model.Failure. An error that wraps ErrNoJob means that the job
// is not known. Any other error is reported as an internal error.
type JobsBackend interface {
	// Submit returns when the job is durable. The backend adds defaults to the spec and validates it. request is an id
	// that the client chose for this submission. If the client repeats the call, request is the same.
	Submit(ctx context.Context, spec model.JobSpec, request string) (model.JobID, error)
	Job(ctx context.Context, id model.JobID) (model.JobStatus, error)
	// Jobs returns all jobs, in the order in which they were submitted.
	Jobs(ctx context.Context) ([]model.JobStatus, error)
	// Watch calls send at once and after each change of the job, and returns nil after it has sent a terminal state.
	// send blocks while the client is slow, and then intermediate states may be skipped. An error of send is returned
	// unchanged.
	Watch(ctx context.Context, id model.JobID, send func(model.JobStatus) error) error
	Cancel(ctx context.Context, id model.JobID, reason string) error
	Executors(ctx context.Context) ([]model.ExecutorStatus, error)
	// Coordinators returns the coordinators that this server knows, ordered by id.
	Coordinators(ctx context.Context) ([]model.CoordinatorStatus, error)
	// Logs calls send with the log of a job. With follow it also sends new lines, until the job has ended.
	Logs(ctx context.Context, id model.JobID, follow bool, send func([]model.LogLine) error) error
}

type jobsServer struct {
	jobsv1.UnimplementedJobServiceServer
	backend JobsBackend
}

// RegisterJobs adds the jobs API to a gRPC server.
func RegisterJobs(r grpc.ServiceRegistrar, backend JobsBackend) {
	jobsv1.RegisterJobServiceServer(r, &jobsServer{backend: backend})
}

// olderCoordinator is how the coordinators of all releases refuse the job of a newer client. The text is durable.
const olderCoordinator = "the job has an option that the coordinator does not know, because it has an older version of sluice than this client: replace the coordinators first"

// IsOlderCoordinator reports whether a submission was refused because the client is newer than a coordinator.
func IsOlderCoordinator(err error) bool {
	var f *model.Failure
	return errors.As(err, &f) && f.Message == olderCoordinator
}

func (s *jobsServer) SubmitExact(ctx context.Context,
	r *jobsv1.SubmitExactRequest) (*jobsv1.SubmitExactResponse, error) {
	spec := wire.Value[model.JobSpec](r.GetSpec())
	if spec.ClientVersion > model.CurrentVersion {
		return nil, toStatus(model.Failf(model.ReasonUser, olderCoordinator))
	}
	id, err := s.backend.Submit(ctx, spec, r.GetRequest())
	return &jobsv1.SubmitExactResponse{Job: string(id)}, toStatus(err)
}

func (s *jobsServer) Get(ctx context.Context, r *jobsv1.GetRequest) (*jobsv1.GetResponse, error) {
	st, err := s.backend.Job(ctx, model.JobID(r.GetJob()))
	if err != nil {
		return nil, toStatus(err)
	}
	return &jobsv1.GetResponse{Status: wire.Message[modelv1.JobStatus](st)}, nil
}

func (s *jobsServer) List(ctx context.Context, _ *jobsv1.ListRequest) (*jobsv1.ListResponse, error) {
	jobs, err := s.backend.Jobs(ctx)
	if err != nil {
		return nil, toStatus(err)
	}
	return &jobsv1.ListResponse{Jobs: wire.Slice(jobs, wire.Message[modelv1.JobStatus])}, nil
}

func (s *jobsServer) Watch(r *jobsv1.WatchRequest, stream grpc.ServerStreamingServer[jobsv1.WatchResponse]) error {
	return toStatus(s.backend.Watch(stream.Context(), model.JobID(r.GetJob()), func(st model.JobStatus) error {
		return stream.Send(&jobsv1.WatchResponse{Status: wire.Message[modelv1.JobStatus](st)})
	}))
}

func (s *jobsServer) Cancel(ctx context.Context, r *jobsv1.CancelRequest) (*jobsv1.CancelResponse, error) {
	if err := s.backend.Cancel(ctx, model.JobID(r.GetJob()), r.GetReason()); err != nil {
		return nil, toStatus(err)
	}
	return &jobsv1.CancelResponse{}, nil
}

func (s *jobsServer) Logs(r *jobsv1.LogsRequest, stream grpc.ServerStreamingServer[jobsv1.LogsResponse]) error {
	return toStatus(s.backend.Logs(stream.Context(), model.JobID(r.GetJob()), r.GetFollow(),
		func(lines []model.LogLine) error {
			return stream.Send(&jobsv1.LogsResponse{Lines: wire.Slice(lines, wire.Message[jobsv1.LogLine])})
		}))
}

func (s *jobsServer) ListExecutors(ctx context.Context,
	_ *jobsv1.ListExecutorsRequest) (*jobsv1.ListExecutorsResponse, error) {
	ex, err := s.backend.Executors(ctx)
	if err != nil {
		return nil, toStatus(err)
	}
	return &jobsv1.ListExecutorsResponse{Executors: wire.Slice(ex, wire.Message[modelv1.ExecutorStatus])}, nil
}

func (s *jobsServer) ListCoordinators(ctx context.Context,
	_ *jobsv1.ListCoordinatorsRequest) (*jobsv1.ListCoordinatorsResponse, error) {
	all, err := s.backend.Coordinators(ctx)
	if err != nil {
		return nil, toStatus(err)
	}
	return &jobsv1.ListCoordinatorsResponse{Coordinators: wire.Slice(all, wire.Message[jobsv1.CoordinatorStatus])}, nil
}

// JobsClient is a client of the jobs API with the types of package model. A failure of the coordinator is returned as a
// *model.Failure. Callers test for ErrNoJob, ErrUnavailable and ErrUnauthenticated with errors.Is. A JobsClient may be
// used concurrently and does not own its connection.
type JobsClient struct{ client jobsv1.JobServiceClient }

// NewJobsClient creates a client that uses a connection (see Dial).
func NewJobsClient(conn grpc.ClientConnInterface) *JobsClient {
	return &JobsClient{client: jobsv1.NewJobServiceClient(conn)}
}

// Submit submits a job and returns its id when the job is durable. request is an id of this submission: a caller that
// repeats a call because the answer was lost must pass the same one, so that the job is not started twice.
func (c *JobsClient) Submit(ctx context.Context, spec model.JobSpec, request string) (model.JobID, error) {
	m := wire.Message[modelv1.JobSpec](spec.WithoutDefaults()) // the coordinator sets them again
	r, err := c.client.SubmitExact(sendOrigin(ctx), &jobsv1.SubmitExactRequest{Spec: m, Request: request})
	if lacksMethod(err) {
		return "", model.Failf(model.ReasonUser, olderCoordinator)
	}
	return model.JobID(r.GetJob()), fromCall(ctx, err)
}

// Get returns the state of a job.
func (c *JobsClient) Get(ctx context.Context, id model.JobID) (model.JobStatus, error) {
	r, err := c.client.Get(ctx, &jobsv1.GetRequest{Job: string(id)})
	return wire.Value[model.JobStatus](r.GetStatus()), fromCall(ctx, err)
}

// List returns all jobs, in the order in which they were submitted.
func (c *JobsClient) List(ctx context.Context) ([]model.JobStatus, error) {
	r, err := c.client.List(ctx, &jobsv1.ListRequest{})
	return wire.Slice(r.GetJobs(), wire.Value[model.JobStatus]), fromCall(ctx, err)
}

// Cancel ends a job. It returns an error if the job has ended or has passed its commit point.
func (c *JobsClient) Cancel(ctx context.Context, id model.JobID, reason string) error {
	_, err := c.client.Cancel(ctx, &jobsv1.CancelRequest{Job: string(id), Reason: reason})
	return fromCall(ctx, err)
}

// Executors returns all executors that the coordinator knows.
func (c *JobsClient) Executors(ctx context.Context) ([]model.ExecutorStatus, error) {
	r, err := c.client.ListExecutors(ctx, &jobsv1.ListExecutorsRequest{})
	return wire.Slice(r.GetExecutors(), wire.Value[model.ExecutorStatus]), fromCall(ctx, err)
}

// Coordinators returns the coordinators of the cluster.
func (c *JobsClient) Coordinators(ctx context.Context) ([]model.CoordinatorStatus, error) {
	r, err := c.client.ListCoordinators(ctx, &jobsv1.ListCoordinatorsRequest{})
	return wire.Slice(r.GetCoordinators(), wire.Value[model.CoordinatorStatus]), fromCall(ctx, err)
}

// Logs calls each with the log of a job, oldest lines first. With follow it also passes new lines, until the job has
// ended. If each returns an error, Logs ends and returns that error.
func (c *JobsClient) Logs(ctx context.Context, id model.JobID, follow bool, each func([]model.LogLine) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := c.client.Logs(ctx, &jobsv1.LogsRequest{Job: string(id), Follow: follow})
	if err != nil {
		return fromCall(ctx, err)
	}
	for {
		r, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fromCall(ctx, err)
		}
		lines := wire.Slice(r.GetLines(), wire.Value[model.LogLine])
		if err := each(lines); err != nil {
			return err
		}
	}
}

// Watch calls each with the state of a job, at once and after each change, and returns nil after the terminal state. If
// each returns an error, Watch ends and returns that error. If the coordinator stops before the job has ended, Watch
// returns ErrUnavailable, and the caller may call it again.
func (c *JobsClient) Watch(ctx context.Context, id model.JobID, each func(model.JobStatus) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := c.client.Watch(ctx, &jobsv1.WatchRequest{Job: string(id)})
	if err != nil {
		return fromCall(ctx, err)
	}
	ended := false
	for {
		r, err := stream.Recv()
		if errors.Is(err, io.EOF) && ended {
			return nil
		}
		if errors.Is(err, io.EOF) {
			return fmt.Errorf("watching %s: the coordinator stopped before the job ended: %w", id, ErrUnavailable)
		}
		if err != nil {
			return fromCall(ctx, err)
		}
		st := wire.Value[model.JobStatus](r.GetStatus())
		ended = st.State.Terminal()
		if err := each(st); err != nil {
			return err
		}
	}
}
