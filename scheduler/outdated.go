package scheduler

import (
	"slices"

	"github.com/sluice-engine/sluice/model"
)

// An outdated executor can write Parquet files that Spark misreads. A task that writes Parquet therefore waits for a
// current executor, however busy that is, and gets no second attempt on an outdated one. Outdated executors get the
// task only if no current one can finish it, so that a job neither waits for ever nor fails because of one bad machine.
// This concerns only plans of releases up to 0.8.0: for later ones such an executor is too old in any case.

// findCurrent returns the executors that such tasks wait for; none if no executor is outdated. Executors without a
// session are among them, because they return or are lost within seconds. After a restart of the coordinator even their
// version is unknown until then.
func (r *room) findCurrent() (current []*executor) {
	if !slices.ContainsFunc(r.s.executors, func(x *executor) bool { return x.outdated }) {
		return nil
	}
	for _, x := range r.usable {
		if !x.outdated {
			current = append(current, x)
		}
	}
	for _, x := range r.s.executors {
		if !x.outdated && !x.leaving && !x.takes() {
			current = append(current, x)
		}
	}
	return current
}

// passesOver reports whether a task is kept from an executor because the executor is outdated.
func (r *room) passesOver(st *stage, t *task, x *executor) bool {
	if !x.outdated || !st.job.shapes[st.id.Stage].WritesParquet() {
		return false
	}
	return slices.ContainsFunc(r.current, func(o *executor) bool {
		// Half of the tries are left for other executors.
		failsThere := t.failures >= model.MaxTaskFailures/2 && slices.Contains(t.avoid, o.on.Executor)
		return (!o.up || o.canRun(st)) && !failsThere && r.promise(st, t, o) < hanging
	})
}
