package monitor

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/model"
)

// Jobs count what a coordinator decides.
type Jobs struct {
	ended, failures, lost *prometheus.CounterVec
	time, publishTime     *prometheus.HistogramVec
	publishing            map[model.JobID]time.Time // when the publish of a job began
	// continued has the failed job that a job continues. Users see one job: the first, which ends after the last.
	continued map[model.JobID]model.JobID
	tables    *tables
}

// Jobs registers the counters of a coordinator.
func (m Metrics) Jobs() *Jobs {
	j := &Jobs{
		ended: m.counter("jobs_ended_total", "Jobs that ended, by state.", "state"),
		failures: m.counter("attempts_failed_total",
			"Attempts of tasks that failed, by reason. Most are repeated.", "reason"),
		lost:        m.counter("map_outputs_lost_total", "Map outputs that were lost, whose tasks ran again."),
		time:        m.seconds("job_duration_seconds", "Time from the submission of a job to its end.", "state"),
		publishTime: m.seconds("publish_duration_seconds", "Time from the last task of a job to its end."),
		publishing:  map[model.JobID]time.Time{},
		continued:   map[model.JobID]model.JobID{},
		tables:      m.tables(),
	}
	// The series exist before their first event. Otherwise rate() and increase() do not count that event.
	for _, s := range []model.JobState{model.JobSucceeded, model.JobFailed, model.JobCancelled} {
		j.ended.WithLabelValues(string(s))
		j.time.WithLabelValues(string(s))
	}
	for _, r := range []model.Reason{model.ReasonUser, model.ReasonInput, model.ReasonFetchFailed,
		model.ReasonExecutorLost, model.ReasonCorruption, model.ReasonIO, model.ReasonDiskFull, model.ReasonOutOfMemory,
		model.ReasonKilled, model.ReasonInternal, model.ReasonProgram, model.ReasonUnreached} {
		j.failures.WithLabelValues(string(r))
	}
	j.publishTime.WithLabelValues()
	j.lost.WithLabelValues()
	return j
}

// Unstarted counts a job that has ended before a coordinator accepted it.
func (j *Jobs) Unstarted(state model.JobState) { j.ended.WithLabelValues(string(state)).Inc() }

// Observe counts an action. The goroutine of the coordinator's event loop calls it.
func (j *Jobs) Observe(now time.Time, a core.Action) {
	switch a := a.(type) {
	case core.PublishStep:
		if _, ok := j.publishing[a.Job]; !ok {
			j.publishing[a.Job] = now
		}
	case core.Append:
		j.recorded(a.Entry)
	}
}

func (j *Jobs) recorded(e core.Entry) {
	switch {
	case e.JobSubmitted != nil && e.JobSubmitted.Continues != "":
		j.continued[e.JobSubmitted.Job] = e.JobSubmitted.Continues
	case e.AttemptFailed != nil:
		j.failures.WithLabelValues(string(e.AttemptFailed.Failure.Reason)).Inc()
	case e.OutputsLost != nil:
		j.lost.WithLabelValues().Add(float64(len(e.OutputsLost.Attempts)))
	case e.JobEnded != nil && j.continued[e.JobEnded.Job] != "":
		id := e.JobEnded.Job
		j.publishing[j.continued[id]] = j.publishing[id]
		delete(j.publishing, id)
		delete(j.continued, id)
	case e.JobEnded != nil:
		state := string(e.JobEnded.State)
		j.ended.WithLabelValues(state).Inc()
		if r := e.JobEnded.Receipt; r != nil {
			j.time.WithLabelValues(state).Observe(e.Now.Sub(r.Submitted).Seconds())
			j.tables.ended(r)
		}
		if began := j.publishing[e.JobEnded.Job]; !began.IsZero() && e.JobEnded.State == model.JobSucceeded {
			j.publishTime.WithLabelValues().Observe(e.Now.Sub(began).Seconds())
		}
		delete(j.publishing, e.JobEnded.Job)
	}
}
