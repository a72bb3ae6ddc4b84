package sim

import (
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// This file checks that comparisons find the right cause (property 12).

// enoughWitnesses is the number of executors whose failures may end a job, even if there are more.
const enoughWitnesses = 4

// comparisons is the state of all comparisons according to the log.
type comparisons struct {
	failedOn    map[model.TaskID][]model.ExecutorID
	last        map[model.JobID]*core.AttemptFailure
	outageSince map[model.JobID]time.Time // the first failure without an answer since a task was committed
	// inOutage are the executors that got no answer before the first of their tasks has succeeded.
	inOutage  []model.ExecutorID
	recovered bool
}

func newComparisons() comparisons {
	return comparisons{failedOn: map[model.TaskID][]model.ExecutorID{}, last: map[model.JobID]*core.AttemptFailure{},
		outageSince: map[model.JobID]time.Time{}}
}

func (c *checker) unreached(f *core.AttemptFailure) {
	task, on := f.Attempt.Task, c.attempts[f.Attempt].on.Executor
	k := &c.compared
	k.last[task.Job] = f
	k.failedOn[task] = lists.AppendNew(k.failedOn[task], on)
	if !f.Unreached.Outage {
		return
	}
	if k.outageSince[task.Job].IsZero() {
		k.outageSince[task.Job] = c.now
	}
	if !k.recovered && !slices.Contains(k.inOutage, on) {
		k.inOutage = append(k.inOutage, on)
	}
}

// reached checks the files that the result of a task lacks.
func (c *checker) reached(id model.AttemptID, skipped []model.BadFile) {
	k := &c.compared
	k.recovered = k.recovered || len(k.failedOn[id.Task]) > 0
	delete(k.outageSince, id.Task.Job)
	if len(skipped) > 0 && id.Task.Index != c.w.jobOf(id.Task.Job).goneSplit {
		c.fail(12, "attempt %s is committed without %s, which other executors can read", id, skipped[0].Path)
	}
}

// endsComparison reports whether a comparison justifies the failure of a job.
func (c *checker) endsComparison(id model.JobID, f *model.Failure) bool {
	k := &c.compared
	last := k.last[id]
	if last == nil || !strings.Contains(f.Message, "on executor ") {
		return false
	}
	if f.Reason == model.ReasonIO {
		// A task can have got no answer before another one was committed; then its next failure begins the wait.
		since := k.outageSince[id]
		return !last.Unreached.Outage || c.now.Sub(since) >= patienceAt(since.Sub(c.job(id).submitted)) || c.w.numLasting > 0
	}
	tried := k.failedOn[last.Attempt.Task]
	for on := range c.joined {
		_, lost := c.lost[on]
		if !lost && len(tried) < enoughWitnesses && !slices.Contains(tried, on.Executor) && c.canTestify(on) {
			return false
		}
	}
	return true
}

// canTestify reports whether an incarnation can certainly run any task.
func (c *checker) canTestify(on model.Incarnation) bool {
	x, s := c.w.executor(on.Executor), c.known[on]
	return s != nil && s.stream.proc == x.proc && !x.down && !x.leaving && x.duckDB && !c.w.profile.enabled[DiskFull]
}

// watchBlame checks each second which executors the leader of an isolated run holds responsible.
func (c *checker) watchBlame() {
	w := c.w
	if !w.profile.isolated {
		return
	}
	w.after(time.Second, c.watchBlame)
	if w.cluster.leader == nil {
		return
	}
	aside := map[*executor]bool{}
	for _, s := range w.cluster.leader.core.Executors() {
		x := w.executor(s.Executor)
		aside[x] = s.State == "set aside"
		if w.storeBack > 0 && aside[x] && !w.smallDisks() {
			c.fail(12, "%s is set aside after an outage of the store: %s", x.id, s.Why)
		}
		// An outage that only one executor has met cannot be distinguished from a fault of that executor.
		alone := w.storeBack > 0 && (len(c.compared.inOutage) < 2 || !slices.Contains(c.compared.inOutage, x.id))
		if strings.Contains(s.Why, "has reached an input or output") && x.lacks == (access{}) && !alone {
			c.fail(12, "%s is found at fault, but reaches what the others reach: %s", x.id, s.Why)
		}
	}
	for _, l := range w.brokenLinks {
		if aside[l[0]] && aside[l[1]] {
			c.fail(12, "%s and %s are both set aside, but only the link between them is broken", l[0].id, l[1].id)
		}
	}
}
