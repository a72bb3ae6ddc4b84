package scheduler

import (
	"iter"
	"time"

	"github.com/sluice-engine/sluice/model"
)

// TaskSeconds returns the distribution of the run times of a stage's finished attempts; nil if there are none.
func (s *Scheduler) TaskSeconds(id model.StageID) *model.Quantiles {
	st, err := s.stage(id)
	if err != nil || len(st.durations) == 0 {
		return nil
	}
	at := func(percent int) float64 { // the least value that this part of the values does not exceed
		return st.durations[max((len(st.durations)*percent+99)/100-1, 0)].Seconds()
	}
	return &model.Quantiles{Min: at(0), Median: at(50), P90: at(90), Max: at(100)}
}

// Timed describes an attempt for the list of the slowest tasks.
type Timed struct {
	Attempt  model.AttemptID
	Executor model.ExecutorID
	Started  time.Time
	Attempts int // of its task
}

func (r ref) timed() Timed {
	a := r.attempt()
	return Timed{Attempt: r.id(), Executor: a.on.on.Executor, Started: a.started,
		Attempts: len(r.st.tasks[r.task].attempts)}
}

// Timed returns an attempt; ok is false unless it runs.
func (s *Scheduler) Timed(id model.AttemptID) (t Timed, ok bool) {
	st, task, err := s.task(id.Task)
	if err != nil || id.Number < 0 || id.Number >= len(task.attempts) || task.attempts[id.Number].state != AttemptRunning {
		return Timed{}, false
	}
	return ref{st, id.Task.Index, id.Number}.timed(), true
}

// RunningOf returns the running attempts of a job, in no specified order. Its cost does not depend on the number of the
// job's tasks.
func (s *Scheduler) RunningOf(id model.JobID) iter.Seq[Timed] {
	return func(yield func(Timed) bool) {
		j := s.byID[id]
		for _, x := range s.executors {
			for _, r := range x.running {
				if r.st.job == j && !yield(r.timed()) {
					return
				}
			}
		}
	}
}
