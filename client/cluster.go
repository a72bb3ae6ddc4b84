package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"google.golang.org/grpc"

	"github.com/sluice-engine/sluice/internal/clock"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/internal/version"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/process"
	"github.com/sluice-engine/sluice/proto/certs"
	"github.com/sluice-engine/sluice/proto/transport"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// callTimeout limits a call to a cluster, tryTimeout one attempt of it: a coordinator that is stopped or isolated
// accepts connections and does not answer, and then the next one is called.
const (
	callTimeout = 15 * time.Second
	tryTimeout  = 3 * time.Second
)

// retryEvery is the pause between attempts: an election takes a second or two. retryFor limits the time for which a
// client that waits for a job tries to reach a coordinator.
const (
	retryEvery = 250 * time.Millisecond
	retryFor   = 2 * time.Minute
)

// maxConns limits the connections of a client. Each attempt opens one, which a proxy keeps open while no coordinator
// answers.
const maxConns = 8

// Errors of a Cluster, as well as the failures of jobs.
var (
	ErrNoJob       = transport.ErrNoJob       // the cluster has no record of the job; it removes the oldest ones
	ErrUnavailable = transport.ErrUnavailable // no coordinator can be reached, or none leads
)

// Cluster is a client of a cluster of coordinators and executors. It calls any coordinator that answers, and repeats
// calls while a new leader is elected. Its methods may be called concurrently. Close releases its connections.
type Cluster struct {
	addr string
	dial transport.DialOptions
	log  *slog.Logger
	sent atomic.Int64 // the calls that had a connection
	// Tests set shorter times than the constants.
	retryEvery, retryFor, tryTimeout time.Duration

	mu     sync.Mutex // guards the fields below; it is not held during a call
	jobs   *transport.JobsClient
	conns  []*grpc.ClientConn // jobs uses the last one; calls may still run on the others
	closed bool
}

// Connect returns a client of the cluster to which the coordinators belong. They are given as "host:port", separated by
// commas; one is enough. token is the token of the cluster. If it is "", coordinators on loopback get the private token
// of this user. Connect sends nothing: the first call returns ErrUnavailable if no coordinator answers.
func Connect(coordinators, token string) (*Cluster, error) {
	return ConnectTLS(coordinators, token, TLSFiles{}, nil)
}

// ConnectTLS is Connect for a cluster that uses TLS. It reads the files again when they change. log receives the id
// of each submitted job, and warnings about certificates that expire soon; nil is slog.Default.
func ConnectTLS(coordinators, token string, files TLSFiles, log *slog.Logger) (*Cluster, error) {
	if log == nil {
		log = slog.Default()
	}
	tls, err := certs.Open(vfs.OS, files, "", log)
	if err != nil {
		return nil, model.Failf(model.ReasonUser, "%w", err)
	}
	c := &Cluster{
		addr: coordinators, log: log, retryEvery: retryEvery, retryFor: retryFor, tryTimeout: tryTimeout,
	}
	c.dial = transport.DialOptions{Tokens: transport.NewTokens(token), TLS: tls, ByHost: true, Sent: &c.sent}
	return c, c.connect()
}

// Submit submits a job and returns its id once the cluster has stored it. Paths are paths of the executors. A lost
// answer does not start the job twice. A spec with the output, name and key of a job that runs gets the id of that job
// if both are the same, and is refused otherwise. It gets the id of an ended job only if a second run would add the
// rows twice (ModeAppend) or be refused (ModeError). Start reports whether the job is an earlier one.
func (c *Cluster) Submit(ctx context.Context, spec JobSpec) (JobID, error) {
	s, err := c.Start(ctx, spec, nil)
	return s.Job, err
}

// SubmitWhenReady is Submit for a cluster that may still be starting: it tries again for up to two minutes while no
// coordinator answers. waiting is called once, with the reason, before the second try.
func (c *Cluster) SubmitWhenReady(ctx context.Context, spec JobSpec, waiting func(error)) (JobID, error) {
	s, err := c.Start(ctx, spec, waiting)
	return s.Job, err
}

// Started is the result of Cluster.Start.
type Started struct {
	Job JobID
	// Earlier is the state of the job if it has the same output, name and key, so that no job was started. It is nil for
	// a new job.
	Earlier *JobStatus
}

// Start is SubmitWhenReady, or Submit if waiting is nil. It also reports whether the job repeats an earlier one.
func (c *Cluster) Start(ctx context.Context, spec JobSpec, waiting func(error)) (Started, error) {
	if spec.Encryption == nil {
		_, inCatalog := spec.InCatalog(spec.Out)
		var err error
		if spec.Encryption, err = storage.StatedEncryption(spec.Out, inCatalog || spec.OutTable != ""); err != nil {
			return Started{}, err
		}
	}
	request := uuid.NewString()
	deadline := time.Now().Add(c.retryFor)
	before := c.sent.Load()
	for first := true; ; first = false {
		id, err := c.submit(ctx, spec, request)
		if err == nil {
			s := c.started(ctx, id, spec, request)
			c.logStart(s)
			return s, nil
		}
		// Only the same request can find out whether the cluster has the job. A caller that submitted it anew would
		// start it twice.
		inDoubt := isUnanswered(err) && c.sent.Load() > before
		late := time.Now().After(deadline) || ctx.Err() != nil
		if inDoubt && late {
			return Started{}, fmt.Errorf(
				"%w\nthe cluster may have accepted the job: look for it in `sluice get jobs` before you submit it again", err)
		}
		starting := waiting != nil && errors.Is(err, ErrUnavailable)
		if late || (!inDoubt && !starting) {
			return Started{}, err
		}
		if first && waiting != nil {
			waiting(err)
		}
		if clock.Sleep(ctx, 4*c.retryEvery) != nil {
			return Started{}, ctx.Err()
		}
	}
}

// logStart logs the id of a job, so that its user can find it if this process dies.
func (c *Cluster) logStart(s Started) {
	switch {
	case s.Earlier != nil:
		c.log.Info("no job was started: the submission repeats an earlier one", "job", s.Job, "state", s.Earlier.State)
	case s.Job != "":
		c.log.Info("the job was submitted", "job", s.Job)
	}
}

func (c *Cluster) submit(ctx context.Context, spec JobSpec, request string) (JobID, error) {
	if spec.SingleFile {
		return "", model.SingleFileOnCluster
	}
	if err := cmp.Or(model.RefuseWebOnCluster(&spec), model.CheckAges(&spec)); err != nil {
		return "", err
	}
	spec.ClientVersion = model.CurrentVersion
	id, err := result(ctx, c, func(jobs *transport.JobsClient, ctx context.Context) (JobID, error) {
		return jobs.Submit(process.WithOrigin(ctx, spec.Name != ""), spec, request)
	})
	if transport.IsOlderCoordinator(err) {
		return "", c.olderCoordinators(ctx)
	}
	return id, err
}

// olderCoordinators returns the error for a submission that a coordinator of an older release has refused.
func (c *Cluster) olderCoordinators(ctx context.Context) error {
	all, _ := c.Coordinators(ctx) // without the list the message only lacks the details
	older := lists.Filter(all, func(s CoordinatorStatus) bool { return s.Version != "" && s.Version != version.Version })
	which := "the coordinator " + c.addr + " has an older version of sluice"
	if len(older) > 0 {
		which = fmt.Sprintf("the coordinator %s has sluice %s", older[0].Addr, older[0].Version)
	}
	return model.Failf(model.ReasonUser, "%s, and this client has %s: replace the coordinators first, or submit "+
		"the job with a client of their version", which, version.Version)
}

// started finds out whether a submission has returned an earlier job.
func (c *Cluster) started(ctx context.Context, id JobID, spec JobSpec, request string) Started {
	s := Started{Job: id}
	if spec.Key == "" && spec.Every == "" {
		return s
	}
	st, err := c.Job(ctx, id)
	if err != nil { // the job is submitted, and the caller needs its id
		c.log.Warn("cannot tell whether the job is new, or an earlier one with the same key", "job", id, "error", err)
	} else if st.Request != request {
		s.Earlier = &st
	}
	return s
}

// result is call for a method of the client that returns a value.
func result[T any](ctx context.Context, c *Cluster,
	ask func(*transport.JobsClient, context.Context) (T, error)) (v T, err error) {
	err = c.call(ctx, func(ctx context.Context, jobs *transport.JobsClient) (err error) {
		v, err = ask(jobs, ctx)
		return err
	})
	return v, err
}

// Job returns the state of a job.
func (c *Cluster) Job(ctx context.Context, id JobID) (JobStatus, error) {
	return result(ctx, c,
		func(jobs *transport.JobsClient, ctx context.Context) (JobStatus, error) { return jobs.Get(ctx, id) })
}

// Jobs returns all jobs of which the cluster has a record.
func (c *Cluster) Jobs(ctx context.Context) ([]JobStatus, error) {
	return result(ctx, c, (*transport.JobsClient).List)
}

// Executors returns the executors that are or were registered with the cluster.
func (c *Cluster) Executors(ctx context.Context) ([]ExecutorStatus, error) {
	return result(ctx, c, (*transport.JobsClient).Executors)
}

// Coordinators returns the coordinators of the cluster, sorted by id. Their states are leader, follower, joining and
// lost.
func (c *Cluster) Coordinators(ctx context.Context) ([]CoordinatorStatus, error) {
	return result(ctx, c, (*transport.JobsClient).Coordinators)
}

// Cancel asks a job to stop and returns at once. The job removes its staged files and leaves its output unchanged.
// reason becomes the message of its failure. Cancel returns an error if the job has ended or is past the commit of its
// output.
func (c *Cluster) Cancel(ctx context.Context, id JobID, reason string) error {
	return c.call(ctx, func(ctx context.Context, jobs *transport.JobsClient) error { return jobs.Cancel(ctx, id, reason) })
}

// Logs calls each with the events of a job, oldest first. With follow it continues until the job has ended. An error
// that each returns ends the call.
func (c *Cluster) Logs(ctx context.Context, id JobID, follow bool, each func(LogLine) error) error {
	told := 0 // lines passed to each: another coordinator sends all lines again
	return c.follow(ctx, func(jobs *transport.JobsClient, heard func()) error {
		seen := 0
		return jobs.Logs(ctx, id, follow, func(lines []LogLine) error {
			heard()
			for _, l := range lines {
				seen++
				if seen <= told {
					continue
				}
				told = seen
				if err := each(l); err != nil {
					return err
				}
			}
			return nil
		})
	})
}

// connect makes a connection that tries the next address first.
func (c *Cluster) connect() error {
	conn, err := transport.Dial(c.addr, c.dial)
	if err != nil {
		return err
	}
	c.dial.Rotate++
	c.conns = append(c.conns, conn)
	c.jobs = transport.NewJobsClient(conn)
	if len(c.conns) > maxConns {
		_ = c.conns[0].Close() // it fails only if it is closed; a call that still uses it is repeated
		c.conns = c.conns[1:]
	}
	return nil
}

// explain adds the addresses of the coordinators to an error of the connection.
func (c *Cluster) explain(err error) error {
	return transport.Explain("coordinator "+c.addr, callTimeout, err)
}

// client returns the client of the current connection.
func (c *Cluster) client() *transport.JobsClient {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.jobs
}

// Close closes all connections.
func (c *Cluster) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	return errors.Join(lists.Of(c.conns, (*grpc.ClientConn).Close)...)
}

// isUnanswered reports whether a call has ended without an answer of the leader.
func isUnanswered(err error) bool {
	return errors.Is(err, ErrUnavailable) || errors.Is(err, context.DeadlineExceeded)
}

// again reports whether a call that ended with err on the connection tried should be repeated, and connects to the next
// coordinator if so. A client that has never had a connection does not repeat a call for which no coordinator was
// reachable: the address is probably wrong.
func (c *Cluster) again(ctx context.Context, tried *transport.JobsClient, err error) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	neverReached := errors.Is(err, ErrUnavailable) && c.sent.Load() == 0
	if ctx.Err() != nil || c.closed || !isUnanswered(err) || neverReached {
		return false
	}
	return c.jobs != tried || c.connect() == nil
}

// call makes a call and repeats it on other coordinators until one answers.
func (c *Cluster) call(ctx context.Context, ask func(context.Context, *transport.JobsClient) error) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var said error // the last error that is not a timeout, if any
	for {
		jobs := c.client()
		err := c.try(ctx, jobs, ask)
		if said == nil || !errors.Is(err, context.DeadlineExceeded) {
			said = err
		}
		if !c.again(ctx, jobs, err) {
			return c.explain(said)
		}
		if clock.Sleep(ctx, c.retryEvery) != nil {
			return c.explain(said)
		}
	}
}

func (c *Cluster) try(ctx context.Context, jobs *transport.JobsClient,
	ask func(context.Context, *transport.JobsClient) error) error {
	ctx, cancel := context.WithTimeout(ctx, c.tryTimeout)
	defer cancel()
	return ask(ctx, jobs)
}

// Wait waits until a job has ended and returns its last state. It calls each, which may be nil, with every state.
// Whether the job succeeded is in the state, not in the error, and JobStatus.FilesWait reports whether it has left
// files. Cancelling ctx ends the waiting and not the job.
//
// Wait continues through restarts of coordinators and errors of proxies. After two minutes without an answer it returns
// an error that names the job, which may still succeed.
func (c *Cluster) Wait(ctx context.Context, id JobID, each func(JobStatus)) (st JobStatus, err error) {
	err = c.follow(ctx, func(jobs *transport.JobsClient, heard func()) error {
		err := c.watch(ctx, jobs, id, func(s JobStatus) error {
			st = s
			heard()
			if each != nil {
				each(s)
			}
			return nil
		})
		if st.State.Terminal() { // it does not matter how the stream has ended
			return nil
		}
		return err
	})
	if err != nil && ctx.Err() == nil && !errors.Is(err, ErrNoJob) {
		wait := model.Command(fmt.Sprintf("sluice wait %s --coordinator %s", id, quote.Word(c.addr)))
		err = model.Errorf("%w\njob %s may still run and succeed, so do not submit it again: `%s` waits for it", err, id,
			wait)
	}
	return st, err
}

// JobWhenReady is Job for a cluster that may be restarting: it tries again for up to two minutes while no coordinator
// answers. waiting is called once, with the reason, before the second try.
func (c *Cluster) JobWhenReady(ctx context.Context, id JobID, waiting func(error)) (JobStatus, error) {
	deadline := time.Now().Add(c.retryFor)
	for first := true; ; first = false {
		st, err := c.Job(ctx, id)
		if !isUnanswered(err) || time.Now().After(deadline) || ctx.Err() != nil {
			return st, err
		}
		if first {
			waiting(err)
		}
		if clock.Sleep(ctx, 4*c.retryEvery) != nil {
			return st, ctx.Err()
		}
	}
}

// follow is call for answers that are streams. ask calls heard when a part arrives; only the time without a stream is
// limited.
func (c *Cluster) follow(ctx context.Context, ask func(jobs *transport.JobsClient, heard func()) error) error {
	var lost time.Time // when the last stream that had an answer has ended
	for {
		jobs := c.client()
		err := ask(jobs, func() { lost = time.Time{} })
		if lost.IsZero() {
			lost = time.Now()
		}
		if !c.again(ctx, jobs, err) || time.Since(lost) > c.retryFor {
			return c.explain(err)
		}
		if clock.Sleep(ctx, c.retryEvery) != nil {
			return ctx.Err()
		}
	}
}

// errSilent is the cause of the end of a watch that receives nothing.
var errSilent = errors.New("the coordinator sends nothing")

// watch receives the states of a job until it has ended, the stream fails, or nothing arrives within tryTimeout: a
// coordinator that runs sends several states a second.
func (c *Cluster) watch(ctx context.Context, jobs *transport.JobsClient, id JobID, each func(JobStatus) error) error {
	watching, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(c.tryTimeout, func() { cancel(errSilent) })
	defer silence.Stop()
	err := jobs.Watch(watching, id, func(s JobStatus) error {
		silence.Reset(c.tryTimeout)
		return each(s)
	})
	if err != nil && ctx.Err() == nil && errors.Is(context.Cause(watching), errSilent) {
		return context.DeadlineExceeded
	}
	return err
}
