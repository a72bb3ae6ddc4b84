package tracing

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/sluice-engine/sluice/internal/clock"
	"github.com/sluice-engine/sluice/model"
)

// queueSize limits the jobs whose traces wait for the receiver.
const queueSize = 256

// maxPause limits the pause that a receiver can ask for, because the traces of other jobs wait meanwhile.
const maxPause = time.Minute

// Queue sends the traces of a coordinator's jobs, so that no job waits for the receiver.
type Queue struct {
	config *Config
	log    *slog.Logger
	jobs   chan *model.JobStatus
	pauses []time.Duration // before the further tries of a request
}

// NewQueue returns an empty queue. Run must be called once.
func NewQueue(c *Config, log *slog.Logger) *Queue {
	return &Queue{config: c, log: log, jobs: make(chan *model.JobStatus, queueSize),
		pauses: []time.Duration{time.Second, 5 * time.Second}}
}

// Add adds an ended job, and returns at once.
func (q *Queue) Add(st model.JobStatus) {
	select {
	case q.jobs <- &st:
	default:
		q.log.Warn("the trace of a job is dropped, because too many wait for the receiver", "job", st.Job)
	}
}

// Run sends traces until ctx is cancelled. Then it sends those that are left, within the time that a command has.
func (q *Queue) Run(ctx context.Context) {
	sending, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	defer context.AfterFunc(ctx, func() {
		select {
		case <-time.After(commandTimeout):
			stop()
		case <-sending.Done():
		}
	})()
	for ctx.Err() == nil || len(q.jobs) > 0 {
		select {
		case st := <-q.jobs:
			if err := q.send(ctx, sending, st); err != nil {
				q.log.Warn("the trace of a job cannot be sent", "job", st.Job, "error", err)
			}
		case <-ctx.Done():
		}
	}
}

// send sends the trace of a job with the context sending. It tries again if the receiver permits that, unless ctx
// is cancelled.
func (q *Queue) send(ctx, sending context.Context, st *model.JobStatus) error {
	trace := q.config.traceOf(st)
	if trace == nil {
		return nil
	}
	for try := 0; ; try++ {
		err := q.config.send(sending, trace, queueTimeout)
		if err == nil || try == len(q.pauses) {
			return err
		}
		pause := q.pauses[try]
		if r := new(refusal); errors.As(err, &r) {
			if !r.retryable || r.pause > maxPause {
				return err
			}
			pause = max(pause, r.pause)
		}
		if clock.Sleep(ctx, pause) != nil {
			return err
		}
	}
}
