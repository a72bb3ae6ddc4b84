package embedded

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/process"
)

// stallLimit is how long a job waits for a scratch disk that was found not to answer. A cluster waits as long for an
// executor.
const stallLimit = time.Minute

// supervise runs a job and closes e. If a scratch disk does not answer, the job cannot even fail, because its journal
// is on that disk. Then supervise cancels e.alive and returns without the job; watch is not called afterwards.
func (e *embedded) supervise(ctx context.Context, watch func(model.JobStatus),
	run func(watch func(model.JobStatus)) (model.JobStatus, error)) (model.JobStatus, error) {
	alive, abandon := context.WithCancel(context.WithoutCancel(ctx))
	defer abandon()
	e.alive = alive
	var mu sync.Mutex // guards last; held during a call of watch
	var last model.JobStatus
	note := func(st model.JobStatus, watch func(model.JobStatus)) {
		mu.Lock()
		defer mu.Unlock()
		if alive.Err() != nil {
			return
		}
		last = st
		if watch != nil {
			watch(st)
		}
	}
	err := process.UnlessStalled(ctx, e.space, stallLimit, func() (err error) {
		defer func() { err = errors.Join(err, e.close()) }()
		st, err := run(func(st model.JobStatus) { note(st, watch) })
		note(st, nil)
		return err
	}, func(stall error) error {
		mu.Lock()
		defer mu.Unlock()
		abandon()
		reached := last
		if e.o.ToResult { // whatever it has published is on that disk
			reached = model.JobStatus{}
		}
		return model.Failf(model.ReasonIO, "%w; %s", stall, stallAdvice(reached))
	})
	return last, err
}

// stallAdvice describes the state in which a job is abandoned, and what the user can do.
func stallAdvice(st model.JobStatus) string {
	switch st.State {
	case model.JobSucceeded:
		return "the output is complete, but the temporary files are not removed"
	case model.JobPublishing:
		return fmt.Sprintf("job %s stops while it publishes: `sluice resume %[1]s` completes it when the disk answers",
			st.Job)
	}
	return "the job stops before it publishes: check the disk, or run the job again with another --temp-dir"
}

// lateAttempts is how long a job that has exceeded its timeout waits for its attempts to return.
const lateAttempts = 3 * time.Second

// awaitEnd waits for the coordinator and the executor of a job, and reports whether they have returned. After a timeout
// it does not wait for ever: the cause may be a read that cannot be interrupted.
func awaitEnd(wg *sync.WaitGroup, st *model.JobStatus) bool {
	if st.Failure == nil || st.Failure.Reason != model.ReasonTimeout {
		wg.Wait()
		return true
	}
	done := make(chan struct{})
	go func() {
		wg.Wait()
		close(done)
	}()
	select {
	case <-done:
		return true
	case <-time.After(lateAttempts):
		return false
	}
}
