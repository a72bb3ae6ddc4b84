package coordinator

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/proto/transport"
)

// watchEvery is the interval at which Watch reads the state of a job. It is needed for the progress of running
// attempts, because progress does not send a notification.
const watchEvery = 250 * time.Millisecond

// NewJobID returns a unique id. Ids sort by the time of their creation.
func NewJobID(now time.Time) model.JobID {
	var b [4]byte
	_, _ = rand.Read(b[:]) // never fails: crypto/rand ends the process instead
	return model.JobID(now.UTC().Format("20060102-150405") + "-" + hex.EncodeToString(b[:]))
}

// Submit starts a job and returns its id. call is a unique id of the submission, or "". If the submission repeats an
// earlier job, by its call or by its key, no job is started, and the id of the earlier job is returned.
func (co *Coordinator) Submit(ctx context.Context, spec model.JobSpec, call string) (model.JobID, error) {
	spec.ClientVersion = 0
	spec.Normalize()
	if err := spec.Validate(); err != nil {
		return "", &model.Failure{Reason: model.ReasonUser, Message: err.Error()}
	}
	if spec.SingleFile {
		return "", &model.Failure{Reason: model.ReasonUser, Message: model.SingleFileOnCluster.Error()}
	}
	job := NewJobID(co.c.Now())
	who, remote := transport.Calling(ctx)
	origin := transport.OriginOf(ctx)
	if !remote || who.Role >= transport.Administer { // such a caller may cancel every job, so a name grants nothing
		who.Name = cmp.Or(who.Name, origin.User)
	}
	asked := core.Submit{Job: job, UUID: uuid.NewString(), Request: call, User: who.Name, Spec: spec,
		TraceParent: origin.TraceParent, Named: origin.Named, LacksKey: co.lacksKey(ctx, spec)}
	var refused error
	err := co.call(ctx, request{event: asked, onAction: func(a core.Action) {
		if s, ok := a.(core.Submitted); ok && s.Asked == asked.Job {
			job = s.Job
		}
		if r, ok := a.(core.SubmitRefused); ok && r.Asked == asked.Job {
			refused = r.Failure
		}
	}})
	if err == nil && refused != nil {
		return "", refused
	}
	co.logCall(ctx, "a job was submitted", job, err)
	return job, err
}

// keyTimeout limits the search for a key while a job is submitted: a client repeats its call after three seconds.
const keyTimeout = 2 * time.Second

// lacksKey returns core.Submit.LacksKey.
func (co *Coordinator) lacksKey(ctx context.Context, spec model.JobSpec) bool {
	writesOnce := spec.AppendsOnce() || (spec.Key != "" && spec.Mode == model.ModeError)
	if co.c.LacksKey == nil || !writesOnce {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, keyTimeout)
	defer cancel()
	return co.c.LacksKey(ctx, spec)
}

// logCall logs who changed a job, if another process did.
func (co *Coordinator) logCall(ctx context.Context, what string, job model.JobID, err error) {
	if who, ok := transport.Calling(ctx); ok && err == nil {
		co.c.Logger.Info(what, "job", job, "user", who.Name)
	}
}

// Job returns the state of a job.
func (co *Coordinator) Job(ctx context.Context, id model.JobID) (model.JobStatus, error) {
	st, _, err := co.job(ctx, id)
	return st, err
}

// job is Job. held reports that the job has ended, and its record is being written.
func (co *Coordinator) job(ctx context.Context, id model.JobID) (_ model.JobStatus, held bool, _ error) {
	var st model.JobStatus
	var ok bool
	if err := co.call(ctx, request{read: func(c *core.Core) { st, ok = c.Job(id) }}); err != nil {
		return model.JobStatus{}, false, err
	}
	if !ok {
		return st, false, fmt.Errorf("%w: %q (sluice get jobs lists them)", transport.ErrNoJob, id)
	}
	co.explainPlanning(&st)
	held = co.records.holds(&st)
	return st, held, nil
}

// explainPlanning replaces the detail of a job whose plan waits for another job.
func (co *Coordinator) explainPlanning(st *model.JobStatus) {
	if s := st.Schedule; s != nil {
		if why := co.c.Work.Waiting(s.Current); why != "" {
			st.SetWaiting(why)
		}
	}
	if st.State == model.JobPlanning {
		if why := co.c.Work.Waiting(st.Job); why != "" {
			st.SetWaiting(why)
		}
	}
}

// Jobs returns every job and every schedule, oldest first.
func (co *Coordinator) Jobs(ctx context.Context) (js []model.JobStatus, err error) {
	err = co.call(ctx, request{read: func(c *core.Core) { js = append(c.Schedules(), c.Jobs()...) }})
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(js, func(a, b model.JobStatus) int { return a.Submitted.Compare(b.Submitted) })
	for i := range js {
		co.explainPlanning(&js[i])
	}
	return js, err
}

// Successes returns the last successes of jobs and schedules by their names.
func (co *Coordinator) Successes(ctx context.Context) (map[string]core.LastSuccess, error) {
	var all map[string]core.LastSuccess
	if err := co.call(ctx, request{read: func(c *core.Core) { all = c.Successes(co.c.Now()) }}); err != nil {
		return nil, err
	}
	return all, nil
}

// WantedExecutors returns the number of executors that an autoscaler should run.
func (co *Coordinator) WantedExecutors(ctx context.Context) (int, error) {
	var n int
	if err := co.call(ctx, request{read: func(c *core.Core) { n = c.WantedExecutors() }}); err != nil {
		return 0, err
	}
	return n, nil
}

// Executors returns all executors that the coordinator knows.
func (co *Coordinator) Executors(ctx context.Context) (es []model.ExecutorStatus, err error) {
	err = co.call(ctx, request{read: func(c *core.Core) { es = c.Executors() }})
	return es, err
}

// Cancel ends a job. It returns an error if the job has ended or has passed its commit point, or if another user
// submitted it and the caller does not have the role for that.
func (co *Coordinator) Cancel(ctx context.Context, id model.JobID, reason string) error {
	st, err := co.Job(ctx, id)
	if err != nil {
		return err
	}
	who, remote := transport.Calling(ctx)
	isOwn := who.Name != "" && who.Name == st.User
	if remote && who.Role < transport.Administer && !isOwn {
		co.c.Logger.Warn("refused to cancel a job of another user", "job", id, "user", who.Name)
		return fmt.Errorf("%w: %s submitted job %s, and cancelling the jobs of others requires the role %s",
			transport.ErrDenied, cmp.Or(st.User, "another user"), id, transport.Administer)
	}
	var refused error
	err = co.call(ctx, request{event: core.Cancel{Job: id, Reason: reason},
		onAction: func(a core.Action) {
			if c, ok := a.(core.CancelAnswer); ok && c.Job == id && !c.Accepted {
				refused = fmt.Errorf("job %s was not cancelled: %s", id, c.Why)
			}
		}})
	err = errors.Join(err, refused)
	co.logCall(ctx, "a job was cancelled", id, err)
	return err
}

// Watch calls fn with the state of a job, then again after each change, and returns after the terminal state.
// That state follows when the job has its record in the history, or its receipt has a note why it has none.
func (co *Coordinator) Watch(ctx context.Context, id model.JobID, fn func(model.JobStatus) error) error {
	changed := make(chan struct{}, 1)
	co.mu.Lock()
	if co.watchers[id] == nil {
		co.watchers[id] = map[chan struct{}]bool{}
	}
	co.watchers[id][changed] = true
	co.mu.Unlock()
	defer func() {
		co.mu.Lock()
		delete(co.watchers[id], changed)
		if len(co.watchers[id]) == 0 {
			delete(co.watchers, id)
		}
		co.mu.Unlock()
	}()
	poll := time.NewTicker(watchEvery)
	defer poll.Stop()
	for last := (model.JobStatus{}); ; {
		st, held, err := co.job(ctx, id)
		if err != nil {
			return err
		}
		if !held {
			last = st
		}
		if last.Job != "" { // also if it is the same: clients leave a coordinator that sends nothing
			if err := fn(last); err != nil || last.State.Terminal() {
				return err
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-co.stopped:
			return ErrStopped
		case <-changed:
		case <-poll.C:
		}
	}
}

func (co *Coordinator) wake(id model.JobID) {
	co.mu.Lock()
	defer co.mu.Unlock()
	for ch := range co.watchers[id] {
		select {
		case ch <- struct{}{}:
		default:
		}
	}
}

// AwaitExecutor waits until an executor has registered. Its disk may be full: a job then fails with that reason.
func (co *Coordinator) AwaitExecutor(ctx context.Context) error {
	poll := time.NewTicker(time.Millisecond)
	defer poll.Stop()
	for {
		es, err := co.Executors(ctx)
		if err != nil {
			return err
		}
		for _, e := range es {
			if e.State == model.ExecutorAlive || e.State == core.StateDiskFull {
				return nil
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-poll.C:
		}
	}
}
