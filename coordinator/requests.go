package coordinator

import (
	"context"
	"time"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// requestsEvery is the interval at which the core learns of the requests of a throttled plan or publish step.
const requestsEvery = 500 * time.Millisecond

// watchRequests returns the context for a plan or a publish step, and reports its requests to the core once a store has
// throttled one of them. ofExecutors, if set, returns those that executors have sent for the work. The caller calls
// ended with the result of the work, before it reports that result.
func (co *Coordinator) watchRequests(ctx context.Context, job model.JobID,
	ofExecutors func() model.StoreUse) (_ context.Context, ended func(error)) {
	var tally storage.Tally
	report := func(failed bool) {
		use := tally.Counts().Use()
		if ofExecutors != nil {
			use.Add(ofExecutors())
		}
		if use.Throttled > 0 {
			co.enqueue(core.RequestsSent{Job: job, Use: use, Failed: failed})
		}
	}
	result, reported := make(chan error, 1), make(chan struct{})
	go func() {
		defer close(reported)
		tick := time.NewTicker(requestsEvery)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
				report(false)
			case err := <-result:
				report(err != nil)
				return
			}
		}
	}()
	return storage.WithTally(ctx, &tally), func(err error) {
		result <- err
		<-reported
	}
}
