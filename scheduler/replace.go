package scheduler

import (
	"slices"

	"github.com/sluice-engine/sluice/internal/planted"
	"github.com/sluice-engine/sluice/model"
)

// Two attempts of a task with a program can give different rows: sums of floating-point numbers, ties, LIMIT. All
// readers of such a task must read the same attempt. So when another attempt replaces the last result of the task, the
// results of all later stages that depend on the task are discarded, and their running attempts are revoked. A lost
// output that is found again replaces nothing, and nothing is discarded before the other attempt finishes.

// Replaces returns the started stages whose results are discarded if the attempt becomes the result of its task,
// ascending.
func (s *Scheduler) Replaces(id model.AttemptID) []int {
	st, t, err := s.task(id.Task)
	if err != nil || !st.replaces(t, id.Number) || planted.Is(planted.OldAttemptRead) {
		return nil
	}
	return st.job.dependents(id.Task.Stage)
}

// replaces reports whether an attempt would replace another result of its task.
func (st *stage) replaces(t *task, number int) bool {
	return st.program.Any() && t.last >= 0 && t.last != number
}

// dependents returns the started stages that read the results of a stage, directly or through others.
func (j *job) dependents(n int) []int {
	var all []int
	for i := n + 1; i < len(j.stages); i++ {
		if slices.ContainsFunc(j.shapes[i].Needs, func(need int) bool { return need == n || slices.Contains(all, need) }) {
			all = append(all, i)
		}
	}
	return all
}

// replace prepares a task with a program for a new result. The other attempts of the task cannot become its result any
// more.
func (s *Scheduler) replace(st *stage, t *task, number int) {
	if !st.program.Any() || t.committed >= 0 {
		return
	}
	if st.replaces(t, number) && !planted.Is(planted.OldAttemptRead) {
		for _, n := range st.job.dependents(st.id.Stage) {
			s.discardResults(st.job.stages[n])
		}
	}
	t.last = number
	t.forbid(number)
}

// forbid excludes the ended attempts of a task, except one, from becoming its result.
func (t *task) forbid(but int) {
	for n := range t.attempts {
		if a := &t.attempts[n]; n != but && (a.state == AttemptFinished || a.state == AttemptLost) {
			a.state = AttemptRevoked
		}
	}
}

// discardResults stops the attempts of a stage and removes its results: all its tasks run again.
func (s *Scheduler) discardResults(st *stage) {
	for i := range st.tasks {
		t := &st.tasks[i]
		s.revokeRunning(st, i, -1)
		t.forbid(-1)
		t.last = -1
		if t.committed >= 0 {
			s.discard(st, i)
		} else {
			st.requeue(i)
		}
	}
	st.told = false
	st.byHost = nil
	s.copyDirty = true
}
