package core

import "github.com/sluice-engine/sluice/model"

// RequestsSent reports the requests to object stores that the running plan or publish step of a job has sent so far.
// It precedes the answer of that work.
type RequestsSent struct {
	Job model.JobID
	Use model.StoreUse
	// Failed is set if the work has ended with an error, so that no result includes these requests.
	Failed bool
}

// requestSums complete the requests in job.Published, to show whether a store throttles the job. They are volatile, and
// no decision depends on them.
type requestSums struct {
	ofWork     model.StoreUse // of the running plan or publish step
	ofTasks    model.StoreUse // of the committed attempts
	unrecorded model.StoreUse // of work that has failed or was stopped, which the receipt does not count
}

func (e RequestsSent) handle(c *Core) {
	j := c.jobs[e.Job]
	if j == nil || j.State.Terminal() {
		return
	}
	j.requests.ofWork = e.Use
	if e.Failed {
		j.requests.unrecorded.Add(e.Use)
		j.requests.ofWork = model.StoreUse{}
	}
	c.markChanged(j)
}

// with returns the requests of a receipt, and those that it does not count.
func (r *requestSums) with(recorded model.StoreUse) model.StoreUse {
	recorded.Add(r.ofWork)
	recorded.Add(r.unrecorded)
	return recorded
}

// requestsSoFar returns the requests of a job that has not ended.
func (j *job) requestsSoFar() model.StoreUse {
	sum := j.requests.with(j.Published.Store)
	sum.Add(j.requests.ofTasks)
	sum.Add(j.requestsOfAttempts())
	return sum
}

// requestsOfAttempts returns the requests of the attempts that have not reported their end.
func (j *job) requestsOfAttempts() (sum model.StoreUse) {
	for _, p := range j.progress { // sums do not depend on the order
		sum.Add(p.Store)
	}
	return sum
}
